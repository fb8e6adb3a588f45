import { expect } from 'chai';
import type { Rule } from '../../../sentinel/index.js';
import { runKernel } from '../../../tools/simulator/kernel/kernel-world.js';

/** Find another with: npm run simulate -- --kernel --seeds 2000 --stop --without RULE */
const REVEALING_SEEDS: readonly (readonly [Rule, number])[] = [
  ['lease-promise', 2],
  ['margin', 95],
  ['withdraw-grant', 32],
  ['counted-withdrawals', 193],
  ['disarmed-master-stays', 25],
  ['record-before-disarm', 32],
  ['one-vote-an-epoch', 73],
];

describe('the kernel under a random policy', () => {
  for (const [seeds, tag] of [
    [15, ''],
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
    });
  }
});
