// Starts a full sync for the clients that wait for one, and for no other. Redis serves everybody who waits when it
// forks, so the server is paused from the check until the fork (docs/internals/adr/0056-no-copy-before-acceptance.md).
// After a pause, Redis runs the commands of its clients in the order in which it has postponed them.

import { within } from '../../../platform/timers.js';
import { authArguments } from '../connection/greeting.js';
import { parseInfo } from '../connection/info.js';
import { ignoreLoss, openRedisLink, type RedisLink } from '../connection/link.js';
import { textOf } from '../connection/reply.js';
import { ALLOW_FULL_SYNC, isForking, waitingClientsOf, WITHHOLD_FULL_SYNC, type WaitingClients } from './full-sync.js';
import type { SessionOptions } from './session.js';

/** The first pause, and the part of it in which the monitor must have decided. */
const CHECK_MS = { pause: 200, decision: 150 };
/** Redis looks for waiting clients once a second. */
const FORK_MS = 1100;
const TIMEOUT_MS = 30_000;

/**
 * Uses a connection of its own, because a probe closes its connection when the server is slow.
 *
 * @returns whether the server was paused
 */
export async function serveWaiting(
  options: SessionOptions,
  mayServe: (waiting: WaitingClients) => boolean,
): Promise<boolean> {
  const { address, tls, renamed, timers, auth } = options;
  const link = openRedisLink({ address, tls, renamed, onEnd: () => undefined });
  let isPaused = false;
  const serve = async (): Promise<void> => {
    if ((await link.connected) !== null) return;
    const login = authArguments(auth);
    if (login !== null) await link.call('AUTH', ...login);
    if (await isForking(link)) return;
    isPaused = true;
    const startedAtMs = timers.nowMs();
    const work = pauseAndList(link);
    const waiting = await within({ timers, timeoutMs: CHECK_MS.decision, work, onTimeout: () => null });
    if (waiting === null || !mayServe(waiting) || timers.nowMs() - startedAtMs > CHECK_MS.decision) return;
    const commands = [ALLOW_FULL_SYNC, ['CLIENT', 'PAUSE', String(FORK_MS)], WITHHOLD_FULL_SYNC] as const;
    await Promise.all(commands.map(([name, ...args]) => link.call(name, ...args)));
  };
  await within({ timers, timeoutMs: TIMEOUT_MS, work: serve().catch(ignoreLoss), onTimeout: () => undefined });
  link.drop();
  return isPaused;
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
  if (executed.kind === 'error' || !Array.isArray(executed.value) || executed.value[1] !== 'OK') return null;
  return waitingClientsOf(parseInfo(textOf({ kind: 'value', value: executed.value[0] })));
}
