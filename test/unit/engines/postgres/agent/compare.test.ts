import { expect } from 'chai';
import { ancestryOf, lsnOf } from '../../../../../src/engines/postgres/sql/timeline.js';
import { compare, type Reading } from '../../../../../src/engines/postgres/agent/rejoin/compare.js';
import { factsOf } from '../kit.js';

/** A server after this many promotions, one every 100 bytes. A standby has replayed up to `replayed`. */
function at(promotions: number, offset: number, replayed: number | null = null, systemId = '7'): Reading {
  const history = Array.from({ length: promotions }, (_, index) => `${index + 1}\t${lsnOf(100 * (index + 1))}`);
  const facts = factsOf(replayed === null ? {} : { is_standby: true, replayed: lsnOf(replayed) });
  return { facts, location: { systemId, ancestry: ancestryOf(promotions + 1, history.join('\n')), offset } };
}

describe('a server compared with its master', () => {
  for (const [what, own, master, bytes, isUndecided] of [
    ['is behind', at(0, 50, 50), at(1, 150), 0, false],
    ['has replayed WAL after the fork', at(0, 130, 120), at(1, 150), 20, false],
    ['has only received WAL after the fork', at(0, 130, 90), at(1, 150), 0, false],
    ['has missed 99 promotions', at(0, 130), at(99, 10_000), 30, false],
    ['is ahead of a master that has not forked', at(0, 130, 130), at(0, 100, 100), 0, true],
    ['belongs to another database system', at(0, 50, null, '8'), at(1, 150), undefined, false],
  ] as const) {
    it(`has ${bytes ?? 'no number of'} bytes to undo${isUndecided ? ' so far' : ''} if it ${what}`, () => {
      const comparison = compare(own, master);
      expect([comparison.fork?.bytes, comparison.isUndecided]).to.deep.equal([bytes, isUndecided]);
    });
  }
});
