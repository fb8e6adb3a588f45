// Restarts the local server at an operator's request.

import { pause } from '../../../../platform/timers.js';
import type { JobResult } from '../../../contract/jobs.js';
import { isAdopted } from '../rejoin/copy-data.js';
import { mastersHigherLimits } from '../server/launch.js';
import { checkpoint } from '../server/promotion.js';
import { restartThroughSingleUser } from '../server/single-user.js';
import type { JobContext } from './context.js';

/** Only a primary can lower the limits that standbys must match, so a master passes through single-user mode. */
export async function restartServer(context: JobContext, isMaster: boolean): Promise<JobResult> {
  const { site, postmaster, sessions, writes, parameters, rejoin } = context;
  if (rejoin.isDataUnavailable() || !isAdopted(site)) throw new Error("it does not have the group's database");
  if (isMaster || postmaster.running() !== null) {
    await parameters.apply();
    // This shortens the shutdown.
    await checkpoint(site);
    if (writes.isPrimary(await sessions.facts()) !== isMaster) throw new Error('its role has changed');
  }
  await (isMaster ? restartThroughSingleUser(context) : postmaster.restart());
  await awaitStart(context);
  await parameters.apply();
  return { text: '', awaitsMaster: Object.keys(await mastersHigherLimits(site)).length > 0 };
}

/** Rejects with the reason if the start fails. The agent keeps trying. */
export async function awaitStart({ site, postmaster, signal }: JobContext): Promise<void> {
  for (; postmaster.isRestarting; await pause(site.timers, 20)) signal.throwIfAborted();
  if (postmaster.failure !== null) throw new Error(`it failed to start: ${postmaster.failure}`);
}
