import { detachmentHere, leavingServer, serversOf } from '../../../sentinel/index.js';
import { isAwake } from '../model/host.js';
import { common } from '../model/lineage.js';
import type { ModelServer } from '../model/model-server.js';
import type { Site } from '../model/site.js';
import { localMonitorOf } from '../model/voters.js';

const ROUND_MS = 15;

/**
 * The agent of each server applies its local monitor's settings: which replicas may acknowledge writes, and whether the
 * server is detached. While the monitor is down the settings stay in force and commits continue.
 */
export function startAgents(site: Site, acknowledgements: number): void {
  const round = (): void => {
    for (const server of site.servers.values()) {
      if (!server.isUp || server.isHung) continue;
      if (server.role === 'master') commit(site, server, acknowledgements);
      obeyLocalMonitor(site, server);
    }
    site.agenda.later(ROUND_MS, round);
  };
  round();
}

/** A fenced master acknowledges nothing, because the fence has terminated the waiting sessions. */
function commit(site: Site, master: ModelServer, acknowledgements: number): void {
  const offsets = [...site.servers.values()]
    .filter((each) => each.master === master.id && each.isUp && !each.isHung && each.isLinked)
    .filter(({ id }) => master.acknowledgers?.includes(id) === true)
    .map(({ stream }) => common(stream, master.stream));
  const offset = offsets.toSorted((a, b) => b - a)[acknowledgements - 1];
  master.isSyncAssured = offset !== undefined;
  if (offset === undefined || master.isFenced || offset <= (master.lineages.at(-1)?.fromOffset ?? 0)) return;
  site.observers.onCommit(master, { lineage: master.position.lineage, offset });
}

function obeyLocalMonitor(site: Site, server: ModelServer): void {
  const localMonitor = localMonitorOf(site, server);
  if (localMonitor === null || localMonitor.state === null || !isAwake(localMonitor)) return;
  const leaving = leavingServer(localMonitor.state);
  server.acknowledgers = serversOf(localMonitor.state).filter((each) => each !== server.id && each !== leaving);
  const detachment = detachmentHere(localMonitor.state);
  server.detachedInEpoch = detachment?.epoch ?? null;
  if (detachment === null || server.master !== detachment.master || server.isDetached) return;
  site.note(localMonitor, () => `detaches ${server.id}`);
  server.isDetached = true;
}
