import type { Manifest } from '../../../../src/host/lost-and-found/manifest.js';

/** An entry of the server on 10.0.0.5, without files, and with nothing known about its lost writes. */
export function manifestOf(id: string, changes: Partial<Manifest> = {}): Manifest {
  return {
    format: 1,
    id,
    group: 'telemetry',
    server: '10.0.0.5:6379',
    saved_by: '10.0.0.5:26379',
    taken_at: '2027-01-15T08:00:00.000Z',
    expires_at: '2027-02-14T08:00:00.000Z',
    position: null,
    master: { server: '10.0.0.6:6379', position: null },
    fork: null,
    lost: { bytes: null, writes: null, seconds: null },
    files: [],
    remarks: [],
    ...changes,
  };
}
