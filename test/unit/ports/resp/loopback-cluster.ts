// Snapshots of a group on loopback addresses, for tests of the RESP port.

import {
  epoch,
  monitorId,
  serverId,
  type GroupSnapshot,
  type MonitorSnapshot,
  type ServerSnapshot,
  type View,
} from '../../../../sentinel/index.js';
import { createFakeSupervisor, type FakeSupervisor } from '../../../kit/monitor/fake-supervisor.js';
import { sampleMonitor, sampleSnapshot, sampleServer, sampleView } from '../../../kit/monitor/sample-snapshot.js';

/** The monitor under test. */
export const SELF = monitorId('127.0.0.5:26379');

const POSITION = { lineage: 'c'.repeat(40), offset: 1400, ancestors: [] };

/** A healthy server. `seen` overrides this monitor's view of it. */
export function serverSnapshot(
  address: string,
  changes: Partial<ServerSnapshot> = {},
  seen: Partial<View> = {},
): ServerSnapshot {
  const server = serverId(address);
  const own = sampleView({ server, role: 'replica', position: POSITION, answeredAgoMs: 70, ...seen });
  return sampleServer({
    server,
    role: own.role,
    localMonitor: null,
    priority: own.priority,
    position: own.position,
    lagBytes: 0,
    isLinked: own.isLinked,
    answeredAgoMs: own.answeredAgoMs,
    instance: address.length.toString(16).repeat(40).slice(0, 40),
    views: [{ monitor: SELF, view: own }],
    ...changes,
  });
}

export function monitorSnapshot(address: string, changes: Partial<MonitorSnapshot> = {}): MonitorSnapshot {
  const monitor = monitorId(address);
  const isSelf = monitor === SELF;
  const heardAgoMs = isSelf ? null : 40;
  return sampleMonitor({ monitor, isSelf, heardAgoMs, promised: epoch(3), votedFor: SELF, ...changes });
}

/** Three healthy servers and three monitors. */
export function groupSnapshot(changes: Partial<GroupSnapshot> = {}): GroupSnapshot {
  const servers = changes.servers ?? [
    serverSnapshot('127.0.0.5:6379', { role: 'master' }, { role: 'master', isLinked: false }),
    serverSnapshot('127.0.0.6:6379', {}, { follows: serverId('127.0.0.5:6379') }),
    serverSnapshot('127.0.0.7:6379', {}, { follows: serverId('127.0.0.5:6379') }),
  ];
  return sampleSnapshot({
    self: SELF,
    epoch: epoch(3),
    version: 2,
    master: serverId('127.0.0.5:6379'),
    order: servers.map((one) => one.server),
    sinceUnixMs: Date.now() - 5000,
    servers,
    monitors: [monitorSnapshot(SELF), monitorSnapshot('127.0.0.6:26379'), monitorSnapshot('127.0.0.7:26379')],
    leader: null,
    ...changes,
  });
}

export function fakeSupervisor(): FakeSupervisor {
  return createFakeSupervisor([groupSnapshot()], {
    monitor: SELF,
    runId: 'a'.repeat(40),
    startedUnixMs: Date.now() - 60_000,
    runIdOf: (monitor) => (monitor === '127.0.0.6:26379' ? 'b'.repeat(40) : null),
    statistics: () => undefined,
  });
}
