import { existsSync, readFileSync } from 'node:fs';
import type { Holding } from './address-plan.js';
import { isClaim, type FrameForm } from './frame-form.js';

/** A frame about a virtual address, as another host on the network received it. */
export interface HeardFrame {
  readonly atMs: number;
  /** When the listener last ran before. The frame came no earlier, but it may have waited since then. */
  readonly sinceMs: number;
  readonly address: string;
  readonly form: FrameForm;
  readonly mac: string;
}

/** A frame with the host that sent it; null if that host is not watched. */
export interface AttributedFrame extends HeardFrame {
  readonly host: number | null;
}

/** A frame may have come earlier by this time, in ms: the program that passes it on may be late, too. */
const HEARD_LATE_MS = 25;

/** The log of a listener so far, in the order of the frames. */
export function readHeard(file: string): readonly HeardFrame[] {
  if (!existsSync(file)) return [];
  const lines = readFileSync(file, 'utf8').split('\n').slice(0, -1);
  return lines.map((line) => {
    const [at = '', since = '', address = '', form = '', mac = ''] = line.split(' ');
    return { atMs: Number(at), sinceMs: Number(since), address, form: form as FrameForm, mac };
  });
}

/**
 * Frames in which a host claims an address that it does not have, or that another host has rightly claimed since this
 * one got it. There should be none.
 */
export function wrongFrames(
  frames: readonly AttributedFrame[],
  holdings: readonly Holding[],
): readonly AttributedFrame[] {
  const latest = new Map<string, AttributedFrame[]>();
  return frames.filter((frame) => {
    if (!isClaim(frame.form)) return false;
    const held = holdings.find((holding) => isWithin(frame, holding));
    if (held === undefined) return true;
    const others = (latest.get(frame.address) ?? []).filter(({ host }) => host !== frame.host);
    latest.set(frame.address, [...others, frame]);
    return others.some(({ sinceMs }) => sinceMs > held.fromMs + HEARD_LATE_MS);
  });
}

function isWithin({ atMs, sinceMs, host, address }: AttributedFrame, holding: Holding): boolean {
  if (holding.host !== host || holding.address !== address) return false;
  return atMs >= holding.notBeforeMs && sinceMs <= holding.goneByMs + HEARD_LATE_MS;
}
