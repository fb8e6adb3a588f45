import { unescape } from 'node:querystring';

/** Where a URL leads, in the words of Node's client libraries. */
export interface Target {
  /** Without brackets. */
  readonly host: string;
  readonly port: number;
  /** Null if the URL names no user. */
  readonly user: string | null;
}

/** `usualPort` is for a URL without a port. */
export function targetOf(url: string, usualPort: number): Target {
  const { hostname, port, username } = new URL(url);
  return {
    host: hostname.replace(/^\[|\]$/g, ''),
    port: Number(port) || usualPort,
    user: unescape(username) || null,
  };
}
