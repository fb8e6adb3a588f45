import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import type { RequestHandler } from 'express';
import { AppError } from '../../platform/errors.js';

/** Endings that nobody can own in the public DNS. */
const PRIVATE_ENDINGS = ['.localhost', '.local', '.internal', '.lan', '.home.arpa'];

/**
 * Refuses requests for a host name that is not the monitor's. Otherwise a web page could point its own name at this
 * address, and read the answers through a browser inside the network (DNS rebinding). Throws AppError E_HOST_NAME.
 */
export function requireOwnName(ownNames: readonly string[]): RequestHandler {
  return (request, _response, next) => {
    if (hasOwnName(request, ownNames)) return next();
    const name = nameIn(request.headers.host ?? '');
    next(
      new AppError(
        'E_HOST_NAME',
        `this monitor does not know itself by the name ${JSON.stringify(name.slice(0, 256))}`,
        {
          hint: 'Ask it by its address, or add the name to monitor.http_names in its quorate.yaml.',
        },
      ),
    );
  };
}

/** Whether the request names this monitor, or a name that no stranger can own. */
export function hasOwnName({ headers }: IncomingMessage, ownNames: readonly string[]): boolean {
  const name = nameIn(headers.host ?? '');
  const isSafe = isIP(name) !== 0 || !name.includes('.') || PRIVATE_ENDINGS.some((ending) => name.endsWith(ending));
  return isSafe || ownNames.some((own) => own.toLowerCase() === name);
}

/** The names of a host in its own network: with and without the search domains. */
export function ownHostNames(hostName: string, resolvConf: string): readonly string[] {
  const [first = hostName] = hostName.split('.');
  const domains = [...resolvConf.matchAll(/^(?:search|domain)[ \t]+(.+)$/gm)].flatMap(([, names = '']) =>
    names.trim().split(/\s+/),
  );
  return [hostName, ...domains.map((domain) => `${first}.${domain}`)];
}

/** Without the port, the brackets of an IPv6 address and the dot at the end of a full name. */
function nameIn(header: string): string {
  return header
    .replace(/:\d*$/, '')
    .replace(/^\[|\]$/g, '')
    .replace(/\.$/, '')
    .toLowerCase();
}
