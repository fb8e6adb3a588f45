import { expect } from 'chai';
import { COMMANDS } from '../../../tools/simulator/whole/pair-cases.js';
import { bySuite } from '../../kit/sweeps.js';

/** See test/kit/run-ts.ts for why this is no static import. */
const pairs = () => import('../../../tools/simulator/whole/pairs.js');

describe('pairs of operations', () => {
  it('are interrupted at every step that each runs on a healthy cluster @long', async function () {
    this.timeout(300_000);
    const { countSteps } = await pairs();
    const counted: string[] = [];
    for (const command of COMMANDS)
      counted.push(`${command.line}: ${command.steps === 0 ? 0 : await countSteps(command)}`);
    expect(counted).to.deep.equal(COMMANDS.map(({ line, steps }) => `${line}: ${steps}`));
  });

  for (let seed = 1; seed <= bySuite({ short: 6, long: 60 }); seed++) {
    it(`end, and leave a healthy cluster with one master and every write: seed ${seed}`, async () => {
      const { violation, interrupted, trace } = await (await pairs()).runPair(seed);
      expect(violation, trace.slice(-60).join('\n')).to.equal(null);
      expect(interrupted).to.be.above(0);
    });
  }
});
