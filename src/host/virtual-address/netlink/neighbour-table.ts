// Encodes and decodes the rtnetlink(7) messages that read the neighbour table.

import { addressOf, macText } from '../../../platform/endpoint/ip-bytes.js';
import { FLAG, attributesOf, netlinkRequest, type NetlinkMessage } from './netlink.js';

export interface NeighbourEntry {
  readonly address: string;
  readonly mac: string;
}

const NEIGHBOUR = { added: 28, get: 30 } as const;
const ATTRIBUTE = { destination: 1, hardware: 2 } as const;
const HEAD_BYTES = 12;

export function neighboursRequest(sequence: number): Buffer {
  return netlinkRequest({ type: NEIGHBOUR.get, flags: FLAG.dump, sequence }, Buffer.alloc(HEAD_BYTES));
}

/** Null if the entry is unresolved. */
export function readNeighbourEntry({ type, body }: NetlinkMessage): NeighbourEntry | null {
  if (type !== NEIGHBOUR.added || body.length < HEAD_BYTES) return null;
  const attributes = attributesOf(body.subarray(HEAD_BYTES));
  const destination = attributes.get(ATTRIBUTE.destination);
  const hardware = attributes.get(ATTRIBUTE.hardware);
  if (hardware?.length !== 6 || (destination?.length !== 4 && destination?.length !== 16)) return null;
  return { address: addressOf(destination), mac: macText(hardware) };
}
