import { expect } from 'chai';
import { serverId } from '../../../../sentinel/index.js';
import type { GroupPlacement } from '../../../../src/monitor/drain/placement.js';
import { mastersByHost, planDrain, planRebalance, type Moves } from '../../../../src/monitor/drain/spread-plan.js';

const hostAt = (n: number): string => `10.0.0.${n + 1}`;

/** `counts[n]` masters on host n, each with a replica on every other host. */
function cluster(counts: readonly number[]): GroupPlacement[] {
  const servers = counts.map((_, n) => serverId(`${hostAt(n)}:6379`));
  return servers.flatMap((master, n) =>
    Array.from({ length: counts[n] ?? 0 }, (_, index) => ({
      group: `g${n}-${index}`,
      master,
      candidates: servers.filter((server) => server !== master),
      isPreferred: false,
    })),
  );
}

function countsAfter(groups: readonly GroupPlacement[], plan: Moves): number[] {
  return [...mastersByHost(groups, plan)].toSorted(([a], [b]) => a.localeCompare(b)).map(([, count]) => count);
}

describe('the plan to spread masters', () => {
  for (const [before, after, moves] of [
    [[1000, 0, 0], [334, 333, 333], 666],
    [[100, 50, 0], [50, 50, 50], 50],
    [[0, 6, 6, 0], [3, 3, 3, 3], 6],
    [[2, 1, 1], [2, 1, 1], 0],
  ] as const) {
    it(`evens out ${before.join(', ')} with ${moves} switchovers`, () => {
      const groups = cluster(before);
      const plan = planRebalance(groups);
      expect([countsAfter(groups, plan), plan.size]).to.deep.equal([after, moves]);
    });
  }

  for (const { before, after } of [
    { before: [10, 0, 0], after: [0, 5, 5] },
    { before: [10, 6, 0], after: [0, 8, 8] },
    { before: [2, 10, 0], after: [0, 10, 2] },
  ] as const) {
    it(`drains the first of ${before.join(', ')} to ${after.join(', ')}, and moves no other master`, () => {
      const groups = cluster(before);
      const plan = planDrain(groups, hostAt(0));
      expect([countsAfter(groups, plan), plan.size]).to.deep.equal([after, before[0]]);
    });
  }

  it('makes room for the groups that have only one candidate', () => {
    const groups = cluster([4, 0, 0]).map((each, n) =>
      n < 2 ? each : { ...each, candidates: [serverId('10.0.0.2:6379')] },
    );
    expect([...planDrain(groups, hostAt(0)).values()]).to.deep.equal([3, 3, 2, 2].map((n) => `10.0.0.${n}:6379`));
  });

  it('moves a preferred master only for a drain, and one without candidates never', () => {
    const groups = cluster([4, 0]).map((each, n) =>
      n < 2 ? { ...each, isPreferred: true } : { ...each, candidates: [] },
    );
    expect(planRebalance(groups).size).to.equal(0);
    expect([...planDrain(groups, hostAt(0)).keys()]).to.deep.equal(['g0-0', 'g0-1']);
  });
});
