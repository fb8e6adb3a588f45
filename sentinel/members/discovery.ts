import { newPeer } from './connections.js';
import type { CoreConfig } from '../model/config.js';
import type { MonitorId } from '../model/ids.js';
import { isPresent, serversOf, settledVoters } from './members.js';
import type { DurableRecord } from '../model/record.js';
import type { ServerReport } from '../model/report.js';
import { emitEvent, save, type State } from '../state/state.js';
import { healthOf } from '../state/server-health.js';
import { MAX_MEMBERS } from '../model/group-state.js';
import type { ServerHealth } from '../state/detector.js';

/**
 * Drop-in mode: at the first start the configured servers and the other monitors count as discovered. This monitor is not
 * stored among them: it may start again at another address, and would then count twice.
 */
export function withKnown({ discovers, self, servers, voters }: CoreConfig, record: DurableRecord): DurableRecord {
  const { discovered } = record;
  if (!discovers || discovered.servers.length > 0) return record;
  return { ...record, discovered: { servers, monitors: voters.filter((voter) => voter !== self) } };
}

/** Drop-in mode: a discovered monitor becomes a voter. If it has only moved, its old address is forgotten. */
export function onDiscovered(state: State, monitor: MonitorId, former: MonitorId | null): void {
  if (!state.config.discovers || settledVoters(state).includes(monitor)) return;
  const { servers, monitors } = state.record.discovered;
  const others = monitors.filter((each) => each !== former);
  if (others.length >= MAX_MEMBERS) return;
  save(state, { discovered: { servers, monitors: [...others, monitor] } });
  if (former !== null) state.peers.delete(former);
  if (!state.peers.has(monitor)) state.peers.set(monitor, newPeer());
  emitEvent(state, { kind: 'monitorFound', monitor });
}

/** Drop-in mode: the replicas that the master reports belong to the group. */
export function maybeAdopt(state: State, { server }: ServerHealth, report: ServerReport): void {
  const { groupState, discovered } = state.record;
  const isTrusted = groupState === null ? state.config.servers.includes(server) : groupState.master === server;
  if (!state.config.discovers || !isTrusted || report.role !== 'master') return;
  const known = new Set(serversOf(state));
  const unknown = [...new Set(report.replicas)].filter((replica) => !known.has(replica));
  const found = unknown.slice(0, Math.max(0, MAX_MEMBERS - known.size));
  if (found.length === 0) return;
  save(state, { discovered: { ...discovered, servers: [...discovered.servers, ...found] } });
  for (const replica of found) emitEvent(state, { kind: 'replicaFound', server: replica });
}

/** Drop-in mode: monitors and replicas that do not answer are forgotten; those that come back are found again. */
export function onReset(state: State): void {
  if (!state.config.discovers) return;
  const { servers, monitors } = state.record.discovered;
  const master = state.record.groupState?.master ?? null;
  const left = monitors.filter((monitor) => isPresent(state, monitor));
  for (const monitor of monitors) if (!left.includes(monitor)) state.peers.delete(monitor);
  const answering = servers.filter((server) => server === master || !healthOf(state, server).isDown);
  save(state, { discovered: { servers: answering, monitors: left } });
  emitEvent(state, { kind: 'groupReset' });
}
