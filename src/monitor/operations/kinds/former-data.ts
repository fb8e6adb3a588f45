// Saves the data that a restore is about to replace. Each host decides about its own server, from a fresh probe, because
// the coordinator's view may be old, and the server that was chosen may have restarted empty since.

import * as z from 'zod/mini';
import { forkOf, type Position, type View } from '../../../../sentinel/index.js';
import { findLocalServer } from '../../../api/probe.js';
import { errorMessage } from '../../../platform/errors.js';
import { pollUntil } from '../../../platform/timers.js';
import { isAnsweredSince, runJob, type Context } from './actions.js';

/** The positions up to which the data has been saved. */
export const copiesSchema = z.readonly(
  z.array(
    z.object({
      lineage: z.string(),
      offset: z.number(),
      ancestors: z.readonly(z.array(z.object({ lineage: z.string(), forkOffset: z.number() }))),
    }),
  ),
);

/** An answer to the first request comes too soon to count, and the next periodic probe may come too late. */
const PROBE = { timeoutMs: 2000, everyMs: 125 };

/**
 * Saves the data of this host's server, unless one of the copies is known to contain all of it.
 * With `mayArchive`, a WAL archive that has all the data counts as a copy.
 * @returns the copies, with the new one if its position is known
 */
export async function saveUnlessCopied(
  context: Context,
  group: string,
  copies: readonly Position[],
  { mayArchive }: { readonly mayArchive: boolean },
): Promise<readonly Position[]> {
  await context.waitFor(() => (isFenced(context, group) ? null : 'the master is not fenced yet'));
  const before = await probeOwnServer(context, group);
  const position = before?.position ?? null;
  if (position !== null && copies.some((copy) => contains(copy, position))) return copies;
  if (!mayArchive || !(await isArchived(context, group))) await runJob(context, group, { kind: 'save' });
  const after = await probeOwnServer(context, group);
  if (position === null || after?.position?.lineage !== position.lineage) return copies;
  // A master has every write of its lineage. Its heartbeats still raise the offsets of its replicas.
  return [...copies, before?.role === 'master' ? { ...position, offset: Number.MAX_SAFE_INTEGER } : position];
}

async function isArchived(context: Context, group: string): Promise<boolean> {
  try {
    await runJob(context, group, { kind: 'archive' });
    return true;
  } catch (error) {
    context.signal.throwIfAborted();
    context.say(`warning: the archive may lack the present data, so its files are kept: ${errorMessage(error)}`);
    return false;
  }
}

function contains(copy: Position, position: Position): boolean {
  return copy.lineage === position.lineage ? copy.offset >= position.offset : forkOf(copy, position)?.bytes === 0;
}

/** A master that was cut off counts as down for the others while its own monitor still has the lease. */
function isFenced({ snapshotOf, documentOf }: Context, group: string): boolean {
  const snapshot = snapshotOf(group);
  const master = snapshot.servers.find(({ server }) => server === snapshot.master);
  return (
    master?.isOdown === true && (master.localMonitor !== snapshot.self || documentOf(group).lease.remaining_ms === null)
  );
}

/** Undefined if the server does not respond. */
async function probeOwnServer({ host, timers, snapshotOf }: Context, group: string): Promise<View | undefined> {
  const [sinceMs, own] = [timers.nowMs(), () => findLocalServer(snapshotOf(group))];
  const isFresh = (): boolean => isAnsweredSince(own()?.server, timers.nowMs() - sinceMs);
  const askUnlessFresh = (): boolean => {
    if (!isFresh()) host.probeNow(group);
    return isFresh();
  };
  await pollUntil(timers, askUnlessFresh, PROBE);
  return isFresh() ? own()?.view : undefined;
}
