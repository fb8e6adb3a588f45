// The configured times that apply at this moment. A replaced setting still applies to whatever began under it.

import type { CoreConfig } from '../../../sentinel/index.js';
import type { Cluster } from './cluster.js';
import type { Host } from './host.js';

/** All settings that the host has had, oldest first. */
export function configsOf(cluster: Cluster, host: Host): readonly CoreConfig[] {
  return [...host.formerConfigs.map(({ config }) => config), cluster.configOf(host.monitor)];
}

/** The host's `down_after`, or a longer one under which it began a probe or a fence. A fence may take twice as long. */
export function downAfterMsAt(cluster: Cluster, host: Host): number {
  let longestMs = cluster.configOf(host.monitor).downAfterMs;
  for (const { config, untilMs } of host.formerConfigs) {
    if (cluster.scheduler.now < untilMs + 2 * config.downAfterMs) longestMs = Math.max(longestMs, config.downAfterMs);
  }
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
  const replaced = all.flatMap(({ formerConfigs }) => formerConfigs.map(({ config }) => config.lease.lengthMs));
  return Math.min(Math.max(0, ...replaced), Math.max(...all.map(({ disk }) => disk?.longestLeaseMs ?? 0)));
}
