// Parses the HTTP address of a monitor.

import { isIPv6 } from 'node:net';
import { HTTP_PORT, readPort, splitGiven, type Address } from '../../platform/endpoint/host-port.js';
import { AppError } from '../../platform/errors.js';

/**
 * Accepts `HOST`, `HOST:PORT`, `[IPv6]:PORT` or a bare IPv6 address. Host names are allowed because a slow lookup is
 * harmless here. Throws E_USAGE.
 */
export function parseMonitorAddress(given: string, defaultPort: number = HTTP_PORT): Address {
  const { host, port: digits } = splitGiven(given);
  const port = digits === null ? defaultPort : readPort(digits);
  if (port === null || !(HOST_NAME.test(host) || isIPv6(host))) {
    throw new AppError('E_USAGE', `"${given}" is not a valid monitor address`, {
      hint: 'Use HOST or HOST:HTTP_PORT, for example 10.0.0.5 or 10.0.0.5:8379.',
    });
  }
  return { host, port };
}

const HOST_NAME = /^[A-Za-z0-9._-]+$/;
