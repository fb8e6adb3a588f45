import type { Holding } from '../../../test/kit/lab/watch/address-plan.js';
import { isAnnouncement, isClaim, type FrameForm } from '../../../test/kit/lab/watch/frame-form.js';
import { wrongFrames, type AttributedFrame } from '../../../test/kit/lab/watch/heard-frames.js';

/** The frames after a fault, summed up; times in ms, null if no other host announced the addresses. */
export interface Announced {
  /** From the fault until the last of the addresses was announced for the first time by another host. */
  readonly firstMs: number | null;
  /** The same, but from the last frame in which the old host claimed that address. */
  readonly sinceLastSignMs: number | null;
  /** How often the new host announced the addresses: ARP requests, ARP replies, and neighbour advertisements. */
  readonly requests: number;
  readonly replies: number;
  readonly advertisements: number;
  /** Frames after the fault in which a host claimed an address that it did not have. */
  readonly wrong: readonly AttributedFrame[];
}

/** The frames of a new host are counted for this time. */
const COUNTED_MS = 2000;

/** All frames, the times in which hosts had addresses, and when a fault hit which host. */
export interface FaultHeard {
  readonly frames: readonly AttributedFrame[];
  readonly holdings: readonly Holding[];
  readonly addresses: readonly string[];
  readonly old: number;
  readonly atMs: number;
}

/** Reads the frames of one fault. */
export function announcedBy({ frames, holdings, addresses, old, atMs }: FaultHeard): Announced {
  const elsewhere = frames.filter((frame) => frame.atMs > atMs && frame.host !== old && isAnnouncement(frame.form));
  const firsts = addresses.map((address) => {
    const first = elsewhere.find((frame) => frame.address === address);
    if (first === undefined) return null;
    const isSign = (frame: AttributedFrame): boolean =>
      frame.address === address && frame.host === old && isClaim(frame.form) && frame.atMs <= first.atMs;
    return { atMs: first.atMs, lastSignMs: frames.findLast(isSign)?.atMs ?? null };
  });
  const from = Math.min(...firsts.flatMap((first) => first?.atMs ?? []));
  const counted = elsewhere.filter((frame) => frame.atMs <= from + COUNTED_MS);
  const count = (form: FrameForm): number => counted.filter((frame) => frame.form === form).length;
  return {
    firstMs: maxOf(firsts.map((first) => (first === null ? null : first.atMs - atMs))),
    sinceLastSignMs: maxOf(
      firsts.map((first) => (first === null || first.lastSignMs === null ? null : first.atMs - first.lastSignMs)),
    ),
    requests: count('announce-request'),
    replies: count('announce-reply'),
    advertisements: count('announce-na'),
    wrong: wrongFrames(frames, holdings).filter((frame) => frame.atMs > atMs),
  };
}

/** The largest value, or null if one is missing. */
function maxOf(values: readonly (number | null)[]): number | null {
  return values.reduce((most, value) => (most === null || value === null ? null : Math.max(most, value)));
}
