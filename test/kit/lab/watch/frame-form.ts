import { readArp } from '../../../../src/host/virtual-address/own/arp.js';
import { bytesOf, macText } from '../../../../src/platform/endpoint/ip-bytes.js';
import { readNeighbour } from '../../../../src/host/virtual-address/own/neighbour.js';

/**
 * What a frame says about an address. `announce-...`: the sender tells all hosts that it has the address. `answer`: it
 * tells a host that asked. `speech`: it has the address and looks for another host. `ask`: it looks for the host that
 * has the address. `probe`: it does so without an address of its own.
 */
export type FrameForm = 'announce-request' | 'announce-reply' | 'announce-na' | 'answer' | 'speech' | 'ask' | 'probe';

/** Whether the sender claims to have the address. */
export function isClaim(form: FrameForm): boolean {
  return form !== 'ask' && form !== 'probe';
}

/** Whether the frame announces the address to all hosts. */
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
