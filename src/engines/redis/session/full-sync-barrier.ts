// Starts a full sync for the clients that wait for one, and for no other. Redis serves everybody who waits when it
// forks, so the server is paused from the check until the fork (docs/internals/adr/0056-no-copy-before-acceptance.md).
// After a pause, Redis runs the commands of its clients in the order in which it has postponed them.

import { within, type Timers } from '../../../platform/timers.js';
import { parseInfo } from '../connection/info.js';
import { ignoreLoss, type RedisLink } from '../connection/link.js';
import { withOwnLink, type OwnLinkOptions } from '../connection/own-link.js';
import { settingOf } from '../connection/reply.js';
import type { Command } from '../connection/transaction.js';
import {
  ALLOW_FULL_SYNC,
  FULL_SYNC,
  isForking,
  waitingClientsOf,
  WITHHOLD_FULL_SYNC,
  type WaitingClients,
} from './full-sync.js';

/** The pause for the check, and the part of it in which the monitor must have decided. Far below any `down_after`. */
const CHECK_MS = { pause: 100, decision: 80 };
const TIMEOUT_MS = 10_000;

/** Uses a connection of its own, which ends as a replica's. */
export function serveWaiting(options: OwnLinkOptions, mayServe: (waiting: WaitingClients) => boolean): Promise<void> {
  return withOwnLink(options, TIMEOUT_MS, (link) => serve(link, options.timers, mayServe));
}

async function serve(link: RedisLink, timers: Timers, mayServe: (waiting: WaitingClients) => boolean): Promise<void> {
  const [channel, isBusy] = await Promise.all([link.call('CONFIG', 'GET', 'repl-rdb-channel'), isForking(link)]);
  if (isBusy) return;
  const startedAtMs = timers.nowMs();
  const work = pauseAndList(link);
  const waiting = await within({ timers, timeoutMs: CHECK_MS.decision, work, onTimeout: () => null });
  if (waiting === null || !mayServe(waiting) || timers.nowMs() - startedAtMs > CHECK_MS.decision) return;
  const usesChannel = settingOf(channel) === 'yes' && waiting.some((client) => client !== null);
  await Promise.all(forkNow(usesChannel).map((command) => link.call(...command)));
}

/** Null if the server refuses. The PING makes this connection the first to be postponed. */
async function pauseAndList(link: RedisLink): Promise<WaitingClients | null> {
  const replies = Promise.all([
    link.call('MULTI'),
    link.call('INFO', 'replication'),
    link.call('CLIENT', 'PAUSE', String(CHECK_MS.pause)),
    link.call('EXEC'),
  ]);
  link.call('PING').catch(ignoreLoss);
  const [, , , executed] = await replies;
  if (executed.kind === 'error' || !Array.isArray(executed.value)) return null;
  const [info, paused] = executed.value as readonly unknown[];
  return typeof info === 'string' && paused === 'OK' ? waitingClientsOf(parseInfo(info)) : null;
}

/**
 * Redis looks for waiting clients only once a second, but forks at once for a new one. This connection is that client,
 * and must ask for the same kind of transfer: Redis 8 sends snapshots to replicas over a separate channel.
 */
function forkNow(usesChannel: boolean): readonly Command[] {
  return [
    ['REPLCONF', 'capa', 'eof', 'rdb-only', '1', ...(usesChannel ? ['rdb-channel', '1'] : [])],
    ALLOW_FULL_SYNC,
    // PSYNC is refused until the earlier replies are sent.
    ['CLIENT', 'PAUSE', '1'],
    FULL_SYNC,
    WITHHOLD_FULL_SYNC,
  ];
}
