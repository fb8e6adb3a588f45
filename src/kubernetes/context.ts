// What the control loops of a pod share.

import { hostOf, type Change, type GroupSnapshot, type MonitorId, type ServerId } from '../../sentinel/index.js';
import { acceptsWrites, findLocalServer } from '../api/probe.js';
import type { Supervisor } from '../api/supervisor.js';
import type { KubernetesSettings } from '../config/file/schema.js';
import type { Log } from '../platform/log.js';
import type { Timers } from '../platform/timers.js';
import type { Answer } from '../texts/refusals.js';
import type { KubernetesApi } from './api.js';

export interface PodContext {
  readonly settings: KubernetesSettings;
  readonly api: KubernetesApi;
  readonly supervisor: Pick<Supervisor, 'cluster' | 'host'>;
  /** Of the pod's only group. Throws if that is not running. */
  readonly snapshot: () => GroupSnapshot;
  readonly request: (change: Change) => Promise<Answer>;
  readonly timers: Timers;
  readonly log: Pick<Log, 'info'>;
}

/** True in at most one pod at a time. Unlike `acceptsWrites`, also while the master lacks replicas or memory. */
export function holdsLease(snapshot: GroupSnapshot): boolean {
  const local = findLocalServer({ ...snapshot, writeStop: null });
  return local !== null && snapshot.lease.isOn && acceptsWrites(local);
}

/** The number at the end of the pod's name. */
export function ordinalOf(member: MonitorId | ServerId): number {
  return Number(hostOf(member).split('-').at(-1));
}

/** The order that makes this server the master. */
export function promotionOf(server: ServerId, { order }: GroupSnapshot): Change {
  return { kind: 'order', order: [server, ...order.filter((each) => each !== server)] };
}

export function requireDone({ isDone, text }: Answer): void {
  if (!isDone) throw new Error(text);
}
