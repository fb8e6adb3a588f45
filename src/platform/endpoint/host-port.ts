// Parsing and formatting of `host:port` addresses. An IPv6 host is bracketed only when it is joined with a port.

import { isIPv4, isIPv6 } from 'node:net';
import { AppError } from '../errors.js';

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** User input, in which the port is optional. */
export interface GivenAddress {
  readonly host: string;
  readonly port: number | null;
}

export function joinAddress(host: string, port: number | string): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** The inverse of `joinAddress`, for trusted input. */
export function splitAddress(id: string): Address {
  const colon = id.lastIndexOf(':');
  const isBracketed = id[0] === '[' && id[colon - 1] === ']';
  const host = isBracketed ? id.slice(1, colon - 1) : id.slice(0, Math.max(colon, 0));
  return { host, port: Number(id.slice(colon + 1)) };
}

/** Validates untrusted input. Every ID from a peer, a server or the state file must pass through here. */
export function readAddress(id: string): Address | null {
  return isValidAddress(id) ? splitAddress(id) : null;
}

/** Whether `readAddress` accepts the ID. It allocates little, because a heartbeat contains a dozen IDs. */
export function isValidAddress(id: string): boolean {
  if (!ADDRESS.test(id) || Number(id.slice(id.lastIndexOf(':') + 1)) > 65_535) return false;
  return id[0] !== '[' || isIPv6(splitAddress(id).host);
}

/** An RFC 1123 host name, with the underscores that some sites use, or an IP address; then a port. */
const ADDRESS = /^(?:\w[\w.-]{0,252}|\[[\dA-Fa-f:.]+\]):[1-9]\d{0,4}$/;

/** Splits `host`, `host:port`, `IPv6`, `[IPv6]` or `[IPv6]:port` without validating either part. */
export function splitGiven(text: string): { readonly host: string; readonly port: string | null } {
  const bracketed = /^\[([^\]]*:[^\]]*)\](?::(.*))?$/.exec(text);
  if (bracketed) return { host: bracketed[1] ?? '', port: bracketed[2] ?? null };
  // The first call of `isIPv6` takes several milliseconds, which would slow down every run of ts.
  const colon = text.split(':').length > 2 && isIPv6(text) ? -1 : text.lastIndexOf(':');
  return colon === -1 ? { host: text, port: null } : { host: text.slice(0, colon), port: text.slice(colon + 1) };
}

export function isLoopback(host: string): boolean {
  return /^127\.[\d.]+$/.test(host) || host === '::1' || host === 'localhost';
}

export function readPort(digits: string): number | null {
  const port = /^\d{1,5}$/.test(digits) ? Number(digits) : 0;
  return port < 1 || port > 65_535 ? null : port;
}

/** Normalizes an IP address for string comparison. Returns null for anything else. */
export function canonicalHost(host: string): string | null {
  if (isIPv4(host)) return host;
  if (!isIPv6(host) || host.includes('%')) return null;
  return new URL(`http://[${host}]`).hostname.slice(1, -1);
}

/** For a valid host: whether it is a name, and not an IP address. */
export function isHostName(host: string): boolean {
  return !host.includes(':') && !/^[\d.]+$/.test(host);
}

/** Normalizes an IP address or a host name for string comparison. Returns null for anything else. */
export function readHost(text: string): string | null {
  const name = text.toLowerCase().replace(/\.$/, '');
  // The resolver would read a name that ends in a number, such as 10.5 or 0x7f, as an IPv4 address.
  const isName = name.length <= 253 && HOST_NAME.test(name) && !/(?:^|\.)(?:\d+|0x[\da-f]*)$/.test(name);
  return isName ? name : canonicalHost(text);
}

const HOST_NAME = /^[a-z\d_][a-z\d_-]{0,62}(?:\.[a-z\d_][a-z\d_-]{0,62})*$/;

/** The default port for peers and Sentinel clients. */
export const RESP_PORT = 26379;

export const HTTP_PORT = 8379;
export const PATRONI_PORT = 8008;

/** Returns a formatter that omits the port if the host alone identifies every server. */
export function shownAddresses(servers: readonly string[]): (server: string) => string {
  const hosts = servers.map((server) => splitAddress(server).host);
  const isUnique = new Set(hosts).size === hosts.length;
  return isUnique ? (server) => splitAddress(server).host : (server) => server;
}

/** Parses a host name or an IP address, with an optional port. Throws E_HOST_NAME otherwise. */
export function parseAddress(text: string): GivenAddress {
  const given = splitGiven(text);
  const host = readHost(given.host);
  const port = given.port === null ? null : readPort(given.port);
  if (host === null || (given.port !== null && port === null)) throw notAnAddress(text);
  return { host, port };
}

function notAnAddress(text: string): AppError {
  return new AppError('E_HOST_NAME', `"${text.slice(0, 256)}" is not a host name or an IP address`, {
    hint: 'Write the host as in ts status, for example db1, 10.0.0.5 or 10.0.0.5:6379.',
  });
}
