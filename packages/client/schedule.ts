import type { Member } from './member.js';

/** Work that the leader does at fixed times. */
export interface Schedule {
  /** It is due whenever the Unix time in ms is a multiple of this. */
  readonly periodMs: number;
  /** By how much the clocks of the hosts may differ, in ms. Default: 1000. */
  readonly skewMs?: number;
  /** `slotUnixMs`: the time at which it was due. */
  readonly job: (slotUnixMs: number, token: number) => void;
  /** The clock was set back to this slot. Slots that have been due before are not run again. */
  readonly onClockSetBack?: (slotUnixMs: number) => void;
}

/** Node cannot wait for longer than 24 days, and the clock may be set meanwhile. */
const MAX_WAIT_MS = 60_000;

/**
 * Runs the job at most once for each slot, in the whole group. A new leader skips the slots that the old one may have
 * begun. So a slot that is due during a failover is not run.
 * @returns the function that ends the schedule
 */
export function every(
  member: Pick<Member, 'token' | 'sinceUnixMs'>,
  { periodMs, skewMs = 1000, job, onClockSetBack }: Schedule,
): () => void {
  const presentSlot = (): number => Date.now() - (Date.now() % periodMs);
  const waitMs = (): number => Math.min(MAX_WAIT_MS, periodMs - (Date.now() % periodMs));
  let last = presentSlot();
  let past: readonly Span[] = [{ from: last, to: last }];
  const tick = (): void => {
    timer = setTimeout(tick, waitMs());
    const slot = presentSlot();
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

/** Slots that were due one after the other. A clock that jumps ahead begins a new span, and the gap can still be run. */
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
