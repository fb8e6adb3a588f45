import { expect } from 'chai';
import { runKernel } from '../../../tools/simulator/kernel/kernel-world.js';
import type { BreakableRule } from '../../../tools/simulator/model/rules.js';

/** Find another with: npm run simulate -- --kernel --seeds 2000 --stop --without RULE */
const REVEALING_SEEDS: readonly (readonly [BreakableRule, number])[] = [
  ['lease-promise', 2],
  ['wait-after-restart', 22],
  ['margin', 170],
  ['withdraw-grant', 45],
  ['counted-withdrawals', 22],
  ['disarmed-master-stays', 14],
  ['record-before-disarm', 54],
  ['one-vote-an-epoch', 3],
  ['group-state-on-majority', 2],
  ['one-sole-voter', 6],
  ['both-majorities', 65],
];

describe('the kernel under a random policy', () => {
  for (const [seeds, tag] of [
    [40, ''],
    [1500, ' @long'],
  ] as const) {
    it(`lets ${seeds} worlds change their master, and never have two${tag}`, function () {
      this.timeout(1000 * seeds + 60_000);
      const runs = Array.from({ length: seeds }, (_, n) => ({ seed: n + 1, ...runKernel(n + 1, new Set()) }));
      expect(runs.filter(({ violation }) => violation !== null)).to.deep.equal([]);
      expect(runs.reduce((sum, { handovers }) => sum + handovers, 0)).to.be.above(2 * seeds);
    });
  }

  for (const [rule, seed] of REVEALING_SEEDS) {
    it(`is found unsafe without ${rule}`, () => {
      expect(runKernel(seed, new Set([rule])).violation?.rule).to.match(/^one-/);
      expect(runKernel(seed, new Set()).violation).to.equal(null);
    });
  }
});
