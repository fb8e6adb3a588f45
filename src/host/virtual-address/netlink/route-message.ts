// Encodes and decodes the route messages of rtnetlink(7).

import { addressOf, bytesOf } from '../../../platform/endpoint/ip-bytes.js';
import { FLAG, attribute, attributesOf, netlinkRequest, u32, type NetlinkMessage } from './netlink.js';

export interface Route {
  /** The kernel delivers packets for the address on this host. */
  readonly isLocal: boolean;
  /** Null when the address is on the link or on this host. */
  readonly gateway: string | null;
}

/** Message types. */
const ROUTE = { removed: 25, get: 26 } as const;
/** RTM_NEWROUTE. Always a reply, because the socket does not subscribe to route changes. */
export const ROUTE_REPLY = 24;
const ATTRIBUTE = { destination: 1, outInterface: 4, gateway: 5 } as const;
/** The kernel's table of local addresses, and the type of its routes. */
const LOCAL_TABLE = 255;
const LOCAL = 2;
const ANY_SCOPE = 255;
const HEAD_BYTES = 12;
const TYPE_AT = 7;

/**
 * Removes the local route of a bound address. Packets and ARP requests for it are then ignored, but its connections can
 * still be reset. Only adding the address again restores the route.
 */
export function closeRequest(address: string, sequence: number): Buffer {
  const bytes = bytesOf(address);
  const body = Buffer.concat([head(bytes, LOCAL_TABLE, LOCAL), attribute(ATTRIBUTE.destination, bytes)]);
  return netlinkRequest({ type: ROUTE.removed, flags: FLAG.ack, sequence }, body);
}

/** Looks up a route, optionally through one interface. */
export function routeRequest(address: string, interfaceIndex: number | null, sequence: number): Buffer {
  const bytes = bytesOf(address);
  const body = [head(bytes, 0, 0), attribute(ATTRIBUTE.destination, bytes)];
  if (interfaceIndex !== null) body.push(attribute(ATTRIBUTE.outInterface, u32(interfaceIndex)));
  return netlinkRequest({ type: ROUTE.get, flags: FLAG.ack, sequence }, Buffer.concat(body));
}

/** Null for other message types. */
export function readRoute({ type, body }: NetlinkMessage): Route | null {
  if (type !== ROUTE_REPLY || body.length < HEAD_BYTES) return null;
  const gateway = attributesOf(body.subarray(HEAD_BYTES)).get(ATTRIBUTE.gateway);
  const isAddress = gateway?.length === 4 || gateway?.length === 16;
  return { isLocal: body.readUInt8(TYPE_AT) === LOCAL, gateway: isAddress ? addressOf(gateway) : null };
}

function head(bytes: Buffer, table: number, type: number): Buffer {
  const family = bytes.length === 4 ? 2 : 10;
  return Buffer.concat([Buffer.from([family, 8 * bytes.length, 0, 0, table, 0, ANY_SCOPE, type]), u32(0)]);
}
