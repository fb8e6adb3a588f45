// Summarizes the ARP and neighbor discovery frames that were captured after a fault.

import type { Holding } from '../../../test/kit/lab/watch/holdings.js';
import {
  isAnnouncement,
  isClaim,
  wrongFrames,
  type FrameForm,
  type AttributedFrame,
} from '../../../test/kit/lab/watch/frames.js';

/** The times are null if no other host announced the addresses. */
export interface Announced {
  /** From the fault until another host had announced every address. */
  readonly firstMs: number | null;
  /** The same, measured from the old host's last claim of that address. */
  readonly sinceLastClaimMs: number | null;
  /** The new host's announcements: ARP requests, ARP replies and neighbor advertisements. */
  readonly requests: number;
  readonly replies: number;
  readonly advertisements: number;
  /** Frames after the fault in which a host claimed an address that it did not hold. */
  readonly wrong: readonly AttributedFrame[];
}

/** Announcements are counted for this long after the first. */
const COUNTED_MS = 2000;

/** `old` is the host on which the fault was injected, at `atMs`. */
export interface Capture {
  readonly frames: readonly AttributedFrame[];
  readonly holdings: readonly Holding[];
  readonly addresses: readonly string[];
  readonly old: number;
  readonly atMs: number;
}

export function announcedBy({ frames, holdings, addresses, old, atMs }: Capture): Announced {
  const elsewhere = frames.filter((frame) => frame.atMs > atMs && frame.host !== old && isAnnouncement(frame.form));
  const firsts = addresses.map((address) => {
    const first = elsewhere.find((frame) => frame.address === address);
    if (first === undefined) return null;
    const isOldClaim = (frame: AttributedFrame): boolean =>
      frame.address === address && frame.host === old && isClaim(frame.form) && frame.atMs <= first.atMs;
    return { atMs: first.atMs, lastClaimMs: frames.findLast(isOldClaim)?.atMs ?? null };
  });
  const from = Math.min(...firsts.flatMap((first) => first?.atMs ?? []));
  const counted = elsewhere.filter((frame) => frame.atMs <= from + COUNTED_MS);
  const count = (form: FrameForm): number => counted.filter((frame) => frame.form === form).length;
  return {
    firstMs: maxOf(firsts.map((first) => (first === null ? null : first.atMs - atMs))),
    sinceLastClaimMs: maxOf(
      firsts.map((first) => (first === null || first.lastClaimMs === null ? null : first.atMs - first.lastClaimMs)),
    ),
    requests: count('announce-request'),
    replies: count('announce-reply'),
    advertisements: count('announce-na'),
    wrong: wrongFrames(frames, holdings).filter((frame) => frame.atMs > atMs),
  };
}

/** Null if any value is null. */
function maxOf(values: readonly (number | null)[]): number | null {
  return values.reduce((max, value) => (max === null || value === null ? null : Math.max(max, value)));
}
