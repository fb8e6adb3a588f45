// Founds the group on the first three pods, and keeps its members equal to the pods of the StatefulSet. These are an
// operator's requests, so the core refuses whichever is unsafe.

import * as z from 'zod/mini';
import {
  hostOf,
  monitorId,
  serverId,
  type Change,
  type GroupSnapshot,
  type MonitorId,
  type ProbeResult,
  type ServerId,
} from '../../sentinel/index.js';
import { groupStatus, isServing } from '../api/group-status.js';
import { joinAddress, splitAddress } from '../platform/endpoint/host-port.js';
import { holdsLease, ordinalOf, promotionOf, requireDone, type PodContext } from './context.js';
import { podSchema } from './pod-addresses.js';

export interface MembersOptions extends PodContext {
  readonly probe: () => Promise<ReadonlyMap<ServerId, ProbeResult>>;
}

/** These pods are members for good. Every pod without state asks them, so new pods cannot form a group of their own. */
export const FOUNDERS = 3;
const PERIOD_MS = { changing: 500, idle: 3000 };

/** A step of a `ControlLoop`. It changes at most one member. */
export async function reconcileMembers(options: MembersOptions): Promise<number> {
  const { snapshot, supervisor, settings } = options;
  const before = snapshot();
  if (before.phase === 'unsettled') return found(options, before).then(() => PERIOD_MS.changing);
  if (!holdsLease(before)) return explainOutage(options, before).then(() => PERIOD_MS.idle);
  const replicas = await readReplicas(options);
  if (replicas === null) throw new Error('it does not exist. Restore it with helm upgrade');
  requireReplicas(replicas, FOUNDERS, settings);
  const group = snapshot();
  const hosts = supervisor.cluster.hosts().map(({ monitor }) => monitorId(monitor));
  const surplus = hosts.findLast((host) => ordinalOf(host) >= replicas && host !== group.self);
  const ordinals = group.order.map(ordinalOf);
  const missing = Array.from({ length: replicas }, (_, ordinal) => ordinal).find((each) => !ordinals.includes(each));
  if (surplus !== undefined) await remove(options, surplus, replicas);
  else if (missing !== undefined) await add(options, `${settings.stateful_set}-${missing}`);
  return (surplus ?? missing) === undefined ? PERIOD_MS.idle : PERIOD_MS.changing;
}

/** Only a master removes members, so the pods that were scaled away without one must return first. */
async function explainOutage(options: MembersOptions, group: GroupSnapshot): Promise<void> {
  if (!['no-master', 'no-quorum'].includes(groupStatus(group))) return;
  const replicas = await readReplicas(options).catch(() => null);
  if (replicas !== null) requireReplicas(replicas, Math.max(...group.order.map(ordinalOf)) + 1, options.settings);
}

function requireReplicas(replicas: number, needed: number, { stateful_set, namespace }: PodContext['settings']): void {
  const command = `kubectl scale statefulset ${stateful_set} --namespace ${namespace} --replicas ${needed}`;
  if (replicas < needed)
    throw new Error(`it has fewer than the ${needed} replicas that the group needs. Run: ${command}`);
}

export function removesFounder(change: Change): boolean {
  return change.kind === 'remove' && [change.monitor, change.server].some((id) => id && ordinalOf(id) < FOUNDERS);
}

/** The number of pods that the StatefulSet asks for; null if it has been deleted, which its pods may outlive. */
export async function readReplicas({ api, settings }: Pick<PodContext, 'api' | 'settings'>): Promise<number | null> {
  const schema = z.object({ spec: z.object({ replicas: z.optional(z.number()) }) });
  const scale = await api.get({ kind: 'Scale', name: settings.stateful_set }, schema);
  return scale && (scale.spec.replicas ?? 0);
}

/** Every new server is a replica of nothing. If several of them have data, the table asks the operator to choose. */
async function found({ probe, request, snapshot }: MembersOptions, group: GroupSnapshot): Promise<void> {
  if (ordinalOf(group.self) !== 0 || group.monitors.some(({ isLive, muted }) => !isLive || muted !== null)) return;
  const reports = await probe();
  const answers = group.order.map((server) => {
    const report = reports.get(server);
    return report?.kind === 'answered' ? report.hasData : null;
  });
  const [first = group.order[0], ...others] = group.order.filter((_, index) => answers[index] === true);
  if (answers.includes(null) || first === undefined || others.length > 0 || snapshot().phase !== 'unsettled') return;
  requireDone(await request(promotionOf(first, group)));
}

async function add({ api, request, snapshot, settings }: MembersOptions, name: string): Promise<void> {
  if ((await api.get({ kind: 'Pod', name }, podSchema))?.status.podIP === undefined)
    throw new Error(`${name} has not started. See: kubectl describe pod ${name} --namespace ${settings.namespace}`);
  const { self, master } = snapshot();
  const like = (member: string): string => joinAddress(name, splitAddress(member).port);
  const server = master && serverId(like(master));
  requireDone(await request({ kind: 'add', monitor: monitorId(like(self)), server, before: null }));
}

async function remove(options: MembersOptions, monitor: MonitorId, replicas: number): Promise<void> {
  const { request, snapshot, supervisor } = options;
  const { order, servers } = snapshot();
  const server = order.find((each) => hostOf(each) === hostOf(monitor));
  if (server === undefined) return requireDone(await supervisor.cluster.changeHosts({ kind: 'remove', monitor }));
  if (servers.filter((each) => ordinalOf(each.server) < replicas && isServing(each)).length < 2)
    throw new Error(`${hostOf(monitor)} stays a member until two of the remaining pods have the data`);
  requireDone(await request({ kind: 'remove', monitor, server }));
}
