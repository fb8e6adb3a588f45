// Classifies captured ARP and neighbor discovery frames, and finds those in which a host wrongly claims an address.

import { readArp } from '../../../../src/host/virtual-address/own/arp.js';
import { bytesOf, macText } from '../../../../src/platform/endpoint/ip-bytes.js';
import { readNeighbour } from '../../../../src/host/virtual-address/own/neighbour.js';
import type { Holding } from './holdings.js';
import { completeLines } from '../../complete-lines.js';

/**
 * What a frame says about an address. `announce-...`: the sender broadcasts that it holds the address. `answer`: it
 * responds to a query. `speech`: it uses the address as the source of a query for another. `ask`: it queries who holds
 * the address. `probe`: it does so without a source address.
 */
export type FrameForm = 'announce-request' | 'announce-reply' | 'announce-na' | 'answer' | 'speech' | 'ask' | 'probe';

/** Whether the sender claims to have the address. */
export function isClaim(form: FrameForm): boolean {
  return form !== 'ask' && form !== 'probe';
}

export function isAnnouncement(form: FrameForm): boolean {
  return form.startsWith('announce');
}

/** The form of a frame and the MAC address of its sender; null if the frame is not about the address. */
export function formOf(frame: Buffer, address: string): { readonly form: FrameForm; readonly mac: string } | null {
  const ip = bytesOf(address);
  return ip.length === 4 ? arpForm(frame, ip) : neighbourForm(frame, ip);
}

function arpForm(frame: Buffer, ip: Buffer): { readonly form: FrameForm; readonly mac: string } | null {
  const packet = readArp(frame);
  if (packet === null) return null;
  const [isFrom, isAbout] = [packet.senderIp.equals(ip), packet.targetIp.equals(ip)];
  if (!isFrom && (!isAbout || packet.isReply)) return null;
  const mac = macText(packet.senderMac);
  if (isFrom && isAbout) return { form: packet.isReply ? 'announce-reply' : 'announce-request', mac };
  if (isFrom) return { form: packet.isReply ? 'answer' : 'speech', mac };
  return { form: packet.senderIp.every((byte) => byte === 0) ? 'probe' : 'ask', mac };
}

/** The offset of the flags in an advertisement, and the flag of an answer to a solicitation (RFC 4861, 4.4). */
const FLAGS_AT = 58;
const SOLICITED = 0x40;

function neighbourForm(frame: Buffer, ip: Buffer): { readonly form: FrameForm; readonly mac: string } | null {
  const packet = readNeighbour(frame);
  if (packet === null) return null;
  const [isFrom, isAbout] = [packet.sourceIp.equals(ip), packet.targetIp.equals(ip)];
  const mac = macText(packet.sourceMac);
  if (packet.isAdvertisement) {
    if (!isAbout) return null;
    return { form: ((frame[FLAGS_AT] ?? 0) & SOLICITED) === 0 ? 'announce-na' : 'answer', mac };
  }
  if (isFrom) return { form: 'speech', mac };
  if (!isAbout) return null;
  return { form: packet.sourceIp.every((byte) => byte === 0) ? 'probe' : 'ask', mac };
}

/** A frame about a virtual address, as captured on another host. */
export interface HeardFrame {
  readonly atMs: number;
  /** When the listener last ran. The frame may have been queued since then, but no longer. */
  readonly sinceMs: number;
  readonly address: string;
  readonly form: FrameForm;
  readonly mac: string;
}

/** `host` is the sender; null if that host is not watched. */
export interface AttributedFrame extends HeardFrame {
  readonly host: number | null;
}

/** Allowance for the capturing program, which may be delayed too. */
const HEARD_LATE_MS = 25;

export function readHeard(file: string): readonly HeardFrame[] {
  return completeLines(file).map((line) => {
    const [at = '', since = '', address = '', form = '', mac = ''] = line.split(' ');
    return { atMs: Number(at), sinceMs: Number(since), address, form: form as FrameForm, mac };
  });
}

/**
 * Frames in which a host claims an address that it does not hold, or that another host has validly claimed since this
 * one acquired it. There should be none.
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
