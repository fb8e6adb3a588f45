import { bytesOf } from '../endpoint/ip-bytes.js';
import type { Refusal } from './reading.js';

/** Why an address with this prefix cannot be moved from host to host; null when it can. */
export function whyNotVirtual(address: string, prefix: number): Refusal | null {
  const hint = 'write an address of the network of that interface which no host has';
  if (/^127\.|^::1$/.test(address)) return { problem: 'is a loopback address, which no other host reaches', hint };
  if (address.startsWith('0.')) return { problem: 'is in 0.0.0.0/8, which no host may have', hint };
  if (/^(22[4-9]|2[3-5]\d)\.|^ff/.test(address)) return { problem: 'is a multicast or reserved address', hint };
  if (/^fe[89ab]/.test(address)) return { problem: 'is a link-local address, which belongs to one interface', hint };
  const end = endOfNetwork(address, prefix);
  return end === null
    ? null
    : { problem: `is ${end} of its network, so no host can have it`, hint: `${hint}, or /32 or /128` };
}

/** In networks of one or two addresses, hosts may have the first and the last one (RFC 3021, RFC 6164). */
function endOfNetwork(address: string, prefix: number): string | null {
  const bytes = bytesOf(address);
  if (prefix > 8 * bytes.length - 2) return null;
  const bits = [...bytes].map((byte) => byte.toString(2).padStart(8, '0')).join('');
  const host = bits.slice(prefix);
  if (!host.includes('1')) return bytes.length === 4 ? 'the first address' : 'the anycast address of the routers';
  return bytes.length === 4 && !host.includes('0') ? 'the broadcast address' : null;
}
