import type { MonitorId, Position, ServerId, GroupState } from '../../../sentinel/index.js';
import type { Excuse } from '../model/excuses.js';
import { isAwake, type Host } from '../model/host.js';
import { common, lacking, type Lineage } from '../model/lineage.js';
import type { ModelServer } from '../model/model-server.js';
import type { Observer, Site } from '../model/site.js';
import { Violation } from '../model/violation.js';
import { electoratesOf, isMajorityOf, isSeenByMajority, localMonitorOf } from '../model/voters.js';
import { watchDecisions } from './decisions.js';

/** A leader must know the position of a replica that has been reachable and unchanged for this long. */
const CALM_MS = 1500;

/** After this many failed attempts to unfence a server, it may be passed over. */
const FAILED_OPENINGS = 3;

const SAMPLE_MS = 50;

export function watchSuccessors(site: Site): Observer {
  const reigns = new Map<ServerId, Reign>();
  const highWaterMarks = new Map<string, Heard>();
  const calm = createCalm(site);
  const heardAtMs = new Map<Host, Map<MonitorId, number>>([...site.hosts.values()].map((host) => [host, new Map()]));
  const openings = new Map<ServerId, number>();
  const decisions = watchDecisions(site, ({ host, groupState, before }) => {
    // A successor recorded by an earlier leader is not a new choice, nor is the fallback after a failed promotion.
    if (groupState.phase !== 'promoting' || before?.phase === 'promoting' || before?.target === groupState.target)
      return;
    calm.update();
    // A slow disk may still hold the high-water mark of a former master.
    const own = {
      voter: host.monitor,
      highWaterMark: host.disk?.groupState?.master === groupState.master ? host.disk.highWaterMark : null,
    };
    const heard = highWaterMarks.get(`${groupState.epoch} ${host.monitor}`)?.highWaterMarks ?? [];
    const ownHighWaterMark = isHighWaterMarkOfEmptyMaster(site, host, { own: own.highWaterMark, heard })
      ? null
      : own.highWaterMark;
    const known = [own, ...heard].flatMap(({ voter, highWaterMark }): KnownHighWaterMark[] => {
      if (highWaterMark === null) return [];
      if (isLoneWitness(site, voter, groupState.master))
        return [{ highWaterMark, excuse: 'high-water-mark/seen-only-by-local-monitor' }];
      const isOther = voter === host.monitor ? ownHighWaterMark === null : !isRelated(highWaterMark, ownHighWaterMark);
      return [{ highWaterMark, excuse: isOther ? 'high-water-mark/other-history' : null }];
    });
    const silenceMs = (monitor: MonitorId): number => site.agenda.now - (heardAtMs.get(host)?.get(monitor) ?? 0);
    const reign = reigns.get(groupState.master);
    judge({ site, host, groupState, reign, highWaterMarks: known, calmSinceMs: calm.sinceMs, silenceMs, openings });
  });
  return {
    ...decisions,
    onMoment: () => calm.updateOften(),
    onEffect: (host, effect) => {
      decisions.onEffect?.(host, effect);
      // An unfenced master gets the same action when its minimum number of replicas changes.
      if (effect.kind === 'unfence' && site.servers.get(effect.server)?.isFenced === true)
        openings.set(effect.server, (openings.get(effect.server) ?? 0) + 1);
      if (effect.kind === 'event' && effect.event.kind === 'serverUnfenced') openings.delete(effect.event.server);
    },
    onWrite: ({ id, lineages, position }) => void reigns.set(id, { lineages, offset: position.offset }),
    onDelivered: (to, from, message) => {
      decisions.onDelivered?.(to, from, message);
      heardAtMs.get(to)?.set(from, site.agenda.now);
      if (message.kind !== 'vote' || !message.isGranted) return;
      const key = `${message.epoch} ${to.monitor}`;
      const known = highWaterMarks.get(key) ?? { voters: new Set([to.monitor]), highWaterMarks: [] };
      // Votes that arrive after the election do not affect the choice.
      if (electoratesOf(site, to.disk).every((voters) => isMajorityOf(voters, known.voters))) return;
      const isSameReign = message.groupState?.master === to.disk?.groupState?.master;
      highWaterMarks.set(key, {
        voters: new Set([...known.voters, from]),
        highWaterMarks: [
          ...known.highWaterMarks,
          { voter: from, highWaterMark: isSameReign ? message.highWaterMark : null },
        ],
      });
    },
  };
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
  site: Site,
  host: Host,
  { own, heard }: { own: Position | null; heard: Heard['highWaterMarks'] },
): boolean {
  const master = [...site.servers.values()].find(({ id }) => id === host.disk?.groupState?.master);
  if (master === undefined || localMonitorOf(site, master) !== host || own?.lineage !== master.position.lineage)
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
function isLoneWitness(site: Site, voter: MonitorId, master: ServerId): boolean {
  const server = site.servers.get(master);
  if (server === undefined || !server.isUp || server.isHung) return false;
  return localMonitorOf(site, server)?.monitor === voter && !isSeenByMajority(site, server);
}

/** A candidate's voters, and what they knew about the old master. */
interface Heard {
  readonly voters: ReadonlySet<MonitorId>;
  readonly highWaterMarks: readonly { readonly voter: MonitorId; readonly highWaterMark: Position | null }[];
}

/** A server's stream as of its latest write. */
interface Reign {
  readonly lineages: Lineage;
  readonly offset: number;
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
  readonly openings: ReadonlyMap<ServerId, number>;
  readonly site: Site;
  readonly host: Host;
  readonly groupState: GroupState;
  readonly reign: Reign | undefined;
  readonly highWaterMarks: readonly KnownHighWaterMark[];
  readonly calmSinceMs: (monitor: MonitorId, server: ServerId) => number;
}

function judge(choice: Choice): void {
  const { site, host, groupState, reign, highWaterMarks } = choice;
  const target = [...site.servers.values()].find(({ id }) => id === groupState.target);
  if (target === undefined || target.role === 'master') return;
  const allowed = site.configOf(host.monitor).maxLagBytes;
  for (const { highWaterMark, excuse } of highWaterMarks) {
    const lost = lacking(target.lineages, target.position.offset, highWaterMark);
    if (lost <= allowed) continue;
    // `lost-commit` covers synchronous replication.
    if ((site.configOf(host.monitor).acknowledgements ?? 0) > 0) {
      site.excuse('high-water-mark/never-acknowledged');
      continue;
    }
    if (excuse === null && isHeldSomewhere(site, highWaterMark, allowed))
      throw new Violation(
        'high-water-mark',
        `${host.monitor} chose ${target.id}, which lacks ${lost} bytes of ${groupState.master}`,
      );
    site.excuse(excuse ?? 'high-water-mark/held-nowhere');
  }
  if (reign === undefined) return;
  const held = common(reign, { lineages: target.lineages, offset: target.position.offset });
  // Without leases the target may have been a second master. Either choice then loses writes, so the larger stream
  // wins.
  const worth = site.configOf(host.monitor).lease === null && held > 0 ? target.position.offset : held;
  for (const other of site.servers.values()) {
    const isPossible = other !== target && belongs(groupState, other.id) && isEligible(other, groupState.master);

    const reach = common(reign, { lineages: other.lineages, offset: other.position.offset });
    if (!isPossible || !site.network.reaches(host.n, other.n) || reach < held) continue;
    if (reach === held) {
      checkDrain(choice, target, other);
      continue;
    }
    const excuse = reach <= worth ? 'best-successor/second-master' : whyPassedOver(choice, other);
    if (excuse === null)
      throw new Violation('best-successor', `${host.monitor} chose ${target.id}, and ${other.id} holds more`);
    site.excuse(excuse);
  }
}

/** A server on a drained host must not be preferred to an equally good one. */
function checkDrain(choice: Choice, target: ModelServer, other: ModelServer): void {
  const { site, host } = choice;
  const localMonitor = localMonitorOf(site, target);
  if (localMonitor === null || localMonitor.drainedSinceMs === null || !isGuarded(choice, target)) return;
  const isKnown = site.agenda.now - Math.max(localMonitor.drainedSinceMs, localMonitor.awakeSinceMs) >= CALM_MS;
  if (!isKnown || whyPassedOver(choice, other) !== null) return;
  throw new Violation('drain', `${host.monitor} chose ${target.id} on a drained host, and ${other.id} is as good`);
}

/** Why the leader may pass over a replica with more writes than the chosen one; null if it may not. */
function whyPassedOver(choice: Choice, other: ModelServer): Excuse | null {
  const { site, host, groupState, calmSinceMs } = choice;
  if ((localMonitorOf(site, other)?.drainedSinceMs ?? null) !== null) return 'best-successor/drained';
  const losses = (groupState.shortLived ?? []).filter((lost) => lost === other.id).length;
  if (losses > 1 || groupState.failed?.server === other.id) return 'best-successor/failed-before';
  if ((choice.openings.get(other.id) ?? 0) >= FAILED_OPENINGS) return 'best-successor/unfence-failed';
  if (!isGuarded(choice, other)) return 'best-successor/local-monitor-absent';
  if (site.agenda.now - calmSinceMs(host.monitor, other.id) < CALM_MS || !isWellKnown(choice, other))
    return 'best-successor/not-known-yet';
  // After a master restarts, its replicas cannot be compared with earlier positions.
  return isRelated(other.position, host.disk?.highWaterMark ?? null) ? null : 'best-successor/other-history';
}

/** Whether the server is a member and is not being removed. */
function belongs({ order, next }: GroupState, server: ServerId): boolean {
  return order.includes(server) && next?.order.includes(server) !== false;
}

/**
 * Whether a majority reaches the server, and the leader has had time to learn that. Otherwise clients may not reach it
 * either, and it can be passed over. Paused monitors do not count.
 */
function isWellKnown(
  { site, host: leader, calmSinceMs }: Pick<Choice, 'site' | 'host' | 'calmSinceMs'>,
  server: ModelServer,
): boolean {
  const hosts = [...site.hosts.values()];
  const isHeard = (each: Host): boolean => isAwake(each) && (each === leader || site.network.carries(each.n, leader.n));
  const isReaching = (each: Host): boolean =>
    site.network.reaches(each.n, server.n) && site.agenda.now - calmSinceMs(each.monitor, server.id) >= CALM_MS;
  return isMajorityOf(
    hosts.map(({ monitor }) => monitor),
    new Set(hosts.filter((each) => isHeard(each) && isReaching(each)).map(({ monitor }) => monitor)),
  );
}

/** Whether the leader hears from the server's local monitor, and that monitor from a majority. */
function isGuarded({ site, host: leader, silenceMs }: Choice, server: ModelServer): boolean {
  const { lease, actsFrom } = site.configOf(leader.monitor);
  if (lease === null && actsFrom !== 'own-host') return true;
  const localMonitor = localMonitorOf(site, server);
  if (localMonitor === null || !isAwake(localMonitor) || !site.network.carries(localMonitor.n, leader.n)) return false;
  // A link that has just become slow loses no messages, but delivers none for a while.
  if (localMonitor !== leader && silenceMs(localMonitor.monitor) > Math.max(CALM_MS, lease?.lengthMs ?? 0))
    return false;
  const heard = [...site.hosts.values()].filter(
    (each) => isAwake(each) && site.network.carries(each.n, localMonitor.n),
  );
  const monitors = new Set(heard.map(({ monitor }) => monitor));
  return electoratesOf(site, leader.disk).every((voters) => isMajorityOf(voters, monitors));
}

/** The leader cannot wait for writes that every server has lost. */
function isHeldSomewhere(site: Site, highWaterMark: Position, allowed: number): boolean {
  return [...site.servers.values()].some(
    ({ lineages, position }) => lacking(lineages, position.offset, highWaterMark) <= allowed,
  );
}

function isEligible(server: ModelServer, master: ServerId): boolean {
  // A replica in a full sync is about to discard its data.
  const report = server.report([]);
  if (report.kind === 'answered' && report.upstream?.isSyncing === true) return false;
  const isAnswering = server.isUp && !server.isHung && server.role === 'replica' && server.refusal === null;
  return isAnswering && server.id !== master && server.master === master && server.priority > 0 && server.hasSynced;
}

interface Calm {
  readonly update: () => void;
  readonly updateOften: () => void;
  readonly sinceMs: (monitor: MonitorId, server: ServerId) => number;
}

/** What one monitor could observe of a server. */
interface Reading {
  readonly instance: string;
  readonly isAnswering: boolean;
  readonly lineage: string;
  readonly offset: number;
  readonly master: ServerId | null;
  readonly isOpen: boolean;
  readonly awakeSinceMs: number;
  readonly sinceMs: number;
}

/** Tracks how long each server has looked the same to each monitor. */
function createCalm(site: Site): Calm {
  const pairs = [...site.servers.values()].map((server) => ({ server, readings: new Map<MonitorId, Reading>() }));
  let nextMs = 0;
  const update = (): void => {
    nextMs = site.agenda.now + SAMPLE_MS;
    for (const { server, readings } of pairs) {
      if (server.role === 'master') continue;
      for (const host of site.hosts.values()) {
        const before = readings.get(host.monitor);
        const isOpen = site.network.reaches(host.n, server.n);
        if (before === undefined || !isSame(before, server, host, isOpen))
          readings.set(host.monitor, readingOf(server, host, isOpen, site.agenda.now));
      }
    }
  };
  return {
    update,
    updateOften: () => {
      if (site.agenda.now >= nextMs) update();
    },
    sinceMs: (monitor, server) => {
      const readings = pairs.find((each) => each.server.id === server)?.readings;
      return readings?.get(monitor)?.sinceMs ?? site.agenda.now;
    },
  };
}

function readingOf(server: ModelServer, host: Host, isOpen: boolean, now: number): Reading {
  const { instance, position, master } = server;
  const { lineage, offset } = position;
  const isAnswering = server.isUp && !server.isHung;
  return { instance, isAnswering, lineage, offset, master, isOpen, awakeSinceMs: host.awakeSinceMs, sinceMs: now };
}

/** A monitor that has started or resumed must probe the server again. */
function isSame(before: Reading, server: ModelServer, host: Host, isOpen: boolean): boolean {
  const { position } = server;
  return (
    before.offset === position.offset &&
    before.lineage === position.lineage &&
    before.isAnswering === (server.isUp && !server.isHung) &&
    before.isOpen === isOpen &&
    before.awakeSinceMs === host.awakeSinceMs &&
    before.instance === server.instance &&
    before.master === server.master
  );
}
