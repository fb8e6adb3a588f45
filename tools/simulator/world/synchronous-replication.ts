// Models synchronous replication as in PostgreSQL: the agents, commits, and catching a successor up with its witnesses.

import {
  acknowledgementsOf,
  detachmentHere,
  holdsLease,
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

/** The longest that an agent takes to apply another number of acknowledgements. */
const APPLY_MS = 1000;

/**
 * The agent of each server applies its local monitor's settings: which replicas may acknowledge writes, how many must,
 * and whether the server is detached. While the monitor is down the settings stay in force and commits continue.
 * `acknowledgements` is the number with which the servers start.
 */
export function startAgents(cluster: Cluster, acknowledgements: number): void {
  for (const server of cluster.servers.values()) server.waitsFor = acknowledgements;
  const round = (): void => {
    for (const server of cluster.servers.values()) {
      if (!server.isUp || server.isHung) continue;
      if (server.role === 'master') commit(cluster, server);
      applySettings(cluster, server);
      applyAcknowledgements(cluster, server);
    }
    cluster.scheduler.later(ROUND_MS, round);
  };
  round();
}

/** A promotion applies the number of acknowledgements at once. */
export function prepareSuccessor(server: ModelServer, localMonitor: State): void {
  Object.assign(server, { waitsFor: acknowledgementsOf(localMonitor).required, nextWaitsFor: null });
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
 * Models one round of src/monitor/groups/gather-writes.ts: the successor fetches the writes of each witness whose position is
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
function commit(cluster: Cluster, master: ModelServer): void {
  const offsets = streamingFrom(cluster, master).map(({ stream }) => commonOffset(stream, master.stream));
  const offset = [master.position.offset, ...offsets.toSorted((a, b) => b - a)][master.waitsFor];
  master.isSyncAssured = master.waitsFor > 0 && offset !== undefined;
  if (offset === undefined || master.isFenced || offset <= (master.lineages.at(-1)?.fromOffset ?? 0)) return;
  cluster.observers.onCommit(master, { lineage: master.position.lineage, offset });
}

function streamingFrom(cluster: Cluster, master: ModelServer): readonly ModelServer[] {
  return [...cluster.servers.values()]
    .filter((each) => each.master === master.id && each.isUp && !each.isHung && each.isLinked)
    .filter(({ id }) => master.acknowledgers?.includes(id) === true);
}

/**
 * The agent takes the number only from a monitor that holds the lease: any other may have an old group state, or none.
 * An asynchronous master starts to wait only when enough replicas stream.
 */
function applyAcknowledgements(cluster: Cluster, server: ModelServer): void {
  const { now } = cluster.scheduler;
  const localMonitor = localMonitorOf(cluster, server);
  if (localMonitor !== null && localMonitor.state !== null && isAwake(localMonitor) && holdsLease(localMonitor.state)) {
    const count = acknowledgementsOf(localMonitor.state).required;
    server.nextWaitsFor =
      count === server.waitsFor
        ? null
        : { count, atMs: server.nextWaitsFor?.atMs ?? now + cluster.random.roll(APPLY_MS) };
  }
  const next = server.nextWaitsFor;
  if (next === null || now < next.atMs) return;
  if (server.waitsFor === 0 && streamingFrom(cluster, server).length < next.count) return;
  Object.assign(server, { waitsFor: next.count, nextWaitsFor: null });
}

function applySettings(cluster: Cluster, server: ModelServer): void {
  const localMonitor = localMonitorOf(cluster, server);
  if (localMonitor === null || localMonitor.state === null || !isAwake(localMonitor)) return;
  const leaving = leavingServer(localMonitor.state);
  // As with the number, a master that commits takes the names only from a monitor that holds the lease.
  if (server.acknowledgers === null || server.role !== 'master' || server.isFenced || holdsLease(localMonitor.state))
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
