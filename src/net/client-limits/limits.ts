import type { RateLimitedLog } from '../../platform/rate-limited-log.js';
import { readAddress } from '../../platform/endpoint/host-port.js';
import { senderOf } from './sender.js';

/** The limits for clients: what happens at each, and what the operator can do. docs/reference/log.md has the values. */
const LIMITS = {
  time: {
    text: 'uses more than its share of processor time, so its answers wait',
    hint: 'find the program there that sends requests without a pause, or block the address',
  },
  connections_per_sender: {
    text: 'has too many connections, so the one that was idle for longest is closed',
    hint: 'find the program there that opens connections and does not close them',
  },
  connections: {
    text: 'has the most connections while all places are taken, so its longest idle one is closed',
    hint: 'find the program there that opens connections and does not close them',
  },
  memory: {
    text: 'does not read its answers, or sends too many requests ahead, so the connection is closed',
    hint: 'restart the client there: it does not read its answers',
  },
  request_size: {
    text: 'sends a request that is too large, so the connection is closed',
    hint: 'find out which program that is: no client needs requests of this size',
  },
  unfinished_request: {
    text: 'does not finish a request, so the connection is closed',
    hint: 'check the program there, and its network',
  },
  subscriptions: {
    text: 'subscribes to too many channels, or to names that are too long',
    hint: 'let it subscribe to the pattern *',
  },
  passwords: {
    text: 'gave too many wrong passwords, so further ones are not checked for a while',
    hint: 'correct the password of that client, or block the address',
  },
  handshakes: {
    text: 'has the most connections that wait for TLS while too many do, so its oldest one is closed',
    hint: 'find the program there that opens connections, or block the address',
  },
  protocol: {
    text: 'speaks HTTP to the port for Redis clients, so the connection is closed',
    hint: 'correct the port; if it is a browser, a web page may have sent it here',
  },
} as const;

export type ClientLimit = keyof typeof LIMITS;

/** Limits that clients have reached: counted, and each logged once a minute for each sender. */
export interface ClientLimits {
  /** `client` is an address, with or without a port. */
  reach(limit: ClientLimit, client: string): void;
  /** How often, since the start. */
  counts(): ReadonlyMap<ClientLimit, number>;
}

/** Nothing was reached yet. */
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
