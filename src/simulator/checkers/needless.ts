import type { ServerId } from '../../../sentinel/index.js';
import { holds, type Mark } from '../model/lineage.js';

import type { ModelServer } from '../model/model-server.js';
import type { Observer, Site } from '../model/site.js';
import { Violation } from '../model/violation.js';
import { isSeenByMajority } from '../model/voters.js';
import { isWanted, watchDecisions, type Decision } from './decisions.js';

const SAMPLE_MS = 20;

/** A master may still be replaced this long after its last problem, on top of `downAfterMs`. */
const SETTLED_MS = 2000;

export function watchNeedless(site: Site): Observer {
  const wellSinceMs = new Map<string, number>();
  const plans = new Set<number>();
  const latest = new Map<string, Mark>();
  const movedMs = new Map<ServerId, number>();
  const isWell = (server: ModelServer): boolean => {
    const mark = latest.get(server.id);
    const isWhole = mark === undefined || holds(server.lineages, server.position.offset, mark);
    return isWhole && server.isWritable && isSeenByMajority(site, server);
  };
  const judge = ({ host, groupState, before }: Decision): void => {
    const { now } = site.agenda;
    const patienceMs = site.configOf(host.monitor).downAfterMs + SETTLED_MS;
    // A switchover that can be neither completed nor rolled back ends as a failover, possibly under the next leader.
    if (before?.phase === 'switchover' || groupState.phase === 'switchover') movedMs.set(groupState.master, now);
    const isAfterMove = now - (movedMs.get(groupState.master) ?? Number.NEGATIVE_INFINITY) < patienceMs;
    // A leader completes its predecessor's failover, because the successor may already have been promoted.
    if (groupState.phase !== 'promoting' || before?.phase === 'promoting' || plans.has(groupState.epoch)) return;
    if (!isAfterMove) plans.add(groupState.epoch);
    const master = site.servers.get(groupState.master);
    if (master === undefined || !isWell(master) || isWanted(host)) return;
    const sinceMs = wellSinceMs.get(master.instance) ?? now;
    const lastedMs = now - sinceMs;
    // A restarted master that cannot prove it has its data looks empty until the monitors accept it (ADR 0010).
    const doubtMs = hasProof(master) ? 0 : site.configOf(host.monitor).rebootAfterMs;
    if (lastedMs < patienceMs) return;
    if (isAfterMove) return site.excuse('needless-failover/after-switchover');
    if (lastedMs < patienceMs + doubtMs) return site.excuse('needless-failover/looks-empty');
    throw new Violation('needless-failover', `${host.monitor} replaces ${master.id}, well for ${lastedMs} ms`);
  };
  let nextMs = 0;
  return {
    ...watchDecisions(site, judge),
    onWrite: ({ id, position }) => void latest.set(id, position),
    onMoment: () => {
      const { now } = site.agenda;
      if (now < nextMs) return;
      nextMs = now + SAMPLE_MS;
      for (const server of site.servers.values()) {
        const key = server.instance;
        if (!isWell(server)) wellSinceMs.delete(key);
        else if (!wellSinceMs.has(key)) wellSinceMs.set(key, now);
      }
    },
  };
}

/** Whether the server reports the ancestor of its lineage, or has none. */
function hasProof({ position, lineages }: ModelServer): boolean {
  return position.ancestors.length > 0 || !lineages.some(({ fromOffset }) => fromOffset > 0);
}
