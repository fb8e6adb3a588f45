// Gets a primary's last commit into the WAL archive.

import { pollUntil } from '../../../../platform/timers.js';
import { isoTime } from '../../../../platform/values/times.js';
import { firstValue } from '../../sql/session.js';
import { hasMarker, markedAs } from '../server/archive-status.js';
import type { JobContext } from './context.js';

/**
 * Recovery stops at a time only when it meets a later commit. Resolves with a time just before this one, and rejects if
 * the server is not a primary.
 */
export async function commitNothing({ sessions }: JobContext): Promise<string> {
  const query = 'select floor(1000 * extract(epoch from clock_timestamp())), txid_current()';
  return isoTime(Number(firstValue(await sessions.slow().query(query))));
}

/** Resolves with a time to which the archive can be recovered, if it has no gap. */
export async function archiveNow(context: JobContext, timeoutMs: number): Promise<string> {
  const { site, sessions, signal } = context;
  const time = await commitNothing(context);
  const segment = firstValue(await sessions.slow().query('select pg_walfile_name(pg_switch_wal())')) ?? '';
  // A former master's files may have left the queue without having been archived.
  const isArchived = (): boolean => !hasMarker(site, segment, 'ready') && markedAs(site, 'inherited').length === 0;
  await pollUntil(site.timers, () => signal.aborted || isArchived(), { timeoutMs, everyMs: 50 });
  if (!isArchived()) throw new Error(`the WAL up to ${segment} has not been archived: see the log of ${site.server}`);
  return time;
}
