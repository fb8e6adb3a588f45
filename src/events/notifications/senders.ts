import type { MonitorId } from '../../../sentinel/index.js';

/** Whether a monitor can send on a channel. */
export interface Attempts {
  /** As Unix time in ms; null: not since its start. */
  readonly lastSentUnixMs: number | null;
  /** Why the last attempt failed; null if it did not. */
  readonly problem: string | null;
  /** It cannot reach the other side: another monitor should send. */
  readonly isFailing: boolean;
}

/** The monitors that have a channel. */
export interface Senders {
  note(monitor: MonitorId, attempts: Attempts): void;
  forget(monitor: MonitorId): void;
  /** The first monitor that is there and can use the channel. If none can, the first one tries again. */
  chosen(): MonitorId;
  /** When one of them last sent something; null: not since their start. */
  lastSentUnixMs(): number | null;
  /** Which of them could not send lately, and why. */
  problem(): string | null;
  /** A monitor that has to send, and has failed several times in a row; null if there is none. */
  failing(): { readonly monitor: MonitorId; readonly reason: string } | null;
}

export interface SendersOptions {
  readonly self: MonitorId;
  /** Whether every monitor sends for itself. */
  readonly isLocal: boolean;
  readonly isLive: (monitor: MonitorId) => boolean;
  readonly nowMs: () => number;
}

/** After this time a failure does not count any more, in ms. */
const FAILURE_EXPIRY_MS = 300_000;

/** Has only this monitor at first. */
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
      // This is asked for every snapshot of the group, and nearly always nobody fails.
      if (![...known.values()].some(({ isFailing }) => isFailing)) return null;
      const failed = present().filter(({ isFailing, isRecent }) => isFailing && isRecent);
      const found = failed.find(({ monitor }) => isLocal || monitor === chosen());
      return found === undefined ? null : { monitor: found.monitor, reason: found.problem ?? '' };
    },
  };
}
