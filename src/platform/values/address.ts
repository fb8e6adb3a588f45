// Configuration value types for hosts, IP addresses, ports and network interfaces.

import { addressOf, bytesOf } from '../endpoint/ip-bytes.js';
import { canonicalHost, isHostName, readHost, readPort, splitGiven, type GivenAddress } from '../endpoint/host-port.js';
import type { Kind, Reading, Refusal } from './reading.js';

export const hostAddress: Kind<string> = {
  form: 'a host name, or an IPv4 or IPv6 address',
  read: (input) => {
    const reading = endpoint.read(input);
    if (!('value' in reading)) return reading;
    if (reading.value.port === null) return { value: reading.value.host };
    return {
      problem: 'must not have a port, which is set by a separate key',
      hint: `write ${reading.value.host}`,
    };
  },
};

export const ipAddress: Kind<string> = {
  form: 'a numeric IPv4 or IPv6 address',
  read: (input) => {
    const reading = hostAddress.read(input);
    if (!('value' in reading) || !isHostName(reading.value)) return reading;
    return { problem: 'is a host name where an IP address is required', hint: 'write the numeric address' };
  },
};

export const listenAddress: Kind<string> = {
  form: 'a numeric IPv4 or IPv6 address; 0.0.0.0 or "::" for all',
  read: (input) => {
    const canonical = typeof input === 'string' ? canonicalHost(input) : null;
    return canonical === '0.0.0.0' || canonical === '::' ? { value: canonical } : ipAddress.read(input);
  },
};

export const endpoint: Kind<GivenAddress> = {
  form: 'host, host:port or [IPv6 address]:port; a host is a name or an IP address',
  read: (input) => {
    if (typeof input !== 'string') return { problem: 'is not an address', hint: NOT_TEXT_HINT };
    const { host, port } = splitGiven(input);
    const canonical = readHost(host);
    if (canonical === null) return refuseHost(host);
    if (canonical === '0.0.0.0' || canonical === '::') {
      return {
        problem: 'is the wildcard address, which other hosts cannot connect to',
        hint: 'write the address of that host',
      };
    }
    const mapped = isHostName(canonical) ? null : ipv4In(canonical);
    if (mapped !== null) return { problem: 'is an IPv4-mapped IPv6 address', hint: `write ${mapped}` };
    if (port === null) return { value: { host: canonical, port: null } };
    const portReading = portNumber.read(readPort(port));
    return 'value' in portReading ? { value: { host: canonical, port: portReading.value } } : portReading;
  },
};

export const portNumber: Kind<number> = {
  form: 'a port, 1 to 65535',
  read: (input) =>
    typeof input === 'number' && Number.isInteger(input) && input >= 1 && input <= 65_535
      ? { value: input }
      : { problem: 'is not a port', hint: 'a whole number from 1 to 65535' },
};

export interface PrefixedAddress {
  /** In canonical form. */
  readonly address: string;
  readonly prefix: number;
}

export const prefixedAddress: Kind<PrefixedAddress> = {
  form: 'address/prefix, numeric; without a prefix /32 or /128',
  read: (input) => {
    const [host = '', digits, ...more] = typeof input === 'string' ? input.split('/') : [];
    const reading = ipAddress.read(host);
    if (!('value' in reading))
      return { problem: reading.problem, hint: 'for example 10.0.0.100/32 or "fd00::100/128"' };
    const max = reading.value.includes(':') ? 128 : 32;
    const prefix = digits === undefined ? max : /^\d{1,3}$/.test(digits) ? Number(digits) : -1;
    if (prefix < 1 || prefix > max || more.length > 0) {
      return { problem: 'has an invalid prefix length', hint: `1 to ${max}; ${reading.value}/${max} is usual` };
    }
    const refusal = whyNotVirtual(reading.value, prefix);
    return refusal === null ? { value: { address: reading.value, prefix } } : refusal;
  },
};

export const interfaceName: Kind<string> = {
  form: 'the name of a network interface',
  read: (input) => {
    const hint = 'as `ip link` shows it, for example eth0';
    if (input === 'lo') return { problem: 'is the loopback interface, which other hosts cannot reach', hint };
    return typeof input === 'string' && /^[^/\s:]{1,15}$/.test(input) && input !== '.' && input !== '..'
      ? { value: input }
      : { problem: 'is not an interface name', hint };
  },
};

/** Detects IPv4-mapped addresses (RFC 4291, 2.5.5.2), which would give one host two identities. */
function ipv4In(canonical: string): string | null {
  if (!canonical.includes(':')) return null;
  const bytes = bytesOf(canonical);
  if (!bytes.subarray(0, 12).equals(MAPPED)) return null;
  return addressOf(bytes.subarray(12));
}

const MAPPED = Buffer.from('00000000000000000000ffff', 'hex');
const NOT_TEXT_HINT = 'write address:port; an IPv6 address in brackets and quotes, as in "[fd00::5]:6379"';

function refuseHost(host: string): Reading<never> {
  if (host.includes('%')) {
    return { problem: 'has a zone ID, which is meaningless on other hosts', hint: 'write a routable address' };
  }
  if (/^[\d.[\]]*$/.test(host) || host.includes(':')) {
    return { problem: 'is not an address', hint: 'for example 10.0.0.5:6379 or [fd00::5]:6379' };
  }
  return { problem: 'is not a host name', hint: 'use letters, digits, hyphens and dots, as in db1.example.org' };
}

function whyNotVirtual(address: string, prefix: number): Refusal | null {
  const hint = 'use a free address in the subnet of that interface';
  if (/^127\.|^::1$/.test(address)) return { problem: 'is a loopback address, which other hosts cannot reach', hint };
  if (address.startsWith('0.')) return { problem: 'is in 0.0.0.0/8, which is reserved', hint };
  if (/^(22[4-9]|2[3-5]\d)\.|^ff/.test(address)) return { problem: 'is a multicast or reserved address', hint };
  if (/^fe[89ab]/.test(address)) return { problem: 'is a link-local address, which belongs to one interface', hint };
  const end = endOfNetwork(address, prefix);
  return end === null
    ? null
    : { problem: `is ${end} of its network and cannot be assigned to a host`, hint: `${hint}, or /32 or /128` };
}

/** Point-to-point subnets have no reserved addresses (RFC 3021, RFC 6164). */
function endOfNetwork(address: string, prefix: number): string | null {
  const bytes = bytesOf(address);
  if (prefix > 8 * bytes.length - 2) return null;
  const bits = [...bytes].map((byte) => byte.toString(2).padStart(8, '0')).join('');
  const host = bits.slice(prefix);
  if (!host.includes('1')) return bytes.length === 4 ? 'the first address' : 'the subnet-router anycast address';
  return bytes.length === 4 && !host.includes('0') ? 'the broadcast address' : null;
}
