import { expect } from 'chai';
import type { Manifest } from '../../../../src/host/lost-and-found/manifest.js';
import { planEviction, type SpaceRequest } from '../../../../src/host/lost-and-found/lost-store.js';
import { manifestOf } from './sample-manifest.js';

const GB = 1_000_000_000;

/** An entry saved on the given day, with this many bytes known to be lost. */
function saved(day: number, gigabytes: number, lost: number | null): Manifest {
  return manifestOf(`day-${day}`, {
    taken_at: `2027-01-0${day}T00:00:00.000Z`,
    lost: { bytes: lost, writes: null, seconds: null },
    files: [{ name: 'dump.rdb', bytes: gigabytes * GB, sha256: '' }],
  });
}

describe('space for a lost-and-found entry', () => {
  const plan = (entries: readonly Manifest[], change: Partial<SpaceRequest> = {}) => {
    const request = { entries, wanted: 4 * GB, written: 0, free: 100 * GB, directory: '/kept', maxBytes: 10 * GB };
    const { reason, removable } = planEviction({ ...request, ...change });
    return { reason, removed: removable.map(({ id }) => id) };
  };

  it('is freed for the third crash of a 4 GB server by evicting the oldest copy without known diverged writes', () => {
    const entries = [saved(2, 4, null), saved(1, 4, null)];
    expect(plan(entries)).to.deep.equal({ reason: null, removed: ['day-1'] });
  });

  it('is never freed by evicting known diverged writes', () => {
    expect(plan([saved(1, 4, 17), saved(2, 4, null)])).to.deep.equal({ reason: null, removed: ['day-2'] });
    expect(plan([saved(1, 4, 17), saved(2, 4, 17)])).to.deep.equal({
      reason:
        '4000 MB are needed, 8000 MB are already stored, and lost_and_found.max_bytes allows 10000 MB: raise it, or remove entries with `ts lost drop ID` (see `ts lost list`)',
      removed: [],
    });
  });

  it('is not to be freed by the operator if the limit is too low anyway', () => {
    expect(plan([saved(1, 1, 17)], { wanted: 11 * GB }).reason).to.match(/allows 10000 MB: raise it$/);
  });

  it('is not freed if it would still be insufficient', () => {
    expect(plan([saved(1, 1, null), saved(2, 8, 17)]).removed).to.deep.equal([]);
    expect(plan([saved(1, 1, null)], { wanted: 11 * GB }).removed).to.deep.equal([]);
  });

  it('is always available for a small entry, however much is already saved', () => {
    expect(plan([saved(1, 10, 17)], { wanted: 8_000_000 })).to.deep.equal({ reason: null, removed: [] });
  });

  it('is also freed on a full disk', () => {
    expect(plan([saved(1, 4, null)], { free: GB })).to.deep.equal({ reason: null, removed: ['day-1'] });
    expect(plan([saved(1, 4, 17)], { free: GB }).reason).to.match(
      /^1000 MB are free in \/kept, and 4034 MB are needed/,
    );
  });
});
