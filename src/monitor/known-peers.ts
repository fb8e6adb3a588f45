import type { DurableRecord, MonitorId } from '../../sentinel/index.js';
import type { MonitorConfig } from '../config/config.js';

/**
 * The other monitors that the configuration or the records of the last run name. In drop-in mode a monitor that waited
 * for their hellos could lose its lease.
 */
export function knownPeers(
  { groups, monitor, peers }: MonitorConfig,
  records: ReadonlyMap<string, DurableRecord>,
): ReadonlySet<MonitorId> {
  const own = groups.flatMap(({ name }) => records.get(name) ?? []);
  const found = own.flatMap(({ groupState, discovered }) => [...(groupState?.voters ?? []), ...discovered.monitors]);
  return new Set([...peers, ...found].filter((peer) => peer !== monitor));
}
