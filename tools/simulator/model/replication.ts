// What model servers do together: who receives whose stream, and what a master reports about its replicas.

import type { FullSyncRule, ProbeResult, ServerId } from '../../../sentinel/index.js';
import type { ModelServer } from './model-server.js';
import type { Network } from './network.js';

export type ServersById = ReadonlyMap<ServerId, ModelServer>;

/** Brings all servers to `nowMs`. `isMember`: whether a replica counts for the replica rule of its master. */
export function replicate(
  servers: ServersById,
  network: Network,
  nowMs: number,
  isMember: (replica: ModelServer) => boolean,
): void {
  for (const server of servers.values()) server.now = nowMs;
  for (const server of servers.values()) {
    if (server.role === 'master') continue;
    const upstream = server.master === null ? undefined : servers.get(server.master);
    const isStreamed =
      upstream !== undefined && !upstream.isFilteredAt(nowMs) && network.streams(server.n, upstream.n, server.isLinked);
    server.replicate(isStreamed ? upstream : null, isMember(server));
  }
}

export interface Probe {
  readonly depth: 'ping' | 'report';
  /** The instance of each server in its latest report to this monitor. The answer updates it. */
  readonly instances: Map<ServerId, string>;
}

/**
 * A ping is answered with `alive` if the monitor already has a report from this instance. A master also lists the
 * replicas that are cut off from it, as Redis does until `repl-timeout`.
 */
export function answerProbe(servers: ServersById, server: ModelServer, { depth, instances }: Probe): ProbeResult {
  const report = server.report(followersOf(servers, server, ({ isUp }) => isUp));
  if (report.kind !== 'answered') return report;
  const isKnown = instances.get(server.id) === report.instance;
  instances.set(server.id, report.instance);
  return depth === 'ping' && isKnown ? { kind: 'alive' } : report;
}

/** Applies a monitor's rule to the replicas that wait for a full sync from this master. */
export function limitFullSyncs(servers: ServersById, master: ModelServer, rule: FullSyncRule | undefined): void {
  const waiting = followersOf(servers, master, ({ isAwaitingFullSync }) => isAwaitingFullSync);
  master.limitFullSyncs(rule, waiting);
}

function followersOf(
  servers: ServersById,
  master: ModelServer,
  isSelected: (replica: ModelServer) => boolean,
): readonly ServerId[] {
  return [...servers.values()].filter((each) => each.master === master.id && isSelected(each)).map(({ id }) => id);
}
