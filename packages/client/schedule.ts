import type { Member } from './member.js';

/** Work that the leader does at fixed times. */
export interface Schedule {
  /** It is due whenever the Unix time in ms is a multiple of this. */
  readonly periodMs: number;
  /** By how much the clocks of the hosts may differ, in ms. Default: 1000. */
  readonly skewMs?: number;
  /** `slotUnixMs`: the time at which it was due. */
  readonly job: (slotUnixMs: number, token: number) => void;
}

/** Node cannot wait for longer than 24 days, and the clock may be set meanwhile. */
const MOST_WAIT_MS = 60_000;

/**
 * Runs the job at most once for each slot, in the whole group. A new leader skips the slots that the old one may have
 * begun. So a slot that is due during a failover is not run.
 * @returns the function that ends the schedule
 */
export function every(
  member: Pick<Member, 'token' | 'sinceUnixMs'>,
  { periodMs, skewMs = 1000, job }: Schedule,
): () => void {
  const presentSlot = (): number => Date.now() - (Date.now() % periodMs);
  const waitMs = (): number => Math.min(MOST_WAIT_MS, periodMs - (Date.now() % periodMs));
  let last = presentSlot();
  const tick = (): void => {
    timer = setTimeout(tick, waitMs());
    const slot = presentSlot();
    if (slot <= last) return;
    last = slot;
    const { token, sinceUnixMs } = member;
    if (token !== null && sinceUnixMs !== null && slot > sinceUnixMs + skewMs) job(slot, token);
  };
  let timer = setTimeout(tick, waitMs());
  return () => clearTimeout(timer);
}
