// Sends events to a syslog server over UDP (RFC 5424). Delivery is not acknowledged.

import { createSocket } from 'node:dgram';
import { isIPv6 } from 'node:net';
import { targetOf, type Transport } from './channel.js';

export interface SyslogOptions {
  /** `udp://HOST:PORT`. */
  readonly url: string;
  readonly hostName: string;
}

const DEFAULT_PORT = 514;
/** Facility `daemon`, severity `notice` (RFC 5424, section 6.2.1). */
const PRIORITY = 3 * 8 + 5;

export function createSyslog({ url, hostName }: SyslogOptions): Transport {
  const { host, port } = targetOf(url, DEFAULT_PORT);
  return {
    isLocal: false,
    collectMs: 0,
    maxBatchSize: 1,
    send: ([{ at, event, group, text }]) =>
      new Promise((resolve, reject) => {
        const socket = createSocket(isIPv6(host) ? 'udp6' : 'udp4');
        const end = (error: Error | null): void => {
          socket.close();
          if (error === null) resolve();
          else reject(error);
        };
        socket.once('error', end);
        socket.send(`<${PRIORITY}>1 ${at} ${hostName} quorate - ${event} - ${group}: ${text}`, port, host, end);
      }),
  };
}
