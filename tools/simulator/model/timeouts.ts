// The configured times that apply at this moment. A replaced setting still applies to whatever began under it.

import type { CoreConfig } from '../../../sentinel/index.js';
import type { Cluster } from './cluster.js';
import type { Host } from './host.js';

/** All settings that the host has had, oldest first. */
export function configsOf(cluster: Cluster, host: Host): readonly CoreConfig[] {
  return [...host.formerConfigs.map(({ config }) => config), cluster.configOf(host.monitor)];
}

/** The host's lease, or a longer one that it may have asked for and that may still run; 0 without leases. */
export function leaseMsAt(cluster: Cluster, host: Host): number {
  let longestMs = cluster.configOf(host.monitor).lease?.lengthMs ?? 0;
  for (const { config, untilMs } of host.formerConfigs) {
    const lengthMs = config.lease?.lengthMs ?? 0;
    if (cluster.scheduler.now < untilMs + lengthMs) longestMs = Math.max(longestMs, lengthMs);
  }
  return longestMs;
}

/** The host's `down_after`, or a longer one under which it began a probe or a fence. A fence may take twice as long. */
export function downAfterMsAt(cluster: Cluster, host: Host): number {
  let longestMs = cluster.configOf(host.monitor).downAfterMs;
  for (const { config, untilMs } of host.formerConfigs) {
    if (cluster.scheduler.now < untilMs + 2 * config.downAfterMs) longestMs = Math.max(longestMs, config.downAfterMs);
  }
  return longestMs;
}

/** The longest lease of any host. */
export function leaseMsOf(cluster: Cluster): number {
  let longestMs = 0;
  for (const host of cluster.hosts.values()) longestMs = Math.max(longestMs, leaseMsAt(cluster, host));
  return longestMs;
}

/** The longest `down_after` of any host. */
export function downAfterMsOf(cluster: Cluster): number {
  let longestMs = 0;
  for (const host of cluster.hosts.values()) longestMs = Math.max(longestMs, downAfterMsAt(cluster, host));
  return longestMs;
}

/** The longest replaced lease that a disk still records, so that a restarted voter waits for it; 0 if there is none. */
export function recordedLeaseMsOf({ hosts }: Cluster): number {
  const all = [...hosts.values()];
  const replaced = all.flatMap(({ formerConfigs }) => formerConfigs.map(({ config }) => config.lease?.lengthMs ?? 0));
  return Math.min(Math.max(0, ...replaced), Math.max(...all.map(({ disk }) => disk?.longestLeaseMs ?? 0)));
}
