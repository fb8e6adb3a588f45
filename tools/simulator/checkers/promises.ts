// Checks that voters keep their promises of leases (`lease-promise`) and of epochs (`stale-epoch`).

import { hostOf, type Heartbeat, type MonitorId, type GroupState, type Message } from '../../../sentinel/index.js';
import type { Host } from '../model/host.js';
import type { Observer, Cluster } from '../model/cluster.js';
import { Violation } from '../model/violation.js';
import { electoratesOf, isSameVoters } from '../model/voters.js';
import { LeaseRequests } from './lease-requests.js';

interface Promised {
  readonly localMonitor: MonitorId;
  readonly untilMs: number;
  /** The incarnation of the voter that made the promise. */
  readonly incarnation: number;
  /** The voters at that time. */
  readonly electorates: readonly (readonly MonitorId[])[];
}

type Grant = Pick<Promised, 'localMonitor' | 'electorates'> & { readonly lengthMs: number };

/** Heartbeats carry whole milliseconds. */
const ROUNDING_MS = 1;

/**
 * A voter keeps a lease promise until it expires or the local monitor releases it. Until then it never reports an
 * earlier expiry, and accepts at most one membership change.
 */
export function watchPromises(cluster: Cluster): Observer {
  const promises = new Map<MonitorId, readonly Promised[]>();
  const requests = new LeaseRequests();
  /** The group states that reached a voter while no promise ruled them out. */
  const allowed = new Set<string>();
  const active = (voter: MonitorId): readonly Promised[] =>
    (promises.get(voter) ?? []).filter(({ untilMs }) => cluster.scheduler.now + ROUNDING_MS < untilMs);
  /** The grant of each voter that the link renews. */
  const renewed = new Map<MonitorId, Grant>();
  const note = ({ monitor, clock, incarnation }: Host, { localMonitor, lengthMs, electorates }: Grant): void => {
    const untilMs = cluster.scheduler.now + lengthMs / clock.rate;
    // A local monitor drops the promises that it holds when another server becomes master.
    const earlier = active(monitor).filter((each) => each.localMonitor === localMonitor);
    promises.set(monitor, [...earlier, { localMonitor, untilMs, incarnation, electorates }]);
  };
  return {
    onStart: ({ monitor }) => void renewed.delete(monitor),
    onStateLost: ({ monitor }) => void promises.delete(monitor),
    onDelivered: ({ monitor }, from, message) => {
      requests.note(monitor, from, message, cluster.scheduler.now);
      if (message.kind === 'release' && promises.get(monitor)?.[0]?.localMonitor === from) promises.delete(monitor);
      if (message.kind === 'write' && active(monitor).every((each) => allows(each, message.groupState)))
        allowed.add(`${monitor} ${message.groupState.epoch}/${message.groupState.version}`);
    },
    onEffect: (host, effect) => {
      if (effect.kind !== 'send') return;
      const { message, to } = effect;
      const grant = renewed.get(host.monitor);
      if (message.kind === 'linkAck' && grant?.localMonitor === to) note(host, grant);
      if (message.kind === 'withdrawal' && grant?.localMonitor === to) renewed.delete(host.monitor);
      if (message.kind === 'leased') {
        const electorates = electoratesOf(cluster, host.state?.record ?? null);
        const granted = {
          localMonitor: to,
          lengthMs: requests.find(host.monitor, to, message.seq)?.lengthMs ?? 0,
          electorates,
        };
        note(host, granted);
        if (message.withdrawals !== undefined) renewed.set(host.monitor, granted);
      }
      const localMonitor = promises.get(host.monitor)?.[0]?.localMonitor;
      if (localMonitor !== undefined && knowsNewMaster(host, localMonitor)) promises.delete(host.monitor);
      if (message.kind === 'heartbeat') checkReportedExpiry(cluster, host, message, promises.get(host.monitor) ?? []);
      if (message.kind !== 'written' || !message.isStored) return;
      if (allowed.has(`${host.monitor} ${message.epoch}/${message.version}`)) return;
      throw new Violation('lease-promise', `${host.monitor} accepts a second membership change during one lease`);
    },
  };
}

/**
 * A voter grants no vote, confirms no group state and promises or renews no lease in an epoch below its promised one. A response
 * may wait for the disk, so what counts is the promised epoch when the request arrived.
 */
export function watchStaleEpochs(cluster: Cluster): Observer {
  const timely = new Set<string>();
  const requests = new LeaseRequests();
  /** The grant of each voter that its acknowledgements renew. */
  const renewed = new Map<MonitorId, { readonly to: MonitorId; readonly epoch: number }>();
  const epochOf = (voter: MonitorId, to: MonitorId, message: Message): number | null => {
    const grant = renewed.get(voter);
    if (message.kind === 'withdrawal' && grant?.to === to) renewed.delete(voter);
    if (message.kind !== 'leased') return message.kind === 'linkAck' && grant?.to === to ? grant.epoch : null;
    const epoch = requests.find(voter, to, message.seq)?.epoch ?? 0;
    if (message.withdrawals !== undefined) renewed.set(voter, { to, epoch });
    return epoch;
  };
  return {
    onStart: ({ monitor }) => void renewed.delete(monitor),
    onDelivered: ({ monitor, disk }, from, message) => {
      requests.note(monitor, from, message, cluster.scheduler.now);
      if (message.kind !== 'voteRequest' && message.kind !== 'write') return;
      const { epoch } = message.kind === 'write' ? message.groupState : message;
      if (epoch >= (disk?.promised ?? 0)) timely.add(`${monitor} ${requestName(message)}`);
    },
    onEffect: ({ monitor, disk }, effect) => {
      if (effect.kind !== 'send') return;
      const { message, to } = effect;
      const leaseEpoch = epochOf(monitor, to, message);
      if (disk === null) return;
      const isStale =
        leaseEpoch === null
          ? isGrant(message) && !timely.has(`${monitor} ${requestName(message)}`)
          : leaseEpoch < disk.promised;
      if (!isStale) return;
      const text = `${monitor} has promised epoch ${disk.promised}, but sends ${to} "${message.kind}" for an earlier one`;
      throw new Violation('stale-epoch', text);
    },
  };
}

type Reply = Extract<Message, { kind: 'vote' | 'written' }>;

/**
 * Whether the voter knows of a new master. `one-writer` checks that the old local monitor has stopped relying on it.
 */
function knowsNewMaster({ state }: Host, localMonitor: MonitorId): boolean {
  const master = state?.record.groupState?.master;
  return master !== undefined && hostOf(master) !== hostOf(localMonitor);
}

function allows({ electorates }: Promised, { voters, next }: GroupState): boolean {
  return next === null || electorates.some((each) => isSameVoters(each, voters));
}

/** A restarted voter does not remember its promises. It waits them out instead, which `writes-under-lease` checks. */
function checkReportedExpiry(
  cluster: Cluster,
  host: Host,
  { promise }: Heartbeat,
  promises: readonly Promised[],
): void {
  const reportedMs = cluster.scheduler.now + (promise?.leftMs ?? 0) / host.clock.rate;
  const broken = promises.find(
    ({ incarnation, untilMs }) => incarnation === host.incarnation && reportedMs + ROUNDING_MS < untilMs,
  );
  if (broken === undefined) return;
  const text = `${host.monitor} ends its promise to ${broken.localMonitor} ${Math.round(broken.untilMs - reportedMs)} ms early`;
  throw new Violation('lease-promise', text);
}

function isGrant(message: Message): message is Reply {
  return (message.kind === 'vote' && message.isGranted) || (message.kind === 'written' && message.isStored);
}

/** A key that a request and its response share. */
function requestName(message: Reply | Extract<Message, { kind: 'voteRequest' | 'write' }>): string {
  if (message.kind === 'write') return `group state ${message.groupState.epoch}/${message.groupState.version}`;
  return message.kind === 'written' ? `group state ${message.epoch}/${message.version}` : `vote ${message.epoch}`;
}
