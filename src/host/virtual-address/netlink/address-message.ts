// Encodes and decodes the address messages of rtnetlink(7).

import { addressOf, bytesOf } from '../../../platform/endpoint/ip-bytes.js';
import { FLAG, attribute, attributesOf, netlinkRequest, readU32, u32, type NetlinkMessage } from './netlink.js';

/** The same address can be bound with several prefixes, and to several interfaces. */
export interface Binding {
  readonly address: string;
  readonly prefix: number;
  readonly interfaceIndex: number;
}

export interface KernelAddress extends Binding {
  /** Remaining lifetime in whole seconds; null if permanent. */
  readonly validSeconds: number | null;
}

/** An address was added, changed or removed, or has expired. */
export interface AddressChange extends KernelAddress {
  readonly isRemoved: boolean;
}

/** Message types. */
const ADDRESS = { added: 20, removed: 21, get: 22 } as const;

const ATTRIBUTE = { address: 1, local: 2, cacheInfo: 6, flags: 8 } as const;
const PERMANENT = 0xffff_ffff;
/** Disables duplicate address detection, which takes a second. Quorate has already probed. */
const NODAD = 0x02;
/** The kernel adds no route for the prefix. */
const NOPREFIXROUTE = 0x200;

/** Adds the address, or extends its lifetime. */
export function addRequest(binding: Binding, validSeconds: number, sequence: number): Buffer {
  const bytes = bytesOf(binding.address);
  // A deprecated IPv6 address is not chosen as the source of outgoing connections. IPv4 has no equivalent.
  const preferredSeconds = bytes.length === 16 ? 0 : validSeconds;
  const lifetimes = [u32(preferredSeconds), u32(validSeconds), u32(0), u32(0)];
  const body = [
    head(binding, bytes.length),
    attribute(ATTRIBUTE.local, bytes),
    attribute(ATTRIBUTE.address, bytes),
    attribute(ATTRIBUTE.cacheInfo, Buffer.concat(lifetimes)),
    attribute(ATTRIBUTE.flags, u32(bytes.length === 16 ? NODAD | NOPREFIXROUTE : 0)),
  ];
  const flags = FLAG.ack | FLAG.create | FLAG.replace;
  return netlinkRequest({ type: ADDRESS.added, flags, sequence }, Buffer.concat(body));
}

export function removeRequest(binding: Binding, sequence: number): Buffer {
  const bytes = bytesOf(binding.address);
  // With only IFA_LOCAL, the kernel would remove an IPv4 address regardless of its prefix.
  const local = bytes.length === 4 ? [attribute(ATTRIBUTE.local, bytes)] : [];
  const body = Buffer.concat([head(binding, bytes.length), ...local, attribute(ATTRIBUTE.address, bytes)]);
  return netlinkRequest({ type: ADDRESS.removed, flags: FLAG.ack, sequence }, body);
}

export function listRequest(sequence: number): Buffer {
  return netlinkRequest({ type: ADDRESS.get, flags: FLAG.dump, sequence }, Buffer.alloc(8));
}

/** Null for other message types. */
export function readAddressMessage({ type, body }: NetlinkMessage): KernelAddress | null {
  if ((type !== ADDRESS.added && type !== ADDRESS.removed) || body.length < 8) return null;
  const attributes = attributesOf(body.subarray(8));
  const bytes = attributes.get(ATTRIBUTE.local) ?? attributes.get(ATTRIBUTE.address);
  if (bytes === undefined || (bytes.length !== 4 && bytes.length !== 16)) return null;
  const info = attributes.get(ATTRIBUTE.cacheInfo);
  const validSeconds = info === undefined || info.length < 8 ? PERMANENT : readU32(info, 4);
  return {
    address: addressOf(bytes),
    prefix: body.readUInt8(1),
    interfaceIndex: readU32(body, 4),
    validSeconds: validSeconds === PERMANENT ? null : validSeconds,
  };
}

/** Decodes an unsolicited notification; null for replies and other message types. */
export function readChange(message: NetlinkMessage): AddressChange | null {
  const address = message.isPart ? null : readAddressMessage(message);
  return address === null ? null : { ...address, isRemoved: message.type === ADDRESS.removed };
}

function head({ prefix, interfaceIndex }: Binding, length: number): Buffer {
  const family = length === 4 ? 2 : 10;
  return Buffer.concat([Buffer.from([family, prefix, 0, 0]), u32(interfaceIndex)]);
}
