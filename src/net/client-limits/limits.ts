// Reports clients that hit a limit, as a counter and as a rate-limited warning with advice for the operator. The
// thresholds are listed in docs/reference/log.md.

import type { RateLimitedLog } from '../../platform/rate-limited-log.js';
import { readAddress } from '../../platform/endpoint/host-port.js';
import { senderOf } from './sender.js';

const LIMITS = {
  time: {
    text: 'exceeds its share of CPU time and is being throttled',
    hint: 'find the client that is flooding the port, or block its address',
  },
  connections_per_sender: {
    text: 'has too many connections; closing its longest-idle one',
    hint: 'check the client for a connection leak',
  },
  connections: {
    text: 'has the most connections on a full port; closing its longest-idle one',
    hint: 'check the client for a connection leak; if it has none, raise LimitNOFILE of the monitor',
  },
  memory: {
    text: 'is not reading replies or has pipelined too many requests; closing the connection',
    hint: 'restart the stalled client',
  },
  request_size: {
    text: 'sent an oversized request; closing the connection',
    hint: 'identify the client: no legitimate request is this large',
  },
  unfinished_request: {
    text: 'timed out in the middle of a request; closing the connection',
    hint: 'check the client and its network',
  },
  subscriptions: {
    text: 'subscribes to too many channels, or to names that are too long',
    hint: 'subscribe to the pattern * instead',
  },
  passwords: {
    text: 'failed to authenticate too often and is temporarily locked out',
    hint: 'correct the password of that client, or block the address',
  },
  handshakes: {
    text: 'has the most pending TLS handshakes in a full queue; closing its oldest one',
    hint: 'find the client that is opening the connections, or block its address',
  },
  protocol: {
    text: 'sent HTTP to the Sentinel port; closing the connection',
    hint: 'correct the port; if it is a browser, a web page may have sent it here',
  },
} as const;

export type ClientLimit = keyof typeof LIMITS;

export interface ClientLimits {
  /** `client` is an address, with or without a port. */
  reach(limit: ClientLimit, client: string): void;
  /** Totals since startup. */
  counts(): ReadonlyMap<ClientLimit, number>;
}

export function createClientLimits(log: Pick<RateLimitedLog, 'warnCounted'>): ClientLimits {
  const names = Object.keys(LIMITS).filter((name): name is ClientLimit => name in LIMITS);
  const counts = new Map(names.map((name) => [name, 0]));
  return {
    reach: (limit, client) => {
      counts.set(limit, (counts.get(limit) ?? 0) + 1);
      log.warnCounted(
        `limit ${limit} ${senderOf({ remoteAddress: readAddress(client)?.host ?? client })}`,
        { client, limit, ...LIMITS[limit] },
        'client limit reached',
      );
    },
    counts: () => counts,
  };
}
