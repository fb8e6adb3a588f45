// Fences and unfences a Redis server, disconnects its clients, and kills a script that blocks the fence.

import { randomUUID } from 'node:crypto';
import type { ActionResult, ServerReport } from '../../../../sentinel/index.js';
import type { FenceResult } from '../../contract/engine.js';
import type { Failure } from '../connection/failure.js';
import { transact, type Command } from '../connection/transaction.js';
import { ALLOW_FULL_SYNC, WITHHOLD_FULL_SYNC } from '../session/full-sync.js';
import type { SaveLimits } from '../limits/master-limits.js';
import { readReport } from '../session/probe.js';
import { isForbidding, refusalText, settingOf, type RedisReply } from '../connection/reply.js';
import { rewriteCommands } from '../session/rewrite.js';
import type { RedisPeer, SessionOptions } from '../session/session.js';
import { fenceOver, isFence, limitsIn, READ_LIMITS, commandsToSet, type WriteLimits } from '../limits/write-limits.js';
import type { RedisLink } from '../connection/link.js';
import { withOwnLink } from '../connection/own-link.js';

/** Sets write limits that the server cannot meet, reads them back, and tests a write on a master. */
export async function fence(peer: RedisPeer, saveLimits?: SaveLimits): Promise<FenceResult> {
  const [before, limitsReply] = await Promise.all([readReport(peer), peer.link.call(...READ_LIMITS)]);
  if (limitsReply.kind === 'error') return notFenced(refusalText('CONFIG GET', limitsReply));
  if (before.kind === 'failure') return notFenced(before.why);
  const former = limitsIn(limitsReply);
  if (former !== null && !isFence(former)) await saveLimits?.(former);
  const [settings, report, attempt] = await Promise.all([
    changeLimits(peer, fenceOver(former)),
    readReport(peer),
    before.role === 'master' ? tryWrite(peer) : null,
  ]);
  return verdict({ settings, report, attempt });
}

/** Sets limits that allow writes, and reads them back. From now on the server's data is authoritative. */
export async function unfence(peer: RedisPeer, limits: WriteLimits, isWanted?: () => boolean): Promise<ActionResult> {
  if (peer.fullSync?.takeFirstUnfence() === true) await persistFence(peer);
  if (isWanted?.() === false) return { isDone: false, reason: 'stays fenced: the unfence was cancelled' };
  const [{ refusal, isForbidden, now }, report] = await Promise.all([
    changeLimits(peer, limits),
    readReport(peer),
    peer.fullSync?.mayAllow() === true ? peer.link.call(...ALLOW_FULL_SYNC) : null,
  ]);
  // A server that forbids CONFIG may never have been fenced. It is writable as it is; the audit reports the command.
  if (isForbidden && (await tryWrite(peer)).kind === 'value') return { isDone: true, position: null };
  if (refusal !== null) return { isDone: false, reason: refusal, isForbidden };
  if (report.kind === 'failure') return { isDone: false, reason: report.why };
  const isSet =
    now?.min_replicas_to_write === limits.min_replicas_to_write &&
    now.min_replicas_max_lag === limits.min_replicas_max_lag;
  if (!isSet) return { isDone: false, reason: 'accepted CONFIG SET but reports different limits' };
  return { isDone: true, position: report.position };
}

/** The delay applies only to diskless replication. */
export async function withholdFullSyncs({ link }: RedisPeer): Promise<ActionResult> {
  const [reply, diskless] = await Promise.all([
    link.call(...WITHHOLD_FULL_SYNC),
    link.call('CONFIG', 'GET', 'repl-diskless-sync'),
  ]);
  if (reply.kind === 'error') return { isDone: false, reason: refusalText('CONFIG SET', reply) };
  if (settingOf(diskless) === 'yes') return { isDone: true, position: null };
  return { isDone: false, reason: 'would serve full syncs, because repl-diskless-sync is off' };
}

/** A group's first master was never promoted, so its redis.conf does not yet withhold full syncs after a restart. */
async function persistFence({ link }: RedisPeer): Promise<void> {
  const [reply, rewrite] = await Promise.all([link.call(...READ_LIMITS), rewriteCommands(link)]);
  const limits = limitsIn(reply);
  if (limits === null || !isFence(limits)) return;
  await transact(link, { essential: [WITHHOLD_FULL_SYNC], optional: rewrite });
}

interface Settings {
  /** Why the limits could not be set or read, if so. */
  readonly refusal: string | null;
  /** The refusal is permanent. */
  readonly isForbidden: boolean;
  /** The limits that were read back. */
  readonly now: WriteLimits | null;
}

async function changeLimits({ link }: RedisPeer, limits: WriteLimits): Promise<Settings> {
  const setting = Promise.all(commandsToSet(limits).map((args) => link.call(...args)));
  const [replies, limitsReply] = await Promise.all([setting, link.call(...READ_LIMITS)]);
  const refused = replies.find((reply) => reply.kind === 'error');
  const isForbidden = [...replies, limitsReply].some(isForbidding);
  if (refused !== undefined) return { refusal: refusalText('CONFIG SET', refused), isForbidden, now: null };
  if (limitsReply.kind === 'error') return { refusal: refusalText('CONFIG GET', limitsReply), isForbidden, now: null };
  return { refusal: null, isForbidden, now: limitsIn(limitsReply) };
}

/**
 * A no-op write: it removes the expiry of a nonexistent key. Unlike SET, it is not rejected when memory is full, which
 * would not prove a fence.
 */
function tryWrite({ link }: RedisPeer): Promise<RedisReply> {
  return link.call('PERSIST', `quorate:fence-probe:${randomUUID()}`);
}

/** Write errors that apply to every client. */
const REFUSALS: ReadonlySet<string> = new Set(['NOREPLICAS', 'READONLY', 'MISCONF', 'LOADING']);

interface Findings {
  readonly settings: Settings;
  readonly report: ServerReport | Failure;
  /** The reply to the test write; null on a replica. */
  readonly attempt: RedisReply | null;
}

function verdict({ settings, report, attempt }: Findings): FenceResult {
  if (settings.refusal !== null) return notFenced(settings.refusal);
  if (settings.now === null || !isFence(settings.now))
    return notFenced('accepted CONFIG SET but reports different limits');
  if (report.kind === 'failure') return notFenced(report.why);
  const { position } = report;
  if (attempt === null || report.role === 'replica') return { isDone: true, position, warning: null };
  if (attempt.kind === 'value') return notFenced('accepts writes although its limits forbid them');
  const isProven = REFUSALS.has(attempt.code);
  const warning = isProven ? null : `read back, but the test write returned "${attempt.text}"`;
  return { isDone: true, position, warning };
}

function notFenced(reason: string): FenceResult {
  return { isDone: false, reason, server: 'answers' };
}

/** Disconnects all clients except the caller and replicas. */
export const KILL_CLIENTS: readonly Command[] = [
  ['CLIENT', 'KILL', 'TYPE', 'normal'],
  ['CLIENT', 'KILL', 'TYPE', 'pubsub'],
];

/** Disconnects the clients of a server, including blocked ones. */
export async function dismiss({ link }: RedisPeer): Promise<ActionResult> {
  const replies = await Promise.all(KILL_CLIENTS.map((args) => link.call(...args)));
  const refusal = replies.find((reply) => reply.kind === 'error');
  if (refusal === undefined) return { isDone: true, position: null };
  return { isDone: false, reason: `answered CLIENT KILL with "${refusal.text}"` };
}

/**
 * Kills a busy script or function that has not written yet, and returns whether the server is serving again. Uses a
 * separate connection, because a busy server rejects a session's handshake.
 */
export async function killScript(options: SessionOptions, timeoutMs: number): Promise<boolean> {
  return (await withOwnLink(options, timeoutMs, kill)) === true;
}

async function kill(link: RedisLink): Promise<boolean> {
  const replies = await Promise.all([link.call('SCRIPT', 'KILL'), link.call('FUNCTION', 'KILL')]);
  if (replies.every((reply) => reply.kind === 'error')) return false;
  // The script terminates shortly after the reply.
  for (;;) {
    const reply = await link.ping();
    if (reply.kind === 'value' || reply.code !== 'BUSY') return true;
  }
}
