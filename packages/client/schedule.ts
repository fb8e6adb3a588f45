// Periodic jobs that run only on the leader.

import type { Member } from './member.js';

export interface Schedule {
  /** The job is due whenever the Unix time is a multiple of this period. */
  readonly periodMs: number;
  /** Maximum clock skew between the hosts. Default: 1000. */
  readonly skewMs?: number;
  /** `slotUnixMs` is the time at which the job was due. */
  readonly job: (slotUnixMs: number, token: number) => void;
  /** Called when the clock was set back to this slot. Slots that were already due do not run again. */
  readonly onClockSetBack?: (slotUnixMs: number) => void;
}

/** Node's timers are limited to 24 days, and the clock may be adjusted during a wait. */
const MAX_WAIT_MS = 60_000;

/**
 * Runs the job at most once per slot across the group. A new leader skips any slot that its predecessor may have
 * started, so a slot that falls due during a failover does not run.
 * @returns a function that cancels the schedule
 */
export function every(
  member: Pick<Member, 'token' | 'sinceUnixMs'>,
  { periodMs, skewMs = 1000, job, onClockSetBack }: Schedule,
): () => void {
  const currentSlot = (): number => Date.now() - (Date.now() % periodMs);
  const waitMs = (): number => Math.min(MAX_WAIT_MS, periodMs - (Date.now() % periodMs));
  let last = currentSlot();
  let past: readonly Span[] = [{ from: last, to: last }];
  const tick = (): void => {
    timer = setTimeout(tick, waitMs());
    const slot = currentSlot();
    if (slot < last) onClockSetBack?.(slot);
    last = slot;
    if (past.some(({ from, to }) => from <= slot && slot <= to)) return;
    past = withSlot(past, slot, periodMs);
    const { token, sinceUnixMs } = member;
    if (token !== null && sinceUnixMs !== null && slot > sinceUnixMs + skewMs) job(slot, token);
  };
  let timer = setTimeout(tick, waitMs());
  return () => clearTimeout(timer);
}

/** Consecutive slots that were due. A forward clock jump starts a new span, so the skipped slots can still run. */
interface Span {
  readonly from: number;
  readonly to: number;
}

const MAX_SPANS = 1000;

function withSlot(past: readonly Span[], slot: number, periodMs: number): readonly Span[] {
  const continued = past.find(({ to }) => to === slot - periodMs);
  const others = past.filter((span) => span !== continued).slice(1 - MAX_SPANS);
  return [...others, { from: continued?.from ?? slot, to: slot }];
}
