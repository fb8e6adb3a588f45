// Keeps a master writable while its replicas resynchronize, which takes minutes with large data. Redis does not count
// them in the meantime. The replica minimum exists to stop a master whose monitor has died, and so does the watchdog.

import { viewsOf } from '../detection/verdict.js';
import { isLocalServer, minReplicas, serversOf } from '../members/members.js';
import type { ServerId } from '../model/ids.js';
import { isLinkedTo } from '../model/report.js';
import { healthOf } from '../state/server-health.js';
import type { State } from '../state/state.js';

/**
 * How many of its required replicas the local master can do without, because they are in a full sync from it, or are
 * being saved before one. The host applies this only while the watchdog can stop every client. A minimum that the
 * operator has set is never waived.
 */
export function waivedReplicas(state: State): number {
  const { config, record } = state;
  const master = record.groupState?.master;
  if (config.resyncsByItself !== true || config.minHealthyReplicas !== null) return 0;
  if (master === undefined || !isLocalServer(state, master)) return 0;
  if (healthOf(state, master).report?.hasWatchdogFailed === true) return 0;
  let [missing, syncing] = [minReplicas(state), 0];
  for (const server of serversOf(state)) {
    const { isDown, report } = healthOf(state, server);
    if (isDown) continue;
    if (isLinkedTo(report, master)) missing -= 1;
    else if ((report?.upstream?.master === master && report.upstream.isSyncing) || isBeingSaved(state, server))
      syncing += 1;
  }
  return Math.max(0, Math.min(missing, syncing));
}

function isBeingSaved(state: State, server: ServerId): boolean {
  return viewsOf(state, server).some(({ view }) => view.divergence?.kind === 'underway');
}
