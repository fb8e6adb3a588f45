// Turns the facts read from a PostgreSQL server into a report for the core.

import {
  healthyReport,
  serverId,
  type Details,
  type ServerId,
  type ServerReport,
  type Shortage,
  type Concern,
} from '../../../../sentinel/index.js';
import { readAddress } from '../../../platform/endpoint/host-port.js';
import { sizeText } from '../../../platform/values/measure-text.js';
import {
  awaitedStandbys,
  hasAgentFlag,
  detachedInEpoch,
  followedBy,
  hasBacklog,
  isDetached,
  isStreaming,
  isPaused,
  type AgentFlag,
  type Facts,
} from './facts.js';
import { isMemberName } from './sync-names.js';
import { lsnOf, offsetOf, positionOf, type WalLocation } from './timeline.js';

export interface Reading {
  readonly server: ServerId;
  readonly facts: Facts;
  readonly location: WalLocation;
  readonly acknowledgements: number;
  /** Whether `when_alone` lets commits wait. */
  readonly waitsWhenAlone: boolean;
  /** Time since the server was last seen receiving WAL. */
  readonly downMs: number;
}

/** A standby without an upstream counts as a fenced master: it has not forked yet, and one command unfences it. */
export function reportOf(reading: Reading): ServerReport {
  const { facts, location, downMs } = reading;
  const master = followedBy(facts);
  const hasFlag = (word: AgentFlag): boolean => hasAgentFlag(facts, word);
  const shortage = shortageOf(reading);
  const isWaiting = shortage !== null && facts.sync_names !== '';
  // A failover would not find a commit that only a standby outside the group has acknowledged.
  const isOnMembers = facts.standbys.every(({ name, sync_state }) => sync_state === 'async' || isMemberName(name));
  const isSync = reading.acknowledgements > 0 && !facts.is_standby && shortage === null && isOnMembers;
  const isLinked = isStreaming(facts);
  const replicas = facts.standbys.filter(({ name }) => readAddress(name) !== null);
  const isFenced = facts.is_standby || hasFlag('fenced') ? true : hasFlag('unfenced') ? false : null;
  const detached = isDetached(facts) ? ({ isDetached: true } as const) : {};
  return {
    ...healthyReport(facts.started, master),
    position: positionOf(location),
    timeline: location.ancestry[0].number,
    isFenced: master === null ? isFenced : null,
    refusal: hasFlag('hung') ? 'stalled' : hasFlag('disk-full') ? 'cannot-save' : isWaiting ? 'few-replicas' : null,
    shortage,
    hasData: true,
    upstream: master && { master, isLinked, downMs: isLinked ? 0 : downMs, isSyncing: false, ...detached },
    replicas: master === null ? replicas.map(({ name }) => serverId(name)) : [],
    details: detailsOf(reading),
    ...(master === null && location.ancestry[0].isRestored && { isRestored: true }),
    ...(hasFlag('as-found') ? { isNeverUnfenced: true } : {}),
    ...(isSync && reading.waitsWhenAlone ? { isSyncAssured: true } : {}),
    ...(reading.acknowledgements > 0 && !facts.is_standby ? synchronousFactsOf(facts) : {}),
    ...failoverFactsOf(reading),
  };
}

/** The server's eligibility as a successor or witness. */
function failoverFactsOf({ server, facts }: Reading): Partial<ServerReport> {
  const [epoch, concern] = [detachedInEpoch(facts), replayConcern(server, facts) ?? receiverConcern(server, facts)];
  return {
    ...(epoch === null ? {} : { detachedInEpoch: epoch }),

    ...(hasBacklog(facts) ? { hasBacklog: true } : {}),
    ...(facts.recovery_target !== null || hasAgentFlag(facts, 'unfit') ? { isUnpromotable: true } : {}),
    ...(concern === null ? {} : { concerns: [concern] }),
  };
}

function receiverConcern(server: ServerId, { hung_receiver: pid }: Facts): Concern | null {
  if (pid === null) return null;
  const text = `${server} receives no WAL, because its WAL receiver (process ${pid}) hangs. Check the disk of that host, and whether the process is suspended.`;
  return { word: 'receiver hangs', text };
}

/** A WAL sender applies a new setting slightly later than other sessions, so its own state also counts. */
function synchronousFactsOf({ sync_names, standbys }: Facts): Pick<ServerReport, 'acknowledgers' | 'waitsFor'> {
  const named = [...sync_names.matchAll(/"([^"]+)"/g)].map(([, name = '']) => name);
  const counted = standbys.filter(({ sync_state }) => sync_state !== 'async').map(({ name }) => name);
  return {
    acknowledgers: [...new Set([...named, ...counted])].filter(isMemberName).map(serverId),
    waitsFor: awaitedStandbys(sync_names),
  };
}

function shortageOf({ facts, acknowledgements: needed }: Reading): Shortage | null {
  const linked = facts.standbys.filter(({ sync_state }) => sync_state === 'quorum' || sync_state === 'sync').length;
  return facts.is_standby || linked >= needed ? null : { linked, needed, isSync: true };
}

function detailsOf({ facts, location }: Reading): Details {
  const retainedBy = (restart: string | null): number =>
    restart === null ? 0 : Math.max(0, location.offset - offsetOf(restart));
  const slots = facts.slots.map(({ name, active, restart, status }) => {
    return `${name} (${status === 'lost' ? 'lost' : active ? 'active' : 'idle'}, retains ${sizeText(retainedBy(restart))})`;
  });
  const standbys = facts.standbys.map(({ name, state, sync_state }) => `${name} (${state}, ${sync_state})`);
  const ofRole = facts.is_standby
    ? { received: lsnOf(location.offset), replayed: facts.replayed ?? '-', lag_seconds: lagSeconds(facts) }
    : { flushed: lsnOf(location.offset), synchronous: facts.sync_names || 'no', standbys: standbys.join(', ') || '-' };
  return {
    version: `${Math.floor(facts.version / 10_000)}.${facts.version % 10_000}`,
    timeline: location.ancestry[0].number,
    ...ofRole,
    slots: slots.join(', ') || '-',
    retained_wal_bytes: Math.max(0, ...facts.slots.map(({ restart }) => retainedBy(restart))),
  };
}

/** The age of the last commit that was replayed. It is 0 while there is nothing to replay. */
function lagSeconds(facts: Facts): number {
  const isLevel = isStreaming(facts) && offsetOf(facts.replayed ?? '0/0') >= offsetOf(facts.received ?? '0/0');
  return isLevel ? 0 : Math.max(0, Math.round((facts.replay_age ?? 0) * 1000) / 1000);
}

/** Why a standby does not replay all that it receives; null if it does. */
export function replayConcern(server: ServerId, facts: Facts): (Concern & { word: string; text: string }) | null {
  if (facts.recovery_target !== null) {
    const text = `${server} has ${facts.recovery_target} set, so a promotion would drop the WAL after that target. Remove the setting from postgresql.conf and postgresql.auto.conf, and restart the server.`;
    return { word: 'recovery target', text };
  }
  if (isPaused(facts)) {
    const text = `${server} does not replay the WAL that it receives, and would not follow a new master. Run on that server: select pg_wal_replay_resume()`;
    return { word: 'replay paused', text };
  }
  const text = `${server} has recovery_min_apply_delay set, and would follow a new master only after that delay. Set it to 0 and reload the server, or remove the server from the group.`;
  return facts.has_apply_delay ? { word: 'replay delayed', text } : null;
}
