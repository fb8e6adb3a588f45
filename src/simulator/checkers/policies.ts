import type { ServerId, GroupState } from '../../../sentinel/index.js';
import { isAwake } from '../model/host.js';
import type { ModelServer } from '../model/model-server.js';
import type { Observer, Site } from '../model/site.js';
import { Violation } from '../model/violation.js';
import { isSeenByMajority } from '../model/voters.js';
import { isWanted, watchDecisions, type Decision } from './decisions.js';

/** Checks that no leader moves the master by itself, or drops a pause, before the time of that pause is over. */
export function watchPauses(site: Site): Observer {
  const beganMs = new Map<string, number>();
  return watchDecisions(site, ({ host, groupState, before }) => {
    const { now } = site.agenda;
    if (groupState.pause !== null && !beganMs.has(groupState.pause.reason)) beganMs.set(groupState.pause.reason, now);
    if (before?.phase !== 'stable' || before.pause === null || isWanted(host)) return;
    const leftMs = (beganMs.get(before.pause.reason) ?? 0) + shortestMs(site, before.pause.forMs) - now;
    if (leftMs <= 0 || (groupState.phase === 'stable' && groupState.pause !== null)) return;
    throw new Violation(
      'pause',
      `${host.monitor} writes a group state "${groupState.phase}" ${Math.round(leftMs)} ms before a pause ends`,
    );
  });
}

/** How long a time lasts on the fastest clock. Heartbeats have whole milliseconds. */
function shortestMs(site: Site, ms: number): number {
  return ms / Math.max(...[...site.hosts.values()].map(({ clock }) => clock.rate)) - 1;
}

/** After this time without any trouble no monitor finds a master down, in virtual ms. `downAfterMs` is added. */
const SETTLED_MS = 2000;

/** So many losses of a master are a crash loop, unless it has served for `stableMs` between two of them. */
const CRASH_LOOP = { losses: 3, stableMs: 30_000 };

/** When clients have lost each server as their master, since it last served for a long time. */
function createLosses(site: Site): { readonly update: () => void; readonly of: (id: ServerId) => readonly number[] } {
  const losses = new Map<ServerId, readonly number[]>();
  const servesSinceMs = new Map<ServerId, number>();
  const update = (): void => {
    const { now } = site.agenda;
    for (const server of site.servers.values()) {
      const sinceMs = servesSinceMs.get(server.id);
      if (server.isUp && server.role === 'replica') losses.delete(server.id);
      if (server.isWritable && isSeenByMajority(site, server)) servesSinceMs.set(server.id, sinceMs ?? now);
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
 * Checks that a master which was well for all monitors is not replaced before `confirm_delay` has passed since. In a
 * crash loop the time counts from the first loss.
 */
export function watchConfirmDelay(site: Site): Observer {
  const downAfterMs = Math.max(...[...site.hosts.keys()].map((monitor) => site.configOf(monitor).downAfterMs));
  const troubledMs = new Map<ServerId, number>();
  const lastWell = new Map<ServerId, { readonly atMs: number; readonly instance: string }>();
  const losses = createLosses(site);
  const isWell = (server: ModelServer): boolean =>
    server.isWritable &&
    [...site.hosts.values()].every((host) => isAwake(host) && site.network.reaches(host.n, server.n));
  const judge = (decision: Decision): void => {
    const { host, groupState } = decision;
    const well = lastWell.get(groupState.master);
    if (!isLoss(decision) || isWanted(host) || well === undefined) return;
    const lastedMs = site.agenda.now - well.atMs;
    const delayMs = shortestMs(site, site.configOf(host.monitor).confirmDelayMs ?? 0);
    if (lastedMs >= delayMs) return;
    if (site.servers.get(groupState.master)?.instance !== well.instance) return site.excuse('confirm-delay/restarted');
    const lostAtMs = losses.of(groupState.master);
    if (lostAtMs.length >= CRASH_LOOP.losses && site.agenda.now - Math.min(...lostAtMs) >= delayMs)
      return site.excuse('confirm-delay/crash-loop');
    throw new Violation(
      'confirm-delay',
      `${host.monitor} replaces ${groupState.master}, which was well ${Math.round(lastedMs)} ms ago`,
    );
  };
  return {
    ...watchDecisions(site, judge),
    onMoment: () => {
      const { now } = site.agenda;
      losses.update();
      for (const server of site.servers.values()) {
        if (!isWell(server)) troubledMs.set(server.id, now);
        else if (now - (troubledMs.get(server.id) ?? 0) > downAfterMs + SETTLED_MS)
          lastWell.set(server.id, { atMs: now, instance: server.instance });
      }
    },
  };
}

function isLoss({ groupState, before }: Decision): boolean {
  return before?.phase === 'stable' && groupState.phase === 'promoting';
}

/** Checks that the preferred master, once it was replaced, is neither told to follow nor promoted until an operator acts. */
export function watchRejoin(site: Site): Observer {
  const failed = new Map<string, ServerId>();
  const failedIn = (groupState: GroupState | null): ServerId | undefined =>
    failed.get(`${groupState?.epoch}/${groupState?.version}`);
  const decisions = watchDecisions(site, (decision) => {
    const { host, groupState, before } = decision;
    const earlier = isWanted(host) ? undefined : failedIn(before);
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
