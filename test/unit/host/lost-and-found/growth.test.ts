import { expect } from 'chai';
import { Growth } from '../../../../src/host/lost-and-found/growth.js';
import { S, at } from '../../../kit/worlds/lab.js';

const PROMOTED = at(1500, 'new', { lineage: 'old', forkOffset: 1000 });

function watch(looks: readonly (readonly [atMs: number, offset: number, lineage?: string])[]) {
  let now = 0;
  const growth = new Growth(() => now);
  for (const [atMs, offset, lineage = 'old'] of looks) {
    now = atMs;
    growth.note(S(5), at(offset, lineage));
  }
  return growth;
}

describe('the writes of a server after a fork', () => {
  it('are counted from the first probe after the fork to the last one that showed growth', () => {
    const growth = watch([
      [0, 900],
      [1000, 1100],
      [3000, 1200],
      [9000, 1200],
    ]);
    expect(growth.pastFork(S(5), PROMOTED)).to.deep.equal({ bytes: 200, seconds: 2 });
  });

  it('are counted for the last ten minutes of growth, however far apart the probes are', () => {
    const growth = watch(Array.from({ length: 500 }, (_, n) => [10_000 * n, 1001 + n] as const));
    expect(growth.pastFork(S(5), PROMOTED)).to.deep.equal({ bytes: 500, seconds: 600 });
  });

  it('are still known after the process restarted', () => {
    const growth = watch([
      [0, 1100],
      [2000, 1300],
      [5000, 0, 'fresh'],
    ]);
    expect(growth.pastFork(S(5), PROMOTED)).to.deep.equal({ bytes: 300, seconds: 2 });
  });

  it('are counted once for probes in quick succession', () => {
    const looks = Array.from({ length: 100_000 }, (_, n) => [n, 1001 + n] as const);
    expect(watch(looks).pastFork(S(5), PROMOTED)).to.deep.equal({ bytes: 100_000, seconds: 100 });
  });

  it('are unknown if no probe saw any growth, or if the server has no common lineage with the master', () => {
    expect(watch([[0, 1000]]).pastFork(S(5), PROMOTED)).to.equal(null);
    expect(watch([[0, 5000, 'other']]).pastFork(S(5), PROMOTED)).to.equal(null);
    expect(watch([[0, 2000]]).pastFork(S(6), PROMOTED)).to.equal(null);
  });
});
