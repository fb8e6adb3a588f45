// Encodes the sock_diag(7) request that lists the TCP connections of a local address.

import { bytesOf } from '../../../platform/endpoint/ip-bytes.js';
import { FLAG, attribute, netlinkRequest, u16, u32 } from './netlink.js';

const SOCKET_FAMILY = { ipv4: 2, ipv6: 10 } as const;

export type SocketFamily = (typeof SOCKET_FAMILY)[keyof typeof SOCKET_FAMILY];

/** The message type SOCK_DIAG_BY_FAMILY. */
const BY_FAMILY = 20;
const TCP = 6;
const BYTECODE = 1;
/** Compares the local address of a socket. */
const SOURCE_CONDITION = 7;
/** Length of the socket identity in a request; it stays empty here. */
const IDENTITY_BYTES = 48;
/** Every TCP state except listening: a listening socket is not a connection. */
const CONNECTED_STATES = 0xfff & ~(1 << 10);

/** The socket families that can use this address: an IPv6 socket can have IPv4 connections, too. */
export function familiesOf(address: string): readonly SocketFamily[] {
  const { ipv4, ipv6 } = SOCKET_FAMILY;
  return address.includes(':') ? [ipv6] : [ipv4, ipv6];
}

export function socketsRequest(address: string, family: SocketFamily, sequence: number): Buffer {
  const bytes = bytesOf(address);
  const condition = hostCondition(bytes);
  // The filter matches by jumping to the end of the bytecode, and rejects by jumping past it.
  const operation = Buffer.concat([Buffer.from([SOURCE_CONDITION, 4 + condition.length]), u16(8 + condition.length)]);
  const body = Buffer.concat([
    requestHead(family, CONNECTED_STATES),
    Buffer.alloc(IDENTITY_BYTES),
    attribute(BYTECODE, Buffer.concat([operation, condition])),
  ]);
  return netlinkRequest({ type: BY_FAMILY, flags: FLAG.dump, sequence }, body);
}

function requestHead(family: number, states: number): Buffer {
  return Buffer.concat([Buffer.from([family, TCP, 0, 0]), u32(states)]);
}

function hostCondition(bytes: Buffer): Buffer {
  const anyPort = u32(0xffff_ffff);
  return Buffer.concat([Buffer.from([familyOfBytes(bytes), 8 * bytes.length, 0, 0]), anyPort, bytes]);
}

function familyOfBytes(bytes: Buffer): SocketFamily {
  return bytes.length === 4 ? SOCKET_FAMILY.ipv4 : SOCKET_FAMILY.ipv6;
}
