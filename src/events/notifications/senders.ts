// Tracks the monitors that have a channel, and chooses the one that sends.

import type { MonitorId } from '../../../sentinel/index.js';

/** The results of one monitor's delivery attempts. */
export interface Attempts {
  /** Null if it has sent nothing since startup. */
  readonly lastSentUnixMs: number | null;
  /** The error of the last attempt, if any. */
  readonly problem: string | null;
  /** Whether another monitor should take over. */
  readonly isFailing: boolean;
}

export interface Senders {
  note(monitor: MonitorId, attempts: Attempts): void;
  forget(monitor: MonitorId): void;
  /** The first live monitor that is not failing, or the first live monitor if all are. */
  chosen(): MonitorId;
  /** Null if none has sent anything since startup. */
  lastSentUnixMs(): number | null;
  /** A monitor that failed recently, and its error. */
  problem(): string | null;
  /** The monitor that is due to send but has failed repeatedly, if any. */
  failing(): { readonly monitor: MonitorId; readonly reason: string } | null;
}

export interface SendersOptions {
  readonly self: MonitorId;
  /** Whether every monitor sends each event. */
  readonly isLocal: boolean;
  readonly isLive: (monitor: MonitorId) => boolean;
  readonly nowMs: () => number;
}

const FAILURE_EXPIRY_MS = 300_000;

export function createSenders({ self, isLocal, isLive, nowMs }: SendersOptions): Senders {
  const known = new Map<MonitorId, Attempts & { readonly atMs: number }>();
  const note: Senders['note'] = (monitor, attempts) => void known.set(monitor, { ...attempts, atMs: nowMs() });
  note(self, { lastSentUnixMs: null, problem: null, isFailing: false });
  const present = () =>
    [...known]
      .filter(([monitor]) => monitor === self || isLive(monitor))
      .map(([monitor, attempts]) => ({ monitor, isRecent: nowMs() - attempts.atMs < FAILURE_EXPIRY_MS, ...attempts }))
      .toSorted((a, b) => (a.monitor < b.monitor ? -1 : 1));
  const chosen = (): MonitorId => {
    const senders = present();
    const able = senders.find(({ isFailing, isRecent }) => !isFailing || !isRecent);
    return (able ?? senders[0])?.monitor ?? self;
  };
  return {
    note,
    forget: (monitor) => void known.delete(monitor),
    chosen,
    lastSentUnixMs: () => Math.max(...present().map(({ lastSentUnixMs }) => lastSentUnixMs ?? 0)) || null,
    problem: () => {
      const failed = present().find(({ problem, isRecent }) => problem !== null && isRecent);
      return failed === undefined ? null : `${failed.monitor}: ${failed.problem}`;
    },
    failing: () => {
      // Fast path: this runs for every snapshot.
      if (![...known.values()].some(({ isFailing }) => isFailing)) return null;
      const failed = present().filter(({ isFailing, isRecent }) => isFailing && isRecent);
      const found = failed.find(({ monitor }) => isLocal || monitor === chosen());
      return found === undefined ? null : { monitor: found.monitor, reason: found.problem ?? '' };
    },
  };
}
