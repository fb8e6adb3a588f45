// Checks the choice of a new master (`best-successor`, `high-water-mark` and `drain`). It must have or fetch every write
// of any replica that the leader could reach, and be within `max_lag` of the high-water mark that the leader knew.

import {
  isLinkMessage,
  type MonitorId,
  type Position,
  type ServerId,
  type GroupState,
} from '../../../sentinel/index.js';
import type { Excuse } from '../model/excuses.js';
import { isAwake, type Host } from '../model/host.js';
import { commonOffset, missingBytes, type Segments } from '../model/lineage.js';
import type { ModelServer } from '../model/model-server.js';
import type { Observer, Cluster } from '../model/cluster.js';
import { Violation } from '../model/violation.js';
import { electoratesOf, isMajorityOf, isSeenByMajority, localMonitorOf, masterIn } from '../model/voters.js';
import { watchDecisions } from './decisions.js';

/** A leader must know the position of a replica that has been reachable and unchanged for this long. */
const STABLE_MS = 1500;

/** After this many failed attempts to unfence a server, an equally good one is preferred. */
const MAX_UNFENCE_ATTEMPTS = 3;

const SAMPLE_MS = 50;

export function watchSuccessors(cluster: Cluster): Observer {
  const tenures = new Map<ServerId, Tenure>();
  const highWaterMarks = new Map<string, Votes>();
  const stability = trackStability(cluster);
  const heardAtMs = new Map<Host, Map<MonitorId, number>>([...cluster.hosts.values()].map((host) => [host, new Map()]));
  const unfenceAttempts = new Map<ServerId, number>();
  const decisions = watchDecisions(cluster, ({ host, groupState, before }) => {
    // A successor recorded by an earlier leader is not a new choice, nor is the fallback after a failed promotion.
    if (groupState.phase !== 'promoting' || before?.phase === 'promoting' || before?.target === groupState.target)
      return;
    // The operator has chosen it.
    if (groupState.forced === groupState.target) return;
    stability.update();
    const heard = highWaterMarks.get(`${groupState.epoch} ${host.monitor}`)?.highWaterMarks ?? [];
    const silenceMs = (monitor: MonitorId): number => cluster.scheduler.now - (heardAtMs.get(host)?.get(monitor) ?? 0);
    const tenure = tenures.get(masterIn(groupState));
    const known = knownHighWaterMarks(cluster, host, groupState, heard);
    // If no voter has seen the master, its position at its promotion counts.
    const first = tenure?.first === undefined ? [] : [{ highWaterMark: tenure.first, excuse: null }];
    check({
      cluster,
      host,
      groupState,
      tenure,
      highWaterMarks: known.length > 0 ? known : first,
      stableSinceMs: stability.sinceMs,
      silenceMs,
      unfenceAttempts,
    });
  });
  return {
    ...decisions,
    afterEvent: () => stability.sample(),
    onEffect: (host, effect) => {
      decisions.onEffect?.(host, effect);
      const action = effect.kind === 'send' && effect.message.kind === 'actionRequest' ? effect.message.action : effect;
      const groupState = host.state?.record.groupState ?? null;
      if (action.kind === 'promote' && groupState?.phase === 'promoting' && groupState.target === action.server) {
        stability.update();
        checkSource({ cluster, host, groupState, stableSinceMs: stability.sinceMs }, action);
      }
      // An unfenced master gets the same action when its minimum number of replicas changes.
      if (effect.kind === 'unfence' && cluster.servers.get(effect.server)?.isFenced === true)
        unfenceAttempts.set(effect.server, (unfenceAttempts.get(effect.server) ?? 0) + 1);
      if (effect.kind === 'event' && effect.event.kind === 'serverUnfenced')
        unfenceAttempts.delete(effect.event.server);
    },
    ...trackTenures(tenures),
    onDelivered: (to, from, message) => {
      decisions.onDelivered?.(to, from, message);
      const isStillAbsent = isLinkMessage(message) && isAbsent(cluster, to, heardAtMs.get(to)?.get(from) ?? 0);
      heardAtMs.get(to)?.set(from, isStillAbsent ? Number.NEGATIVE_INFINITY : cluster.scheduler.now);
      if (message.kind !== 'vote' || !message.isGranted) return;
      const key = `${message.epoch} ${to.monitor}`;
      const known = highWaterMarks.get(key) ?? { voters: new Set([to.monitor]), highWaterMarks: [] };
      // Votes that arrive after the election do not affect the choice.
      if (electoratesOf(cluster, to.disk).every((voters) => isMajorityOf(voters, known.voters))) return;
      const isSameTenure = message.groupState?.master === to.disk?.groupState?.master;
      highWaterMarks.set(key, {
        voters: new Set([...known.voters, from]),
        highWaterMarks: [
          ...known.highWaterMarks,
          { voter: from, highWaterMark: isSameTenure ? message.highWaterMark : null },
        ],
      });
    },
  };
}

/** A master may be lost before its first write. Its successor must then have the writes that it was promoted with. */
function trackTenures(tenures: Map<ServerId, Tenure>): Observer {
  const note = ({ id, lineages, position }: ModelServer, first = tenures.get(id)?.first): void =>
    void tenures.set(id, { lineages, offset: position.offset, first });
  return {
    onWrite: (server) => note(server),
    onAction: (server, { kind }, by) => {
      if (kind === 'promote' && by.state?.record.groupState?.target === server.id) note(server, server.position);
    },
  };
}

/**
 * Whether the host has missed three heartbeats of a peer, at four per lease. The link then no longer repeats what the
 * peer last said, so only a message of the group ends its absence.
 */
function isAbsent(cluster: Cluster, host: Host, heardAtMs: number): boolean {
  const { lease } = cluster.configOf(host.monitor);
  return cluster.scheduler.now - heardAtMs > Math.max(STABLE_MS, 0.75 * lease.lengthMs);
}

/** The leader's own high-water mark and those of its voters. */
function knownHighWaterMarks(
  cluster: Cluster,
  host: Host,
  groupState: GroupState,
  heard: Votes['highWaterMarks'],
): readonly KnownHighWaterMark[] {
  // A slow disk may still hold the high-water mark of a former master.
  const own = {
    voter: host.monitor,
    highWaterMark:
      host.disk !== null && host.disk.groupState?.master === groupState.master ? host.disk.highWaterMark : null,
  };
  const ownHighWaterMark = isHighWaterMarkOfEmptyMaster(cluster, host, { own: own.highWaterMark, heard })
    ? null
    : own.highWaterMark;
  return [own, ...heard].flatMap(({ voter, highWaterMark }): KnownHighWaterMark[] => {
    if (highWaterMark === null) return [];
    if (isSoleObserver(cluster, voter, masterIn(groupState)))
      return [{ highWaterMark, excuse: 'high-water-mark/seen-only-by-local-monitor' }];
    const isOther = voter === host.monitor ? ownHighWaterMark === null : !isRelated(highWaterMark, ownHighWaterMark);
    return [{ highWaterMark, excuse: isOther ? 'high-water-mark/other-lineage' : null }];
  });
}

/**
 * Whether the lineages are the same, or one descends from the other. A leader that has accepted the loss of a lineage
 * ignores what others know about it.
 */
function isRelated(a: Position, b: Position | null): boolean {
  return b === null || a.lineage === b.lineage || descends(a, b) || descends(b, a);
}

/**
 * Whether the leader's high-water mark comes from its own server, which all of its voters believe has lost its data.
 * This happens when a host loses the files of both the monitor and the server.
 */
function isHighWaterMarkOfEmptyMaster(
  cluster: Cluster,
  host: Host,
  { own, heard }: { own: Position | null; heard: Votes['highWaterMarks'] },
): boolean {
  const master = [...cluster.servers.values()].find(({ id }) => id === host.disk?.groupState?.master);
  if (master === undefined || localMonitorOf(cluster, master) !== host || own?.lineage !== master.position.lineage)
    return false;
  return (
    heard.length > 0 && heard.every(({ highWaterMark }) => highWaterMark !== null && !isRelated(highWaterMark, own))
  );
}

function descends(a: Position, b: Position): boolean {
  return a.ancestors.some(({ lineage }) => lineage === b.lineage);
}

/**
 * Whether only the master's local monitor saw its last writes, because no majority reached it. Such writes may be lost.
 */
function isSoleObserver(cluster: Cluster, voter: MonitorId, master: ServerId): boolean {
  const server = cluster.servers.get(master);
  if (server === undefined || !server.isUp || server.isHung) return false;
  return localMonitorOf(cluster, server)?.monitor === voter && !isSeenByMajority(cluster, server);
}

/** A candidate's voters, and what they knew about the old master. */
interface Votes {
  readonly voters: ReadonlySet<MonitorId>;
  readonly highWaterMarks: readonly { readonly voter: MonitorId; readonly highWaterMark: Position | null }[];
}

/** A server's stream as of its promotion or its latest write. */
interface Tenure {
  readonly lineages: Segments;
  readonly offset: number;
  /** Its position at its promotion, if it was promoted. */
  readonly first: Position | undefined;
}

/** A high-water mark that the leader knew, with the excuse for ignoring it, if any. */
interface KnownHighWaterMark {
  readonly highWaterMark: Position;
  readonly excuse: Excuse | null;
}

interface Choice {
  /** How long the leader has gone without a message from that monitor. */
  readonly silenceMs: (monitor: MonitorId) => number;
  /** The attempts to unfence each server since the last successful one. */
  readonly unfenceAttempts: ReadonlyMap<ServerId, number>;
  readonly cluster: Cluster;
  readonly host: Host;
  readonly groupState: GroupState;
  readonly tenure: Tenure | undefined;
  readonly highWaterMarks: readonly KnownHighWaterMark[];
  readonly stableSinceMs: (monitor: MonitorId, server: ServerId) => number;
}

function check(choice: Choice): void {
  const { cluster, host, groupState, tenure, highWaterMarks } = choice;
  const target = [...cluster.servers.values()].find(({ id }) => id === groupState.target);
  if (target === undefined || isUnexpectedMaster(choice, target)) return;
  const allowed = cluster.configOf(host.monitor).maxLagBytes;
  for (const { highWaterMark, excuse } of highWaterMarks) {
    const lost = missingBytes(target.lineages, target.position.offset, highWaterMark);
    if (lost <= allowed) continue;
    // `lost-commit` covers synchronous replication.
    if ((groupState.acknowledgements?.guaranteed ?? 0) > 0) {
      cluster.excuse('high-water-mark/never-acknowledged');
      continue;
    }
    if (excuse === null && isHeldSomewhere(cluster, highWaterMark, allowed))
      throw new Violation(
        'high-water-mark',
        `${host.monitor} chose ${target.id}, which is missing ${lost} bytes of ${groupState.master}`,
      );
    cluster.excuse(excuse ?? 'high-water-mark/on-no-server');
  }
  if (tenure === undefined) return;
  const held = commonOffset(tenure, { lineages: target.lineages, offset: target.position.offset });
  for (const other of cluster.servers.values()) {
    const isPossible = other !== target && belongs(groupState, other.id) && isEligible(other, masterIn(groupState));

    const reach = commonOffset(tenure, { lineages: other.lineages, offset: other.position.offset });
    if (!isPossible || !cluster.network.reaches(host.n, other.n) || reach < held) continue;
    if (reach === held) {
      checkDrain(choice, target, other);
      continue;
    }
    const excuse = whyPassedOver(choice, other);
    if (excuse === null)
      throw new Violation('best-successor', `${host.monitor} chose ${target.id}, but ${other.id} has more writes`);
    cluster.excuse(excuse);
  }
}

/** Whether the server has restarted as a master, and the leader cannot know that yet. */
function isUnexpectedMaster({ cluster, host }: Choice, server: ModelServer): boolean {
  const isUnseen = host.instances.get(server.id) !== server.instance;
  return server.role === 'master' && (isUnseen || cluster.scheduler.now - server.startedAtMs < STABLE_MS);
}

/**
 * A successor must be told to fetch the writes of a replica that is ahead, whether or not that replica could be the
 * master. `lost-commit` covers synchronous replication.
 */
function checkSource(
  { cluster, host, groupState, stableSinceMs }: Pick<Choice, 'cluster' | 'host' | 'groupState' | 'stableSinceMs'>,
  { server, source }: { readonly server: ServerId; readonly source?: ServerId | undefined },
): void {
  const target = cluster.servers.get(server);
  const isExempt = groupState.forced !== undefined || (groupState.acknowledgements?.guaranteed ?? 0) > 0;
  if (source !== undefined || isExempt || target?.role !== 'replica') return;
  const isKnown = ({ id, n }: ModelServer): boolean =>
    cluster.network.reaches(host.n, n) && cluster.scheduler.now - stableSinceMs(host.monitor, id) >= STABLE_MS;
  const { lineage, offset } = target.position;
  for (const other of cluster.servers.values()) {
    const isAhead = other.position.lineage === lineage && other.position.offset > offset;
    if (!isAhead || !belongs(groupState, other.id) || !hasCopy(other, masterIn(groupState))) continue;
    if (isKnown(other) && isKnown(target))
      throw new Violation('best-successor', `${host.monitor} promotes ${server} without the writes of ${other.id}`);
  }
}

/** A server on a drained host must not be preferred to an equally good one. */
function checkDrain(choice: Choice, target: ModelServer, other: ModelServer): void {
  const { cluster, host } = choice;
  const localMonitor = localMonitorOf(cluster, target);
  if (localMonitor === null || localMonitor.drainedSinceMs === null || !isGuarded(choice, target)) return;
  const isKnown = cluster.scheduler.now - Math.max(localMonitor.drainedSinceMs, localMonitor.awakeSinceMs) >= STABLE_MS;
  if (!isKnown || isAvoided(choice, other) || whyPassedOver(choice, other) !== null) return;
  throw new Violation('drain', `${host.monitor} chose ${target.id} on a drained host, but ${other.id} is equally good`);
}

/** Whether the server ranks behind others with the same writes, because it is drained or has failed as master. */
function isAvoided({ cluster, groupState, unfenceAttempts }: Choice, server: ModelServer): boolean {
  const losses = (groupState.shortLived ?? []).filter((lost) => lost === server.id).length;
  const hasFailed = losses > 1 || (unfenceAttempts.get(server.id) ?? 0) >= MAX_UNFENCE_ATTEMPTS;
  return hasFailed || (localMonitorOf(cluster, server)?.drainedSinceMs ?? null) !== null;
}

/** Why the leader may pass over a replica with more writes than the chosen one; null if it may not. */
function whyPassedOver(choice: Choice, other: ModelServer): Excuse | null {
  const { cluster, host, groupState, stableSinceMs } = choice;
  if (groupState.failed?.server === other.id) return 'best-successor/awaits-rejoin';
  if (!isGuarded(choice, other)) return 'best-successor/local-monitor-absent';
  // A local monitor that has just started has not reported yet that it hears a majority.
  const sinceMs = Math.max(stableSinceMs(host.monitor, other.id), localMonitorOf(cluster, other)?.startedAtMs ?? 0);
  if (cluster.scheduler.now - sinceMs < STABLE_MS || !isKnownReachable(choice, other))
    return 'best-successor/not-known-yet';
  // After a master restarts, its replicas cannot be compared with earlier positions.
  return isRelated(other.position, host.disk?.highWaterMark ?? null) ? null : 'best-successor/other-lineage';
}

/** Whether the server is a member and is not being removed. */
function belongs({ order, next }: GroupState, server: ServerId): boolean {
  return order.includes(server) && next?.order.includes(server) !== false;
}

/**
 * Whether a majority reaches the server, and the leader has had time to learn that. Otherwise clients may not reach it
 * either, and it can be passed over. Paused monitors do not count.
 */
function isKnownReachable(
  { cluster, host: leader, stableSinceMs }: Pick<Choice, 'cluster' | 'host' | 'stableSinceMs'>,
  server: ModelServer,
): boolean {
  const hosts = [...cluster.hosts.values()];
  const isHeard = (each: Host): boolean =>
    isAwake(each) && (each === leader || cluster.network.carries(each.n, leader.n));
  const isReaching = (each: Host): boolean =>
    cluster.network.reaches(each.n, server.n) &&
    cluster.scheduler.now - stableSinceMs(each.monitor, server.id) >= STABLE_MS;
  return isMajorityOf(
    hosts.map(({ monitor }) => monitor),
    new Set(hosts.filter((each) => isHeard(each) && isReaching(each)).map(({ monitor }) => monitor)),
  );
}

/** Whether the leader hears from the server's local monitor, and that monitor from a majority. */
function isGuarded({ cluster, host: leader, silenceMs }: Choice, server: ModelServer): boolean {
  const { lease } = cluster.configOf(leader.monitor);
  const localMonitor = localMonitorOf(cluster, server);
  if (localMonitor === null || !isAwake(localMonitor) || !cluster.network.carries(localMonitor.n, leader.n))
    return false;
  // A link that has just become slow loses no messages, but delivers none for a while.
  if (localMonitor !== leader && silenceMs(localMonitor.monitor) > Math.max(STABLE_MS, lease.lengthMs)) return false;
  const heard = [...cluster.hosts.values()].filter(
    (each) => isAwake(each) && cluster.network.carries(each.n, localMonitor.n),
  );
  const monitors = new Set(heard.map(({ monitor }) => monitor));
  return electoratesOf(cluster, leader.disk).every((voters) => isMajorityOf(voters, monitors));
}

/** The leader cannot wait for writes that every server has lost. */
function isHeldSomewhere(cluster: Cluster, highWaterMark: Position, allowed: number): boolean {
  return [...cluster.servers.values()].some(
    ({ lineages, position }) => missingBytes(lineages, position.offset, highWaterMark) <= allowed,
  );
}

function isEligible(server: ModelServer, master: ServerId): boolean {
  return hasCopy(server, master) && server.refusal === null && server.priority > 0;
}

/** Whether the server responds as a replica of that master. One in a full sync is about to discard its data. */
function hasCopy(server: ModelServer, master: ServerId): boolean {
  const report = server.report([]);
  if (report.kind === 'answered' && report.upstream?.isSyncing === true) return false;
  const isAnswering = server.isRunning && server.role === 'replica';
  return isAnswering && server.id !== master && server.master === master && server.hasSynced;
}

interface Stability {
  readonly update: () => void;
  readonly sample: () => void;
  readonly sinceMs: (monitor: MonitorId, server: ServerId) => number;
}

/** What one monitor could observe of a server. */
interface Observation {
  readonly instance: string;
  readonly isAnswering: boolean;
  readonly lineage: string;
  readonly offset: number;
  readonly master: ServerId | null;
  readonly isReachable: boolean;
  readonly awakeSinceMs: number;
  readonly sinceMs: number;
}

/** Tracks how long each server has looked the same to each monitor. */
function trackStability(cluster: Cluster): Stability {
  const pairs = [...cluster.servers.values()].map((server) => ({
    server,
    observations: new Map<MonitorId, Observation>(),
  }));
  let nextMs = 0;
  const update = (): void => {
    nextMs = cluster.scheduler.now + SAMPLE_MS;
    for (const { server, observations } of pairs) {
      if (server.role === 'master') continue;
      for (const host of cluster.hosts.values()) {
        const before = observations.get(host.monitor);
        const isReachable = cluster.network.reaches(host.n, server.n);
        if (before === undefined || !isSame(before, server, host, isReachable))
          observations.set(host.monitor, observe(server, host, isReachable, cluster.scheduler.now));
      }
    }
  };
  return {
    update,
    sample: () => {
      if (cluster.scheduler.now >= nextMs) update();
    },
    sinceMs: (monitor, server) => {
      const observations = pairs.find((each) => each.server.id === server)?.observations;
      return observations?.get(monitor)?.sinceMs ?? cluster.scheduler.now;
    },
  };
}

function observe(server: ModelServer, host: Host, isReachable: boolean, now: number): Observation {
  const { instance, position, master } = server;
  const { lineage, offset } = position;
  const isAnswering = server.isRunning;
  return { instance, isAnswering, lineage, offset, master, isReachable, awakeSinceMs: host.awakeSinceMs, sinceMs: now };
}

/** A monitor that has started or resumed must probe the server again. */
function isSame(before: Observation, server: ModelServer, host: Host, isReachable: boolean): boolean {
  const { position } = server;
  return (
    before.offset === position.offset &&
    before.lineage === position.lineage &&
    before.isAnswering === server.isRunning &&
    before.isReachable === isReachable &&
    before.awakeSinceMs === host.awakeSinceMs &&
    before.instance === server.instance &&
    before.master === server.master
  );
}
