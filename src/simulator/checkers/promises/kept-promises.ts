import { hostOf, type Heartbeat, type MonitorId, type GroupState } from '../../../../sentinel/index.js';
import type { Host } from '../../model/host.js';
import type { Observer, Site } from '../../model/site.js';
import { Violation } from '../../model/violation.js';
import { electoratesOf, isSameVoters } from '../../model/voters.js';

interface Promised {
  readonly localMonitor: MonitorId;
  readonly untilMs: number;
  /** The incarnation of the voter that made the promise. */
  readonly life: number;
  /** The voters at that time. */
  readonly electorates: readonly (readonly MonitorId[])[];
}

/** Heartbeats carry whole milliseconds. */
const ROUNDING_MS = 1;

/**
 * A voter keeps a lease promise until it expires or the local monitor releases it. Until then it never reports an
 * earlier expiry, and accepts at most one membership change.
 */
export function watchPromises(site: Site): Observer {
  const promises = new Map<MonitorId, readonly Promised[]>();
  const askedMs = new Map<MonitorId, number>();
  /** The group states that reached a voter while no promise ruled them out. */
  const allowed = new Set<string>();
  const running = (voter: MonitorId): readonly Promised[] =>
    (promises.get(voter) ?? []).filter(({ untilMs }) => site.agenda.now + ROUNDING_MS < untilMs);
  const note = ({ monitor, clock, life, state }: Host, localMonitor: MonitorId): void => {
    const untilMs = site.agenda.now + (askedMs.get(monitor) ?? 0) / clock.rate;
    const electorates = electoratesOf(site, state?.record ?? null);
    // A local monitor drops the promises that it holds when another server becomes master.
    const earlier = running(monitor).filter((each) => each.localMonitor === localMonitor);
    promises.set(monitor, [...earlier, { localMonitor, untilMs, life, electorates }]);
  };
  return {
    onForgotten: ({ monitor }) => void promises.delete(monitor),
    onDelivered: ({ monitor }, from, message) => {
      if (message.kind === 'heartbeat' && message.lease !== null) askedMs.set(monitor, message.lease.lengthMs);
      if (message.kind === 'release' && promises.get(monitor)?.[0]?.localMonitor === from) promises.delete(monitor);
      if (message.kind === 'write' && running(monitor).every((each) => allows(each, message.groupState)))
        allowed.add(`${monitor} ${message.epoch}/${message.groupState.version}`);
    },
    onEffect: (host, effect) => {
      if (effect.kind !== 'send') return;
      const { message, to } = effect;
      if (message.kind === 'leased') note(host, to);
      const localMonitor = promises.get(host.monitor)?.[0]?.localMonitor;
      if (localMonitor !== undefined && hasMoved(host, localMonitor)) promises.delete(host.monitor);
      if (message.kind === 'heartbeat') checkToldEnd(site, host, message, promises.get(host.monitor) ?? []);
      if (message.kind !== 'written' || !message.isStored) return;
      if (allowed.has(`${host.monitor} ${message.epoch}/${message.version}`)) return;
      throw new Violation('kept-promise', `${host.monitor} agrees to a second change of voters during one lease`);
    },
  };
}

/**
 * Whether the voter knows of a new master. `one-writer` checks that the old local monitor has stopped relying on it.
 */
function hasMoved({ state }: Host, localMonitor: MonitorId): boolean {
  const master = state?.record.groupState?.master;
  return master !== undefined && hostOf(master) !== hostOf(localMonitor);
}

function allows({ electorates }: Promised, { voters, next }: GroupState): boolean {
  return next === null || electorates.some((each) => isSameVoters(each, voters));
}

/** A restarted voter does not remember its promises. It waits them out instead, which `writes-under-lease` checks. */
function checkToldEnd(site: Site, host: Host, { promise }: Heartbeat, promises: readonly Promised[]): void {
  const toldMs = site.agenda.now + (promise?.leftMs ?? 0) / host.clock.rate;
  const broken = promises.find(({ life, untilMs }) => life === host.life && toldMs + ROUNDING_MS < untilMs);
  if (broken === undefined) return;
  const text = `${host.monitor} ends its promise to ${broken.localMonitor} ${Math.round(broken.untilMs - toldMs)} ms early`;
  throw new Violation('kept-promise', text);
}
