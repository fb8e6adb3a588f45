import { expect } from 'chai';
import { createLineage } from '../../../../../src/engines/redis/session/lineage.js';
import type { Position, ServerReport } from '../../../../../sentinel/index.js';
import { reportOf } from '../../../../kit/worlds/lab.js';

describe('the lineages of a Redis server', () => {
  const at = (lineage: string, offset: number, ...ancestors: Position['ancestors']): Position => ({
    lineage,
    offset,
    ancestors,
  });
  const report = (position: Position | null, change: Partial<ServerReport> = {}): ServerReport =>
    reportOf('master', { instance: 'run 1', position, ...change });

  it('records a new lineage of the same process as a fork of the previous one', () => {
    const lineages = createLineage();
    expect(lineages(report(at('a', 10))).position).to.deep.equal(at('a', 10));
    expect(lineages(report(at('b', 12))).position).to.deep.equal(at('b', 12, { lineage: 'a', forkOffset: 10 }));
    expect(lineages(report(at('b', 90))).position).to.deep.equal(at('b', 90, { lineage: 'a', forkOffset: 10 }));
    const third = at('c', 91, { lineage: 'b', forkOffset: 90 }, { lineage: 'a', forkOffset: 10 });
    expect(lineages(report(at('c', 91))).position).to.deep.equal(third);
  });

  it('remembers the older ancestors of a master, even after its process restarts', () => {
    const lineages = createLineage();
    lineages(report(at('b', 20, { lineage: 'a', forkOffset: 10 })));
    const restarted = report(at('c', 30, { lineage: 'b', forkOffset: 25 }), { instance: 'run 2' });
    const line = [
      { lineage: 'b', forkOffset: 25 },
      { lineage: 'a', forkOffset: 10 },
    ];
    expect(lineages(restarted).position).to.deep.equal(at('c', 30, ...line));
    expect(lineages(restarted).position).to.deep.equal(at('c', 30, ...line));
  });

  const unrelated: readonly (readonly [string, ServerReport, Position | null])[] = [
    ['another process', report(at('b', 12), { instance: 'run 2' }), at('b', 12)],
    ['a lower position', report(at('b', 9)), at('b', 9)],
    [
      'a server that names another ancestor itself',
      report(at('b', 12, { lineage: 'x', forkOffset: 3 })),
      at('b', 12, { lineage: 'x', forkOffset: 3 }),
    ],
    ['no position', report(null), null],
    ['a replica', report(at('b', 12), { role: 'replica' }), at('b', 12)],
  ];
  for (const [what, given, expected] of unrelated) {
    it(`adds nothing for ${what}`, () => {
      const lineages = createLineage();
      lineages(report(at('a', 10)));
      expect(lineages(given).position).to.deep.equal(expected);
    });
  }

  it('forgets older lineages when the server was a replica in between', () => {
    const lineages = createLineage();
    lineages(report(at('a', 10)));
    lineages(report(at('z', 50), { role: 'replica' }));
    expect(lineages(report(at('b', 60))).position).to.deep.equal(at('b', 60));
  });
});
