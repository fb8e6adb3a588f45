// Periodically checks that a Redis server has the settings and permissions that a failover needs.

import {
  MAX_CONCERNS,
  type ServerId,
  type Concern,
  type ProbeResult,
  type ServerReport,
} from '../../../../sentinel/index.js';
import type { AuditPace } from '../../contract/audit-pace.js';
import type { Failure } from '../connection/failure.js';
import { settingOf } from '../connection/reply.js';
import { createSession, type RedisPeer, type Session, type SessionOptions } from '../session/session.js';
import { checkCommands } from './commands.js';
import type { Comparison, Reading } from './comparison.js';
import { checkConfigFile } from './config-file.js';
import type { Finding } from './finding.js';
import { checkFit, readProfile, type Profiles } from './fit.js';
import { isThisHost } from '../../../platform/endpoint/resolver.js';
import type { Timers } from '../../../platform/timers.js';

export interface Audit {
  /** Configuration problems; null if the server could not be queried. */
  readonly setup: readonly Finding[] | null;
  /** Why a new client could not use the server. */
  readonly access: readonly Finding[];
}

export interface AuditOptions extends SessionOptions {
  readonly server: ServerId;
  /** Shared by the servers of a group. */
  readonly profiles: Profiles;
  /** Null in a watched group, in which Quorate promotes nothing. */
  readonly comparison: Comparison | null;
}

/** Applies once to the login and queries, and once to the test write. */
const TIMEOUT_MS = 2000;

/**
 * Changes nothing on the server. Uses a new connection, because the established probe connection would notice neither a
 * changed password nor a server that has reached `maxclients`.
 */
export async function audit(options: AuditOptions, { triesWrite }: { triesWrite: boolean }): Promise<Audit> {
  const session = createSession(options);
  try {
    const { server, comparison } = options;
    const { reading, setup, access } = await session.run<Audit & { readonly reading?: Reading | undefined }>({
      kind: 'query',
      timeoutMs: TIMEOUT_MS,
      // The other checks leave the connection in a transaction.
      task: async (peer) => ({
        reading: await comparison?.read(server, peer),
        setup: await checkSetup(peer, options),
        access: [],
      }),
      otherwise: (failure) => ({ setup: null, access: isOwnFault(failure) ? [] : [refusing(failure)] }),
    });
    if (setup === null) return { setup, access };
    const unlike = (reading && (await comparison?.check(server, reading))) ?? [];
    return { setup: [...setup, ...unlike], access: triesWrite ? await checkWrite(session) : access };
  } finally {
    await session.close();
  }
}

async function checkSetup(peer: RedisPeer, options: AuditOptions): Promise<readonly Finding[]> {
  const { address, server, profiles, hasLeases = false } = options;
  const [file, readOnly, profile] = await Promise.all([
    checkConfigFile(peer, isThisHost(address.host, address.resolver)),
    peer.link.call('CONFIG', 'GET', 'replica-read-only'),
    readProfile(peer.link, options.auth),
  ]);
  profiles.set(server, profile);
  const others = [...profiles].flatMap(([each, theirs]) => (each === server ? [] : [theirs]));
  const [commands, fit] = await Promise.all([checkCommands(peer.link, hasLeases), checkFit(profile, others, options)]);
  return [...commands, ...fit, ...file, ...(hasLeases && settingOf(readOnly) === 'no' ? [WRITABLE_REPLICA] : [])];
}

const WRITABLE_REPLICA: Finding = {
  problem: 'accepts writes as a replica, which are neither fenced nor replicated',
  hint: 'set replica-read-only yes, with CONFIG SET and in its redis.conf',
};

/** The monitor could not even try to connect. */
function isOwnFault({ result }: Failure): boolean {
  return result.kind === 'faulty' && result.fault === 'no-route';
}

function refusing({ result, why }: Failure): Finding {
  if (result.kind === 'faulty' && result.fault === 'wrong-password') {
    return { word: 'wrong password', problem: 'refuses new connections from Quorate', hint: `it ${why}` };
  }
  return {
    word: 'no new connections',
    stopsWrites: true,
    problem: 'serves existing connections but accepts no new ones',
    hint: 'compare connected_clients with maxclients, and check firewalls and TLS certificates',
  };
}

/** A paused server blocks a write even before queuing it. Any reply passes, because the probes evaluate errors. */
function checkWrite(session: Session): Promise<readonly Finding[]> {
  const task = ({ link }: RedisPeer) => link.call('PERSIST', 'quorate:fence-probe:audit').then(() => []);
  return session.run<readonly Finding[]>({ kind: 'query', timeoutMs: TIMEOUT_MS, task, otherwise: () => [PAUSED] });
}

const PAUSED: Finding = {
  word: 'writes paused',
  stopsWrites: true,
  problem: 'serves reads but blocks writes',
  hint: 'if CLIENT PAUSE was sent to it, run CLIENT UNPAUSE',
};

export interface AuditorOptions {
  readonly server: ServerId;
  readonly timers: Timers;
  readonly auditPace: AuditPace | undefined;
  readonly audit: (request: { triesWrite: boolean }) => Promise<Audit>;
  /** The confirmed findings of other checks. */
  readonly otherFindings?: () => readonly Finding[];
}

/** The minimum interval between audits, and the delay before a new finding is rechecked. */
const PERIOD_MS = 10_000;
const CONFIRM_MS = 1000;

/**
 * Adds the latest findings to each report, and starts audits in the background when they are due. A finding must appear
 * in two consecutive audits, because a switchover also pauses writes.
 */
export function createAuditor(options: AuditorOptions): (result: ProbeResult) => ProbeResult {
  const { server, timers, auditPace, audit } = options;
  let known = newAuditState('', false);
  const run = async (of: AuditState, { role, isFenced }: ServerReport): Promise<void> => {
    of.dueAtMs = Number.POSITIVE_INFINITY;
    of.turnAtMs = null;
    const { setup, access } = await audit({ triesWrite: role === 'master' && isFenced !== true });
    of.setup = setup ?? of.setup;
    const found = [...access, ...of.setup];
    of.confirmed = found.filter(({ problem }) => of.latest.some((each) => each.problem === problem));
    of.latest = found;
    const isUnsettled = access.length > 0 || of.confirmed.length < found.length;
    of.isUrgent = isUnsettled || found.some(({ isUnpromotable }) => isUnpromotable);
    of.dueAtMs = timers.nowMs() + (isUnsettled ? CONFIRM_MS : PERIOD_MS);
  };
  return (result) => {
    if (result.kind !== 'answered') return result;
    if (known.instance !== result.instance) known = newAuditState(result.instance, known.instance !== '');
    const nowMs = timers.nowMs();
    // A replica that loads its master's data is too slow for an audit, and would seem to refuse connections.
    if (nowMs >= known.dueAtMs && result.upstream?.isSyncing !== true) {
      known.turnAtMs ??= auditPace?.reserve(nowMs, known.isUrgent) ?? nowMs;
      if (nowMs >= known.turnAtMs) void run(known, result);
    }
    const confirmed = [...known.confirmed, ...(options.otherFindings?.() ?? [])];
    if (confirmed.length === 0) return result;
    const concerns = confirmed.slice(0, MAX_CONCERNS).map((finding) => concernOf(server, finding, result));
    const isUnpromotable = confirmed.some((finding) => finding.isUnpromotable === true);
    const isMisconfigured = result.role === 'replica' && confirmed.some((finding) => finding.isMisconfigured === true);
    const refusal = result.refusal ?? (isMisconfigured ? 'misconfigured' : null);
    return { ...result, concerns, refusal, ...(isUnpromotable ? { isUnpromotable } : {}) };
  };
}

/** Reset when the server restarts. */
interface AuditState {
  readonly instance: string;
  dueAtMs: number;
  /** The turn that was reserved when the audit became due. */
  turnAtMs: number | null;
  /** After a restart, and while a finding may be new or brief, or may hold up a failover. */
  isUrgent: boolean;
  /** From the last audit that could log in. */
  setup: readonly Finding[];
  latest: readonly Finding[];
  confirmed: readonly Finding[];
}

function newAuditState(instance: string, isUrgent: boolean): AuditState {
  return {
    instance,
    dueAtMs: Number.NEGATIVE_INFINITY,
    turnAtMs: null,
    isUrgent,
    setup: [],
    latest: [],
    confirmed: [],
  };
}

/** Omits the cause, so that all monitors report the same text. */
function concernOf(
  server: ServerId,
  { problem, hint, word, isUnpromotable, isMisconfigured, stopsWrites, isNotice }: Finding,
  { role }: ServerReport,
): Concern {
  const replicasWord = isUnpromotable === true ? 'not promotable' : isMisconfigured === true ? 'misconfigured' : null;
  return {
    word: word ?? (role === 'replica' ? replicasWord : null),
    ...(stopsWrites && { stopsWrites }),
    ...(isNotice && { isNotice }),
    text: `${server} ${problem}. ${hint.charAt(0).toUpperCase()}${hint.slice(1)}`,
  };
}
