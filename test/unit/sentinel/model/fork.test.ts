import { expect } from 'chai';
import { forkOf, type Fork, type Ancestor, type Position } from '../../../../sentinel/model/position.js';
import { at } from '../../../kit/worlds/lab.js';

const fork = (lineage: string, offset: number, bytes: number): Fork => ({ lineage, offset, bytes });
const behind = (lineage: string, forkOffset: number): Ancestor => ({ lineage, forkOffset });

describe('the fork between the lineage of a server and that of the master', () => {
  const promoted = at(1500, 'new', behind('old', 1000));
  const twice = at(2500, 'newest', behind('new', 2000), behind('old', 1000));
  const rows: readonly (readonly [what: string, master: Position, server: Position, expected: Fork | null])[] = [
    ['one lineage, behind', at(1000, 'a'), at(900, 'a'), fork('a', 900, 0)],
    ['one lineage, and the server was probed later', at(1000, 'a'), at(1100, 'a'), fork('a', 1100, 0)],
    ['an old master that stopped before the fork', promoted, at(900, 'old'), fork('old', 900, 0)],
    ['an old master that stopped at the fork', promoted, at(1000, 'old'), fork('old', 1000, 0)],
    ['an old master that wrote more after the fork', promoted, at(1001, 'old'), fork('old', 1000, 1)],
    ['a fork of its own without writes', at(2000, 'a'), at(700, 'b', behind('a', 700)), fork('a', 700, 0)],
    ['a fork of its own with writes', at(2000, 'a'), at(750, 'b', behind('a', 700)), fork('a', 700, 50)],
    ['two forks, its own first', promoted, at(950, 'b', behind('old', 900)), fork('old', 900, 50)],
    ['two forks, its own first and empty', promoted, at(900, 'b', behind('old', 900)), fork('old', 900, 0)],
    ['two forks, its own later', promoted, at(1200, 'b', behind('old', 1200)), fork('old', 1000, 200)],
    ['another lineage', promoted, at(5000, 'x'), null],
    ['another lineage with ancestors', promoted, at(5000, 'x', behind('y', 100)), null],
    ['a lineage that is older than all known ancestors', promoted, at(10, 'older'), null],
    ['two forks ago, without more writes', twice, at(900, 'old'), fork('old', 900, 0)],
    ['two forks ago, with more writes', twice, at(1200, 'old'), fork('old', 1000, 200)],
    ['two forks ago, restarted', twice, at(900, 'b', behind('old', 900)), fork('old', 900, 0)],
    ['one fork ago, with more writes', twice, at(2600, 'new', behind('old', 1000)), fork('new', 2000, 600)],
    ['a master without ancestors', at(100, 'a'), at(100, 'b'), null],
  ];
  for (const [what, master, server, expected] of rows) {
    it(what, () => {
      expect(forkOf(master, server)).to.deep.equal(expected);
    });
  }
});
