import { SAVE_RETRY_MS, type GroupSnapshot } from '../../../sentinel/index.js';
import { isWell, snapshotsOf } from '../model/group-health.js';
import type { ModelServer } from '../model/model-server.js';
import type { Site } from '../model/site.js';

/** The only writable server, once all monitors agree on it and report no problems; null until then. */
export function recoveredMaster(site: Site): ModelServer | null {
  return isWell(site) ? ([...site.servers.values()].find((server) => server.isWritable) ?? null) : null;
}

/**
 * How long the group may take to recover after all faults end. The timeout is extended if a server lost its data,
 * because the monitors wait for it to return, and if diverged writes could not be saved, because the retry is delayed.
 */
export function boundMs(site: Site, hasLostData: boolean): number {
  const [host] = site.hosts.values();
  if (host === undefined) return 0;
  const { rebootAfterMs } = site.configOf(host.monitor);
  const snapshots = snapshotsOf(site);
  return (
    (hasLostData || looksEmptied(site, snapshots) ? rebootAfterMs : 0) +
    (isHistoryOwed(snapshots) ? SAVE_RETRY_MS : 0) +
    usualBoundMs(site)
  );
}

/** Records an excuse if the recovery needed an extended timeout. */
export function noteExcuses(site: Site, tookMs: number): void {
  if (tookMs >= usualBoundMs(site)) site.excuse('recovery/longer-limit');
}

function usualBoundMs(site: Site): number {
  const [host] = site.hosts.values();
  if (host === undefined) return 0;
  const { downAfterMs, lease } = site.configOf(host.monitor);
  return 6000 + 2 * downAfterMs + 2 * (lease?.lengthMs ?? 0) + (lease?.unfenceableMs ?? 0);
}

/** Whether the master is responding, but cannot prove after a restart that it has its data, and has no successor. */
function looksEmptied(site: Site, snapshots: readonly GroupSnapshot[]): boolean {
  return snapshots.some(({ master, notes, servers }) => {
    const server = master === null ? undefined : site.servers.get(master);
    if (server === undefined || server.remembersOrigin || !notes.some(({ kind }) => kind === 'noSuccessor'))
      return false;
    const seen = servers.find(({ instance }) => instance === server.instance);
    return seen?.views.some(({ view }) => view.evidence === 'refused') === true;
  });
}

function isHistoryOwed(snapshots: readonly GroupSnapshot[]): boolean {
  const views = snapshots.flatMap(({ servers }) => servers.flatMap((server) => server.views));
  return views.some(({ view }) => view.divergence?.kind === 'failed');
}
