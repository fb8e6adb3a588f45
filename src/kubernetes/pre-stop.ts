// Prepares the group for the end of this pod's server. The server's preStop hook creates a file, and waits until the
// monitor removes it, or until its own timeout. So the hook needs only a shell, and no credentials.

import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import type { GroupSnapshot, ServerId } from '../../sentinel/index.js';
import { isDrained, isServing } from '../api/group-status.js';
import { ledBlocker } from '../api/host.js';
import { findLocalServer } from '../api/probe.js';
import { ordinalOf, promotionOf, requireDone, type PodContext } from './context.js';
import { FOUNDERS, readReplicas } from './members.js';

const CLAIM = { owner: 'kubernetes', reason: 'the pod is stopping', isForced: false };
const PERIOD_MS = { stopping: 100, idle: 500 };
/** Pods that are deleted together hear of each other first, and kube-proxy has dealt with the deletion. */
const NOTICE_MS = 1200;
/** A server without a role keeps serving reads for this long, while the Services drop it. */
const LINGER_MS = 2000;

interface Stop {
  /** The server's process. If another one follows, only the container was restarted. */
  readonly instance: string | null;
  readonly sinceMs: number;
  /** The pods from this ordinal on do not return. */
  readonly replicas: number;
  neededAtMs: number;
}

export class PreStop {
  readonly #context: PodContext;
  #stop: Stop | null = null;
  /** The drain mark is on the volume, so the previous pod may have left it. */
  #mayBeDrained = true;

  constructor(context: PodContext) {
    this.#context = context;
  }

  isStopping(): boolean {
    return this.#stop !== null;
  }

  /** A step of a `ControlLoop`. */
  async step(): Promise<number> {
    const { settings, snapshot, supervisor, timers } = this.#context;
    if (!existsSync(settings.stop_file)) return this.#resume().then(() => PERIOD_MS.idle);
    const stop = (this.#stop ??= await this.#begin());
    const [group, nowMs] = [snapshot(), timers.nowMs()];
    // A master that is out of memory does not count as healthy, and waiting would only delay the rollout that cures it.
    const isSpare = group.writeStop === null ? supervisor.host.check().is_safe : ledBlocker(group, 1) === null;
    if (isNeeded(group, stop.replicas, isSpare)) stop.neededAtMs = nowMs;
    if (nowMs - stop.neededAtMs >= LINGER_MS) await rm(settings.stop_file, { force: true });
    else if (nowMs - stop.sinceMs >= NOTICE_MS) await this.#switchOver(group, stop.replicas);
    return PERIOD_MS.stopping;
  }

  async #begin(): Promise<Stop> {
    const { supervisor, timers, log } = this.#context;
    const [instance, sinceMs] = [this.#instance(), timers.nowMs()];
    log.info({}, 'the pod is stopping');
    this.#mayBeDrained = true;
    // Neither an operator's own drain nor a full disk may prevent the switchover.
    await supervisor.host.mark(true, CLAIM).catch(() => undefined);
    const replicas = (await readReplicas(this.#context).catch(() => null)) ?? Number.POSITIVE_INFINITY;
    return { instance, sinceMs, replicas, neededAtMs: sinceMs };
  }

  async #resume(): Promise<void> {
    const { host } = this.#context.supervisor;
    if (this.#stop !== null && [this.#stop.instance, null].includes(this.#instance())) return;
    this.#stop = null;
    if (this.#mayBeDrained && host.check().drain?.owner === CLAIM.owner) await host.mark(false, CLAIM);
    this.#mayBeDrained = false;
  }

  async #switchOver(group: GroupSnapshot, replicas: number): Promise<void> {
    if (group.phase !== 'stable' || findLocalServer(group)?.server.role !== 'master') return;
    const refusals = [];
    for (const server of successorsOf(group, replicas)) {
      const answer = await this.#context.request(promotionOf(server, group));
      if (answer.isDone || this.#context.snapshot().master !== group.master) return;
      refusals.push(answer);
    }
    refusals.forEach(requireDone);
  }

  #instance(): string | null {
    return findLocalServer(this.#context.snapshot())?.server.instance ?? null;
  }
}

/**
 * Best first. A StatefulSet is updated from the highest ordinal down, so the pods above this one are updated already.
 * If there is none, pod 0 is the last to be restarted.
 */
export function successorsOf(group: GroupSnapshot, replicas: number): readonly ServerId[] {
  const isBelow = (server: ServerId): number => Number(ordinalOf(server) < ordinalOf(group.self));
  return group.servers
    .filter((each) => each.role === 'replica' && isServing(each) && !isDrained(group, each.localMonitor ?? ''))
    .flatMap(({ server }) => (ordinalOf(server) < replicas ? server : []))
    .toSorted((a, b) => isBelow(a) - isBelow(b) || ordinalOf(a) - ordinalOf(b));
}

/**
 * `isSpare`: the others keep their majority without this pod. A rollout does not check that.
 * If all pods stop, the master is the last: it then has every write, and no failover is left unfinished.
 */
function isNeeded(group: GroupSnapshot, replicas: number, isSpare: boolean): boolean {
  const local = findLocalServer(group)?.server;
  if (local === undefined || group.phase === 'unsettled' || !group.hasQuorum) return false;
  const isAllStopping = group.monitors.every(({ monitor, isLive }) => !isLive || isDrained(group, monitor));
  const awaitsRemoval = replicas >= FOUNDERS && ordinalOf(group.self) >= replicas;
  return local.role === 'master' || group.phase !== 'stable' || awaitsRemoval || (!isSpare && !isAllStopping);
}
