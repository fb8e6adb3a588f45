// Finds the assumption of docs/concepts/guarantees.md, if any, that a world has broken for a server. Only that excuses a
// second writer, or a write without a lease.

import type { GroupState } from '../../../sentinel/index.js';
import type { Cluster, Observer } from '../model/cluster.js';
import { isAwake, type Host } from '../model/host.js';
import type { ModelServer } from '../model/model-server.js';
import { localMonitorOf } from '../model/voters.js';

export type Assumption = 'forced-takeover' | 'watchdog-bypassed';

export interface Assumptions {
  readonly observer: Observer;
  brokenFor(server: ModelServer): Assumption | null;
}

/** How long a monitor may take to begin a fence after it has started or resumed, or after a fence has failed. */
const REACTION_MS = 100;

export function trackAssumptions(cluster: Cluster): Assumptions {
  /** The masters without a watchdog that an operator has declared stopped, until they really are. */
  const overridden = new Set<ModelServer>();
  const onGroupState = ({ master, forced, isDisarmed, phase }: GroupState): void => {
    const server = master && cluster.servers.get(master);
    if (server !== undefined && phase === 'promoting' && forced !== undefined && isDisarmed === true)
      overridden.add(server);
  };
  /** When each monitor's latest fence times out, unless it has unfenced its server since. */
  const fencingUntilMs = new Map<Host, number>();
  /** Since when each monitor has had a group state. */
  const informedAtMs = new Map<Host, number>();
  const cannotFence = (host: Host): boolean => {
    // A monitor that starts leaves a running master to its watchdog, until it has had time to get the lease.
    const { lengthMs } = cluster.configOf(host.monitor).lease;
    const leftAloneUntilMs = Math.max(host.startedAtMs, informedAtMs.get(host) ?? 0) + lengthMs / host.clock.rate;
    const sinceMs = Math.max(host.awakeSinceMs, leftAloneUntilMs, fencingUntilMs.get(host) ?? 0);
    return !isAwake(host) || !informedAtMs.has(host) || cluster.scheduler.now <= sinceMs + REACTION_MS + host.busyMs;
  };
  return {
    observer: {
      onEffect: (host, effect) => {
        if (effect.kind === 'unfence') fencingUntilMs.delete(host);
        if (effect.kind === 'fence')
          fencingUntilMs.set(host, cluster.scheduler.now + effect.timeoutMs / host.clock.rate);
      },
      onStateLost: (host) => void informedAtMs.delete(host),
      onStored: (host, { groupState }) => {
        if (groupState === null) return;
        if (!informedAtMs.has(host)) informedAtMs.set(host, cluster.scheduler.now);
        onGroupState(groupState);
      },
      afterEvent: () => {
        for (const server of overridden)
          if (!server.isUp || server.isFenced || server.role !== 'master') overridden.delete(server);
      },
    },
    brokenFor: (server) => {
      if (overridden.has(server)) return 'forced-takeover';
      if (cluster.watchdog !== 'bypassed' || server.now < server.guardedUntilMs) return null;
      const host = localMonitorOf(cluster, server);
      return host === null || cannotFence(host) ? 'watchdog-bypassed' : null;
    },
  };
}
