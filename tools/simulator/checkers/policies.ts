// Checks that leaders respect the operator's policies: `pause`, `confirm-delay` and `manual-rejoin`.

import type { ServerId, GroupState } from '../../../sentinel/index.js';
import { isAwake } from '../model/host.js';
import type { ModelServer } from '../model/model-server.js';
import type { Observer, Cluster } from '../model/cluster.js';
import { downAfterMsOf } from '../model/timeouts.js';
import { Violation } from '../model/violation.js';
import { isSeenByMajority, masterIn } from '../model/voters.js';
import { isRequested, watchDecisions, type Decision } from './decisions.js';

/** No leader may change the master automatically, or drop a pause, before that pause expires. */
export function watchPauses(cluster: Cluster): Observer {
  const beganMs = new Map<string, number>();
  return watchDecisions(cluster, ({ host, groupState, before }) => {
    const { now } = cluster.scheduler;
    if (groupState.pause !== null && !beganMs.has(groupState.pause.reason)) beganMs.set(groupState.pause.reason, now);
    if (before?.phase !== 'stable' || before.pause === null || isRequested(host)) return;
    const leftMs = (beganMs.get(before.pause.reason) ?? 0) + shortestMs(cluster, before.pause.forMs) - now;
    if (leftMs <= 0 || (groupState.phase === 'stable' && groupState.pause !== null)) return;
    throw new Violation(
      'pause',
      `${host.monitor} writes a group state in phase "${groupState.phase}" ${Math.round(leftMs)} ms before a pause ends`,
    );
  });
}

/** The real length of `ms` on the fastest clock, less the rounding of heartbeats to whole milliseconds. */
function shortestMs(cluster: Cluster, ms: number): number {
  return ms / Math.max(...[...cluster.hosts.values()].map(({ clock }) => clock.rate)) - 1;
}

/** After this long without a fault, on top of `downAfterMs`, no monitor considers a master down. */
const SETTLED_MS = 2000;

/** A master is in a crash loop after this many losses, unless it served for `stableMs` between two of them. */
const CRASH_LOOP = { losses: 3, stableMs: 30_000 };

/** Tracks when clients lost each master, since its last stable period. */
function createLosses(cluster: Cluster): {
  readonly update: () => void;
  readonly of: (id: ServerId) => readonly number[];
} {
  const losses = new Map<ServerId, readonly number[]>();
  const servesSinceMs = new Map<ServerId, number>();
  const update = (): void => {
    const { now } = cluster.scheduler;
    for (const server of cluster.servers.values()) {
      const sinceMs = servesSinceMs.get(server.id);
      if (server.isUp && server.role === 'replica') losses.delete(server.id);
      if (server.isWritable && isSeenByMajority(cluster, server)) servesSinceMs.set(server.id, sinceMs ?? now);
      else if (sinceMs !== undefined) {
        const earlier = now - sinceMs < CRASH_LOOP.stableMs ? (losses.get(server.id) ?? []) : [];
        losses.set(server.id, [...earlier, now]);
        servesSinceMs.delete(server.id);
      }
    }
  };
  return { update, of: (id) => losses.get(id) ?? [] };
}

/**
 * A master that all monitors saw healthy may be replaced only after `confirm_delay`. In a crash loop the delay counts
 * from the first loss.
 */
export function watchConfirmDelay(cluster: Cluster): Observer {
  const unhealthyAtMs = new Map<ServerId, number>();
  const lastHealthy = new Map<ServerId, { readonly atMs: number; readonly instance: string }>();
  const losses = createLosses(cluster);
  const isHealthy = (server: ModelServer): boolean =>
    server.isWritable &&
    [...cluster.hosts.values()].every((host) => isAwake(host) && cluster.network.reaches(host.n, server.n));
  const check = (decision: Decision): void => {
    const { host, groupState } = decision;
    const healthy = lastHealthy.get(masterIn(groupState));
    if (!isLoss(decision) || isRequested(host) || healthy === undefined) return;
    const lastedMs = cluster.scheduler.now - healthy.atMs;
    const delayMs = shortestMs(cluster, cluster.configOf(host.monitor).confirmDelayMs ?? 0);
    if (lastedMs >= delayMs) return;
    if (cluster.servers.get(masterIn(groupState))?.instance !== healthy.instance)
      return cluster.excuse('confirm-delay/restarted');
    const lostAtMs = losses.of(masterIn(groupState));
    if (lostAtMs.length >= CRASH_LOOP.losses && cluster.scheduler.now - Math.min(...lostAtMs) >= delayMs)
      return cluster.excuse('confirm-delay/crash-loop');
    throw new Violation(
      'confirm-delay',
      `${host.monitor} replaces ${groupState.master}, which was healthy ${Math.round(lastedMs)} ms ago`,
    );
  };
  return {
    ...watchDecisions(cluster, check),
    afterEvent: () => {
      const { now } = cluster.scheduler;
      losses.update();
      for (const server of cluster.servers.values()) {
        if (!isHealthy(server)) unhealthyAtMs.set(server.id, now);
        else if (now - (unhealthyAtMs.get(server.id) ?? 0) > downAfterMsOf(cluster) + SETTLED_MS)
          lastHealthy.set(server.id, { atMs: now, instance: server.instance });
      }
    },
  };
}

function isLoss({ groupState, before }: Decision): boolean {
  return before?.phase === 'stable' && groupState.phase === 'promoting';
}

/** Once the preferred master has been replaced, it is neither demoted nor promoted until an operator intervenes. */
export function watchRejoin(cluster: Cluster): Observer {
  const failed = new Map<string, ServerId>();
  const failedIn = (groupState: GroupState | null): ServerId | undefined =>
    failed.get(`${groupState?.epoch}/${groupState?.version}`);
  const decisions = watchDecisions(cluster, (decision) => {
    const { host, groupState, before } = decision;
    const earlier = isRequested(host) ? undefined : failedIn(before);
    const server = isLoss(decision) && groupState.master === groupState.order[0] ? groupState.master : earlier;
    if (server === undefined || (groupState.phase === 'stable' && groupState.master === server)) return;
    if (groupState.target === server && groupState.master !== server)
      throw new Violation('manual-rejoin', `${host.monitor} chose the failed ${server}`);
    failed.set(`${groupState.epoch}/${groupState.version}`, server);
  });
  return {
    ...decisions,
    onEffect: (host, effect) => {
      decisions.onEffect?.(host, effect);
      const action = effect.kind === 'send' && effect.message.kind === 'actionRequest' ? effect.message.action : effect;
      if (action.kind !== 'follow' || action.server !== failedIn(host.state?.record.groupState ?? null)) return;
      throw new Violation('manual-rejoin', `${host.monitor} tells the failed ${action.server} to follow`);
    },
  };
}
