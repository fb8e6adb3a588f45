import { isIPv4, isIPv6 } from 'node:net';
import { AppError } from '../errors.js';

/** Host and port for sockets and commands: an IPv6 host has no brackets. */
export interface Address {
  readonly host: string;
  readonly port: number;
}

/** An address as a person wrote it; the port may be missing. */
export interface GivenAddress {
  /** An IPv6 host without brackets. */
  readonly host: string;
  /** Null if there is none in the text. */
  readonly port: number | null;
}

/** The one way to write a host and a port: IPv6 in brackets. */
export function joinAddress(host: string, port: number | string): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** The reverse of `joinAddress`, for ids that this monitor made or checked itself. */
export function splitAddress(id: string): Address {
  const colon = id.lastIndexOf(':');
  return { host: id.slice(0, Math.max(colon, 0)).replace(/^\[(.*)\]$/, '$1'), port: Number(id.slice(colon + 1)) };
}

/**
 * Like `splitAddress`, for text from others. Null unless the text is a numeric address or a host name, with a port of
 * 1..65535, as `joinAddress` writes it. Every id from a peer, a server or the state file must pass this.
 */
export function readAddress(id: string): Address | null {
  const { host, port } = splitAddress(id);
  const isPort = Number.isInteger(port) && port >= 1 && port <= 65_535;
  return isPort && isHost(host) && joinAddress(host, port) === id ? { host, port } : null;
}

/** Host names by RFC 1123. Underscores are also allowed, because some sites use them. */
function isHost(host: string): boolean {
  return host.includes(':') ? canonicalHost(host) !== null : /^[A-Za-z0-9_][A-Za-z0-9_.-]{0,252}$/.test(host);
}

/** Splits `host`, `host:port`, an IPv6 address without brackets, `[IPv6]` or `[IPv6]:port`. Checks neither part. */
export function splitGiven(text: string): { readonly host: string; readonly port: string | null } {
  const bracketed = /^\[([^\]]*:[^\]]*)\](?::(.*))?$/.exec(text);
  if (bracketed) return { host: bracketed[1] ?? '', port: bracketed[2] ?? null };
  // The first test for IPv6 takes several milliseconds, which every run of ts would pay.
  const colon = text.split(':').length > 2 && isIPv6(text) ? -1 : text.lastIndexOf(':');
  return colon === -1 ? { host: text, port: null } : { host: text.slice(0, colon), port: text.slice(colon + 1) };
}

/** Whether this is a loopback address. */
export function isLoopback(host: string): boolean {
  return host.startsWith('127.') || host === '::1';
}

/** Null unless it is a number of 1..65535. */
export function readPort(digits: string): number | null {
  const port = /^\d{1,5}$/.test(digits) ? Number(digits) : 0;
  return port < 1 || port > 65_535 ? null : port;
}

/** The only form of a numeric address, so that addresses can be compared as texts; null for other texts. */
export function canonicalHost(host: string): string | null {
  if (isIPv4(host)) return host;
  if (!isIPv6(host) || host.includes('%')) return null;
  return new URL(`http://[${host}]`).hostname.slice(1, -1);
}

/** Where a monitor listens for peers and clients of Redis Sentinel, unless its configuration names another port. */
export const RESP_PORT = 26379;

/** Where it listens for HTTP. */
export const HTTP_PORT = 8379;

/**
 * How the servers of a group are named to people: by the host alone if each has its own host, otherwise as `host:port`.
 */
export function shownAddresses(servers: readonly string[]): (server: string) => string {
  const hosts = servers.map((server) => splitAddress(server).host);
  const isUnique = new Set(hosts).size === hosts.length;
  return isUnique ? (server) => splitAddress(server).host : (server) => server;
}

/**
 * Reads `10.0.0.5`, `10.0.0.5:6379`, `fd00::5`, `[fd00::5]` or `[fd00::5]:6379`. Throws AppError E_HOST_NAME for
 * anything else: names are never resolved during a failover, so an order must not contain one.
 */
export function parseAddress(text: string): GivenAddress {
  const given = splitGiven(text);
  const host = canonicalHost(given.host);
  const port = given.port === null ? null : readPort(given.port);
  if (host === null || (given.port !== null && port === null)) throw notAnAddress(text);
  return { host, port };
}

function notAnAddress(text: string): AppError {
  return new AppError('E_HOST_NAME', `"${text.slice(0, 256)}" is not an IP address`, {
    hint: 'Give addresses such as 10.0.0.5 or 10.0.0.5:6379; host names are never resolved while a master is replaced.',
  });
}
