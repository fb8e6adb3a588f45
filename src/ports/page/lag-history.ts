// Samples the replication lag of every server, and keeps the last hour in memory for the chart on the live page.

import type { GroupSnapshot } from '../../../sentinel/index.js';
import type { Supervisor } from '../../api/supervisor.js';
import type { Cancel, Timers } from '../../platform/timers.js';

export const SAMPLE_MS = 10_000;
/** One hour. */
const MAX_SAMPLES = 360;
/** If there are more groups, only those that were viewed most recently are sampled. */
const MAX_GROUPS = 100;

interface LagHistoryOptions {
  readonly supervisor: Pick<Supervisor, 'groupNames' | 'snapshot'>;
  readonly timers: Timers;
}

export class LagHistory {
  readonly #options: LagHistoryOptions;
  /** A ring buffer for each server of each group. NaN stands for an unknown lag. */
  #groups = new Map<string, ReadonlyMap<string, Float32Array>>();
  /** Least recent first. */
  #viewed: readonly string[] = [];
  #count = 0;
  #cancel: Cancel;

  constructor(options: LagHistoryOptions) {
    this.#options = options;
    this.#cancel = options.timers.after(SAMPLE_MS, () => this.#sample());
  }

  /** Each server's lag in bytes, oldest first. Null if unknown, and for a master. */
  lags(group: string): ReadonlyMap<string, readonly (number | null)[]> {
    this.#viewed = [...this.#viewed.filter((each) => each !== group), group].slice(-MAX_GROUPS);
    const length = Math.min(this.#count, MAX_SAMPLES);
    const slots = Array.from({ length }, (_, index) => (this.#count - length + index) % MAX_SAMPLES);
    const rings = [...(this.#groups.get(group) ?? [])];
    return new Map(rings.map(([server, ring]) => [server, slots.map((slot) => numberOrNull(ring[slot]))]));
  }

  close(): void {
    this.#cancel();
  }

  #sample(): void {
    const { supervisor, timers } = this.#options;
    const slot = this.#count % MAX_SAMPLES;
    const [all, before] = [supervisor.groupNames(), this.#groups];
    this.#groups = new Map();
    for (const group of all.length > MAX_GROUPS ? this.#viewed : all) {
      const snapshot = supervisor.snapshot(group);
      if (snapshot !== undefined) this.#groups.set(group, withSample(before.get(group), snapshot, slot));
    }
    this.#count += 1;
    this.#cancel = timers.after(SAMPLE_MS, () => this.#sample());
  }
}

/** Writes the sample into each server's ring, and drops the rings of removed servers. */
function withSample(
  rings: ReadonlyMap<string, Float32Array> | undefined,
  { servers }: GroupSnapshot,
  slot: number,
): ReadonlyMap<string, Float32Array> {
  return new Map(
    servers.map(({ server, lagBytes }) => {
      const ring = rings?.get(server) ?? new Float32Array(MAX_SAMPLES).fill(Number.NaN);
      ring[slot] = lagBytes ?? Number.NaN;
      return [server, ring];
    }),
  );
}

function numberOrNull(value: number | undefined): number | null {
  return value === undefined || Number.isNaN(value) ? null : value;
}
