import { expect } from 'chai';
import type { GroupSnapshot, ServerOutlook } from '../../../../sentinel/index.js';
import { orderWithMaster, placementOf } from '../../../../src/monitor/drain/placement.js';
import { sampleSnapshot, serversWith } from '../../../kit/monitor/sample-snapshot.js';
import { M, S } from '../../../kit/worlds/lab.js';

const HEALTHY = sampleSnapshot();
const SUCCESSORS: readonly ServerOutlook[] = [6, 7].map((n) => ({ server: S(n), kind: 'successor', rank: n - 5 }));

function sourceOf(changes: Partial<GroupSnapshot>, servers = SUCCESSORS, rejoin: 'automatic' | 'manual' = 'automatic') {
  return {
    groupNames: () => [HEALTHY.group],
    snapshot: () => ({ ...HEALTHY, ...changes }),
    forecast: () => ({ servers, hosts: [], budget: null }),
    settings: () => ({ engine: 'redis', quorum: null, downAfterMs: 1000, parallelSyncs: 1, rejoin }),
  };
}

describe('the placement of a group', () => {
  const DRAINED = { notes: [{ kind: 'hostDrained', monitor: M(6) }] } as const;

  for (const [what, source, expected] of [
    ['every healthy replica', sourceOf({}), [6, 7]],
    ['no replica on a drained host', sourceOf(DRAINED), [7]],
    ['only the best priority', sourceOf({ servers: serversWith(S(7), { priority: 1 }) }), [7]],
    ['no replica that the core excludes', sourceOf({}, SUCCESSORS.slice(0, 1)), [6]],
    ['nothing during a switchover', sourceOf({ phase: 'switchover' }), []],
    ['nothing with a manual rejoin', sourceOf({}, SUCCESSORS, 'manual'), []],
  ] as const) {
    it(`offers ${what}`, () => {
      expect(placementOf(source)[0]?.candidates).to.deep.equal(expected.map((n) => S(n)));
    });
  }

  it('prefers a master only if its priority is better', () => {
    const isPreferred = (priority: number) =>
      placementOf(sourceOf({ servers: serversWith(S(5), { priority }) }))[0]?.isPreferred;
    expect([1, 1000, 0].map(isPreferred)).to.deep.equal([true, false, false]);
  });

  it('yields no order for a planned successor whose host has been drained since', () => {
    const source = sourceOf(DRAINED);
    expect(orderWithMaster(source, source.snapshot(), S(6))).to.equal(null);
    expect(orderWithMaster(source, source.snapshot(), S(7))).to.deep.equal([S(7), S(5), S(6)]);
  });
});
