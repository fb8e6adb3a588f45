// Validates the Host header. Otherwise a web page could point its own name at this address, and read the responses
// through a browser inside the network (DNS rebinding).

import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import type { RequestHandler } from 'express';
import { AppError } from '../../platform/errors.js';

/** Suffixes that cannot be registered in the public DNS. */
const PRIVATE_SUFFIXES = ['.localhost', '.local', '.internal', '.lan', '.home.arpa'];

/** Rejects other host names with AppError E_HOST_NAME. */
export function requireAllowedHost(allowedHosts: readonly string[]): RequestHandler {
  return (request, _response, next) => {
    if (isAllowedHost(request, allowedHosts)) return next();
    const name = nameIn(request.headers.host ?? '');
    throw new AppError('E_HOST_NAME', `the host name ${JSON.stringify(name.slice(0, 256))} is not allowed`, {
      hint: "Use the monitor's IP address, or add the name to monitor.http_names in its quorate.yaml.",
    });
  };
}

/** IP addresses and names that an attacker cannot register are always allowed. */
export function isAllowedHost({ headers }: IncomingMessage, allowedHosts: readonly string[]): boolean {
  const name = nameIn(headers.host ?? '');
  const isSafe = isIP(name) !== 0 || !name.includes('.') || PRIVATE_SUFFIXES.some((suffix) => name.endsWith(suffix));
  return isSafe || allowedHosts.some((allowed) => allowed.toLowerCase() === name);
}

/** The host name, and its first label combined with each search domain. */
export function localHostNames(hostName: string, resolvConf: string): readonly string[] {
  const [first = hostName] = hostName.split('.');
  const domains = [...resolvConf.matchAll(/^(?:search|domain)[ \t]+(.+)$/gm)].flatMap(([, names = '']) =>
    names.trim().split(/\s+/),
  );
  return [hostName, ...domains.map((domain) => `${first}.${domain}`)];
}

/** Strips the port, the brackets of an IPv6 address and a trailing dot. */
function nameIn(header: string): string {
  return header
    .replace(/:\d*$/, '')
    .replace(/^\[|\]$/g, '')
    .replace(/\.$/, '')
    .toLowerCase();
}
