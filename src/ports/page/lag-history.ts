import type { GroupSnapshot } from '../../../sentinel/index.js';
import type { Supervisor } from '../../api/supervisor.js';
import type { Cancel, Timers } from '../../platform/timers.js';

/** How far the replicas were behind their master in the last hour. */
export interface LagHistory {
  /** For each server of the group: the bytes that it lacked, oldest first; null where unknown, and on a master. */
  lags(group: string): ReadonlyMap<string, readonly (number | null)[]>;
  close(): void;
}

/** Time between two samples, in ms. */
export const SAMPLE_MS = 10_000;
/** An hour. */
const MAX_SAMPLES = 360;

/** Takes a sample of every group again and again, and keeps those of the last hour in memory. */
export function recordLag(options: {
  supervisor: Pick<Supervisor, 'groupNames' | 'snapshot'>;
  timers: Timers;
}): LagHistory {
  const { supervisor, timers } = options;
  const groups = new Map<string, ReadonlyMap<string, Float32Array>>();
  let cancel: Cancel = () => undefined;
  let count = 0;
  const takeSample = (): void => {
    for (const group of supervisor.groupNames()) {
      const snapshot = supervisor.snapshot(group);
      if (snapshot !== undefined) groups.set(group, withSample(groups.get(group), snapshot, count % MAX_SAMPLES));
    }
    count += 1;
    cancel = timers.after(SAMPLE_MS, takeSample);
  };
  cancel = timers.after(SAMPLE_MS, takeSample);
  return {
    lags: (group) => {
      const known = Math.min(count, MAX_SAMPLES);
      const places = Array.from({ length: known }, (_, place) => (count - known + place) % MAX_SAMPLES);
      const rings = [...(groups.get(group) ?? [])];
      return new Map(rings.map(([server, ring]) => [server, places.map((place) => numberOrNull(ring[place]))]));
    },
    close: () => cancel(),
  };
}

/** The samples of the present servers of a group. Each has a ring, in which a new sample takes the place of the oldest. */
function withSample(
  rings: ReadonlyMap<string, Float32Array> | undefined,
  { servers }: GroupSnapshot,
  place: number,
): ReadonlyMap<string, Float32Array> {
  return new Map(
    servers.map(({ server, lagBytes }) => {
      const ring = rings?.get(server) ?? new Float32Array(MAX_SAMPLES).fill(Number.NaN);
      ring[place] = lagBytes ?? Number.NaN;
      return [server, ring];
    }),
  );
}

function numberOrNull(value: number | undefined): number | null {
  return value === undefined || Number.isNaN(value) ? null : value;
}
