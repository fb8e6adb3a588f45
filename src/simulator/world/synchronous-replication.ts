// Models synchronous replication as in PostgreSQL: the agents, commits, and catching a successor up with its witnesses.

import {
  detachmentHere,
  leavingServer,
  serversOf,
  isFenceConfirmed,
  type Epoch,
  type State,
} from '../../../sentinel/index.js';
import { isAwake, type Host } from '../model/host.js';
import { commonOffset } from '../model/lineage.js';
import type { ModelServer } from '../model/model-server.js';
import type { Cluster } from '../model/cluster.js';
import { localMonitorOf } from '../model/voters.js';

const ROUND_MS = 15;

/**
 * The agent of each server applies its local monitor's settings: which replicas may acknowledge writes, and whether the
 * server is detached. While the monitor is down the settings stay in force and commits continue.
 */
export function startAgents(cluster: Cluster, acknowledgements: number): void {
  const round = (): void => {
    for (const server of cluster.servers.values()) {
      if (!server.isUp || server.isHung) continue;
      if (server.role === 'master') commit(cluster, server, acknowledgements);
      applySettings(cluster, server);
    }
    cluster.scheduler.later(ROUND_MS, round);
  };
  round();
}

/** A successor, and the monitor that compares it with its witnesses. */
export interface WitnessCheck {
  readonly cluster: Cluster;
  readonly host: Host;
  readonly successor: ModelServer;
  /** The epoch of the failover, and the master being replaced. */
  readonly epoch: Epoch;
  readonly lost: ModelServer;
  /** The witnesses whose writes the successor has. */
  readonly covered: Set<ModelServer>;
}

/**
 * Models one round of src/monitor/gather-writes.ts: the successor fetches the writes of each witness whose position is
 * final. The model compares the actual streams rather than the reported positions.
 */
export function gatherWrites(check: WitnessCheck): void {
  const {
    cluster,
    host: { n, state },
    successor,
    lost,
    covered,
  } = check;
  if (state === null || !successor.isUp || successor.isHung) return;
  for (const other of cluster.servers.values()) {
    if (other === successor || covered.has(other) || !serversOf(state).includes(other.id)) continue;
    if (!other.isUp || other.isHung || !cluster.network.reaches(n, other.n) || !isFinal(check, state, other)) continue;
    const shared = commonOffset(successor.stream, other.stream);
    // The lost master never acknowledged anything that a witness wrote after diverging from it.
    if (shared < commonOffset(other.stream, lost.stream)) {
      if (shared < successor.position.offset) continue;
      successor.follow(other.id);
      successor.catchUp(other.stream);
    }
    covered.add(other);
  }
}

/** A fenced master acknowledges nothing, because the fence has terminated the waiting sessions. */
function commit(cluster: Cluster, master: ModelServer, acknowledgements: number): void {
  const offsets = [...cluster.servers.values()]
    .filter((each) => each.master === master.id && each.isUp && !each.isHung && each.isLinked)
    .filter(({ id }) => master.acknowledgers?.includes(id) === true)
    .map(({ stream }) => commonOffset(stream, master.stream));
  const offset = offsets.toSorted((a, b) => b - a)[acknowledgements - 1];
  master.isSyncAssured = offset !== undefined;
  if (offset === undefined || master.isFenced || offset <= (master.lineages.at(-1)?.fromOffset ?? 0)) return;
  cluster.observers.onCommit(master, { lineage: master.position.lineage, offset });
}

function applySettings(cluster: Cluster, server: ModelServer): void {
  const localMonitor = localMonitorOf(cluster, server);
  if (localMonitor === null || localMonitor.state === null || !isAwake(localMonitor)) return;
  const leaving = leavingServer(localMonitor.state);
  server.acknowledgers = serversOf(localMonitor.state).filter((each) => each !== server.id && each !== leaving);
  const detachment = detachmentHere(localMonitor.state);
  server.detachedInEpoch = detachment?.epoch ?? null;
  if (detachment === null || server.master !== detachment.master || server.isDetached) return;
  cluster.note(localMonitor, () => `detaches ${server.id}`);
  server.isDetached = true;
}

function isFinal({ epoch, lost }: WitnessCheck, state: State, witness: ModelServer): boolean {
  const isStopped = witness === lost && (witness.role === 'replica' || witness.isFenced);
  return isStopped || witness.detachedInEpoch === epoch || isFenceConfirmed(state, epoch);
}
