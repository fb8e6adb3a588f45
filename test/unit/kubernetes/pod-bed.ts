// The surroundings of a pod's control loops, for orders of events that a real cluster cannot be made to repeat.

import { monitorId, serverId, type GroupSnapshot } from '../../../sentinel/index.js';
import type { KubernetesSettings } from '../../../src/config/file/schema.js';
import { sampleMonitor, sampleSnapshot, sampleView } from '../../kit/monitor/sample-snapshot.js';

export const monitorOf = (ordinal: number) => monitorId(`cache-${ordinal}:26379`);
export const serverOf = (ordinal: number) => serverId(`cache-${ordinal}:6379`);

export function settingsOf(ordinal: number): KubernetesSettings {
  return {
    namespace: 'shop',
    stateful_set: 'cache',
    domain: 'cache-headless.shop.svc.cluster.local',
    master_service: 'cache-master',
    pod_address: `10.0.0.${ordinal}`,
    api_server: { host: '10.1.0.1', port: 443 },
    announce: 'addresses',
    stop_file: '/run/quorate/stopping',
  };
}

/** A healthy group, as the pod `self` sees it. */
export function groupOf({ self = 0, master = 0, size = 3, version = 1 }): GroupSnapshot {
  const ordinals = Array.from({ length: size }, (_, ordinal) => ordinal);
  const group = sampleSnapshot({
    self: monitorOf(self),
    master: serverOf(master),
    version,
    order: ordinals.map(serverOf),
    monitors: ordinals.map((ordinal) => sampleMonitor({ monitor: monitorOf(ordinal), isSelf: ordinal === self })),
    lease: { isOn: true, localMonitor: monitorOf(master), heldMs: 4000, promises: [] },
  });
  const servers = group.servers.map((each) => ({
    ...each,
    views: [{ monitor: group.self, view: sampleView({ server: each.server, role: each.role }) }],
  }));
  return { ...group, servers };
}
