// Checks `needless-failover`: no master is failed over while it is healthy and a majority can reach it.

import type { ServerId } from '../../../sentinel/index.js';
import { holds, type Mark } from '../model/lineage.js';

import type { ModelServer } from '../model/model-server.js';
import type { Observer, Cluster } from '../model/cluster.js';
import { downAfterMsAt } from '../model/timeouts.js';
import { Violation } from '../model/violation.js';
import { isSeenByMajority, masterIn } from '../model/voters.js';
import { isRequested, watchDecisions, type Decision } from './decisions.js';

const SAMPLE_MS = 20;

/** A master may still be replaced this long after its last problem, on top of `downAfterMs`. */
const SETTLED_MS = 2000;

export function watchNeedlessFailovers(cluster: Cluster): Observer {
  const healthySinceMs = new Map<string, number>();
  const plans = new Set<number>();
  const latest = new Map<string, Mark>();
  const switchoverAtMs = new Map<ServerId, number>();
  const isHealthy = (server: ModelServer): boolean => {
    const mark = latest.get(server.id);
    const hasOwnWrites = mark === undefined || holds(server.lineages, server.position.offset, mark);
    return hasOwnWrites && server.isWritable && isSeenByMajority(cluster, server);
  };
  const check = ({ host, groupState, before }: Decision): void => {
    const { now } = cluster.scheduler;
    const graceMs = downAfterMsAt(cluster, host) + SETTLED_MS;
    // A switchover that can be neither completed nor rolled back ends as a failover, possibly under the next leader.
    if (before?.phase === 'switchover' || groupState.phase === 'switchover')
      switchoverAtMs.set(masterIn(groupState), now);
    const isAfterSwitchover = now - (switchoverAtMs.get(masterIn(groupState)) ?? Number.NEGATIVE_INFINITY) < graceMs;
    // A leader completes its predecessor's failover, because the successor may already have been promoted.
    if (groupState.phase !== 'promoting' || before?.phase === 'promoting' || plans.has(groupState.epoch)) return;
    if (!isAfterSwitchover) plans.add(groupState.epoch);
    const master = cluster.servers.get(masterIn(groupState));
    if (master === undefined || !isHealthy(master) || isRequested(host)) return;
    const sinceMs = healthySinceMs.get(master.instance) ?? now;
    const lastedMs = now - sinceMs;
    // A restarted master that cannot prove it has its data looks empty until the monitors accept it (ADR 0010).
    const doubtMs = hasProof(master) ? 0 : cluster.configOf(host.monitor).rebootAfterMs;
    if (lastedMs < graceMs) return;
    if (isAfterSwitchover) return cluster.excuse('needless-failover/after-switchover');
    if (lastedMs < graceMs + doubtMs) return cluster.excuse('needless-failover/looks-empty');
    throw new Violation('needless-failover', `${host.monitor} replaces ${master.id}, healthy for ${lastedMs} ms`);
  };
  let nextMs = 0;
  return {
    ...watchDecisions(cluster, check),
    onWrite: ({ id, position }) => void latest.set(id, position),
    // A fault may be over before the next sample, and still cost a probe.
    onFault: () => void (nextMs = 0),
    afterEvent: () => {
      const { now } = cluster.scheduler;
      if (now < nextMs) return;
      nextMs = now + SAMPLE_MS;
      for (const server of cluster.servers.values()) {
        const key = server.instance;
        if (!isHealthy(server)) healthySinceMs.delete(key);
        else if (!healthySinceMs.has(key)) healthySinceMs.set(key, now);
      }
    },
  };
}

/** Whether the server reports the ancestor of its lineage, or has none. */
function hasProof({ position, lineages }: ModelServer): boolean {
  return position.ancestors.length > 0 || !lineages.some(({ fromOffset }) => fromOffset > 0);
}
