// Pauses and resumes PgBouncer around a switchover.

import { joinAddress } from '../../../../platform/endpoint/host-port.js';
import { isOwnAddress, ownInterfaces } from '../../../../platform/endpoint/own-address.js';
import { errorMessage } from '../../../../platform/errors.js';
import { using } from '../../host/connect.js';
import type { Site } from '../../host/site.js';
import { AGENT_NAME } from '../../sql/facts.js';
import { openSession } from '../../sql/session.js';
import { pause, pollUntil, within } from '../../../../platform/timers.js';
import type { Log } from '../../../../platform/log.js';

interface PoolerContext {
  readonly site: Site;
  readonly log: Log;
}

/** PgBouncer responds once its clients' transactions have finished. Never rejects. */
export function pausePoolers(means: PoolerContext, timeoutMs: number): Promise<void> {
  return sendToAll(means, 'PAUSE', timeoutMs);
}

const RESUME_TIMEOUT_MS = 3000;
/** Time for neighbouring hosts to learn that an address has moved. */
const ANNOUNCE_MS = 5;

/**
 * Can wait for the virtual addresses: PgBouncer backs off for many seconds after a failed connection. Never rejects.
 */
export async function resumePoolers(
  means: PoolerContext,
  { awaitsAddresses }: { awaitsAddresses: boolean },
): Promise<void> {
  const { settings, timers, virtualAddresses } = means.site;
  if (settings.pgbouncer.length === 0) return;
  const hasAddresses = (): boolean => virtualAddresses.every((address) => isOwnAddress(address, ownInterfaces()));
  if (awaitsAddresses) await pollUntil(timers, hasAddresses, { timeoutMs: RESUME_TIMEOUT_MS, everyMs: ANNOUNCE_MS });
  await pause(timers, ANNOUNCE_MS);
  await sendToAll(means, 'RESUME', RESUME_TIMEOUT_MS);
}

async function sendToAll({ site, log }: PoolerContext, command: 'PAUSE' | 'RESUME', timeoutMs: number): Promise<void> {
  const { login, settings, timers } = site;
  const sent = settings.pgbouncer.map(async ({ host, port: given }) => {
    const port = given ?? 6432;
    const session = openSession({ host, port, ...login, name: AGENT_NAME, database: 'pgbouncer', settings: null });
    const work = session.query(command).then(() => 'done', errorMessage);
    const result = await using(session, () => within({ timers, timeoutMs, work, onTimeout: () => 'timed out' }));
    log.info({ pgbouncer: joinAddress(host, port), command, result }, 'pgbouncer');
  });
  await Promise.all(sent);
}
