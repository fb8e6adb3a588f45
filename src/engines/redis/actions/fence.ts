// Fences and unfences a Redis server, disconnects its clients, and kills a script that blocks the fence.

import { randomUUID } from 'node:crypto';
import type { ActionResult, ServerReport } from '../../../../sentinel/index.js';
import type { FenceResult } from '../../contract/engine.js';
import type { Failure } from '../connection/failure.js';
import { transact, type Words } from '../connection/transaction.js';
import { ALLOW_COPIES, WITHHOLD_COPIES } from '../session/full-sync.js';
import type { SaveLimits } from '../limits/master-limits.js';
import { readReport } from '../session/probe.js';
import { isForbidding, refusalText, type RedisReply } from '../connection/reply.js';
import type { RedisPeer, SessionOptions } from '../session/session.js';
import { fenceOver, isFence, limitsIn, READ_LIMITS, wordsToSet, type WriteLimits } from '../limits/write-limits.js';
import { within } from '../../../platform/timers.js';
import { loginWords } from '../connection/greeting.js';
import { ignoreLoss, openRedisLink, type RedisLink } from '../connection/link.js';

/** Makes a server refuse writes: sets limits that it cannot meet, reads them back, and on a master tries a write. */
export async function fence(peer: RedisPeer, saveLimits?: SaveLimits): Promise<FenceResult> {
  const [before, told] = await Promise.all([readReport(peer), peer.link.call(...READ_LIMITS)]);
  if (told.kind === 'error') return notFenced(refusalText('CONFIG GET', told));
  if (before.kind === 'failure') return notFenced(before.why);
  const former = limitsIn(told);
  if (former !== null && !isFence(former)) await saveLimits?.(former);
  const [settings, report, attempt] = await Promise.all([
    changeLimits(peer, fenceOver(former)),
    readReport(peer),
    before.role === 'master' ? tryWrite(peer) : null,
  ]);
  return verdict({ settings, report, attempt });
}

/** Gives a server limits under which it takes writes, and reads them back. Its data are those of the group now. */
export async function unfence(peer: RedisPeer, limits: WriteLimits, isWanted?: () => boolean): Promise<ActionResult> {
  if (peer.fullSync?.takeFirstOpening() === true) await persistFence(peer);
  if (isWanted?.() === false) return { isDone: false, reason: 'stays fenced: opening it is no longer wanted' };
  const [{ refusal, isForbidden, now }, report] = await Promise.all([
    changeLimits(peer, limits),
    readReport(peer),
    peer.fullSync === null ? null : peer.link.call(...ALLOW_COPIES),
  ]);
  // A server that forbids CONFIG may never have been fenced by it. It is open as it is, and an audit names the command.
  if (isForbidden && (await tryWrite(peer)).kind === 'value') return { isDone: true, position: null };
  if (refusal !== null) return { isDone: false, reason: refusal, isForbidden };
  if (report.kind === 'failure') return { isDone: false, reason: report.why };
  const isSet =
    now?.min_replicas_to_write === limits.min_replicas_to_write &&
    now.min_replicas_max_lag === limits.min_replicas_max_lag;
  if (!isSet) return { isDone: false, reason: 'accepted CONFIG SET but shows other limits' };
  return { isDone: true, position: report.position };
}

/** A first master was never promoted, so nothing has written to its file that its next process must withhold copies. */
async function persistFence({ link }: RedisPeer): Promise<void> {
  const limits = limitsIn(await link.call(...READ_LIMITS));
  if (limits === null || !isFence(limits)) return;
  await transact(link, { essential: [WITHHOLD_COPIES], optional: [['CONFIG', 'REWRITE']] });
}

interface Settings {
  /** Why they could not be set or read; null when they could. */
  readonly refusal: string | null;
  /** The server will refuse it again. */
  readonly isForbidden: boolean;
  /** The limits that were read back. */
  readonly now: WriteLimits | null;
}

async function changeLimits({ link }: RedisPeer, limits: WriteLimits): Promise<Settings> {
  const setting = Promise.all(wordsToSet(limits).map((words) => link.call(...words)));
  const [replies, told] = await Promise.all([setting, link.call(...READ_LIMITS)]);
  const refused = replies.find((reply) => reply.kind === 'error');
  const isForbidden = [...replies, told].some(isForbidding);
  if (refused !== undefined) return { refusal: refusalText('CONFIG SET', refused), isForbidden, now: null };
  if (told.kind === 'error') return { refusal: refusalText('CONFIG GET', told), isForbidden, now: null };
  return { refusal: null, isForbidden, now: limitsIn(told) };
}

/**
 * A write that changes nothing if it is accepted: it removes the expiry of a key that does not exist. Unlike SET it is
 * not refused when memory is full; such a refusal would not prove a fence.
 */
function tryWrite({ link }: RedisPeer): Promise<RedisReply> {
  return link.call('PERSIST', `quorate:fence-probe:${randomUUID()}`);
}

/** Refusals of a write that hold for every client. */
const REFUSALS: ReadonlySet<string> = new Set(['NOREPLICAS', 'READONLY', 'MISCONF', 'LOADING']);

interface Findings {
  readonly settings: Settings;
  readonly report: ServerReport | Failure;
  /** What a master answered to a write; null on a replica. */
  readonly attempt: RedisReply | null;
}

function verdict({ settings, report, attempt }: Findings): FenceResult {
  if (settings.refusal !== null) return notFenced(settings.refusal);
  if (settings.now === null || !isFence(settings.now)) return notFenced('accepted CONFIG SET but shows other limits');
  if (report.kind === 'failure') return notFenced(report.why);
  const { position } = report;
  if (attempt === null || report.role === 'replica') return { isDone: true, position, doubt: null };
  if (attempt.kind === 'value') return notFenced('takes writes although its limits forbid them');
  const isProven = REFUSALS.has(attempt.code);
  const doubt = isProven ? null : `read back, but the proof by a write was answered with "${attempt.text}"`;
  return { isDone: true, position, doubt };
}

function notFenced(reason: string): FenceResult {
  return { isDone: false, reason, server: 'answers' };
}

/** Disconnects every client but the one that asks; replicas stay. */
export const KILL_CLIENTS: readonly Words[] = [
  ['CLIENT', 'KILL', 'TYPE', 'normal'],
  ['CLIENT', 'KILL', 'TYPE', 'pubsub'],
];

/** Disconnects the clients of a server, including blocked ones. */
export async function dismiss({ link }: RedisPeer): Promise<ActionResult> {
  const replies = await Promise.all(KILL_CLIENTS.map((words) => link.call(...words)));
  const refusal = replies.find((reply) => reply.kind === 'error');
  if (refusal === undefined) return { isDone: true, position: null };
  return { isDone: false, reason: `answered CLIENT KILL with "${refusal.text}"` };
}

/**
 * Ends a script or function that keeps the server busy and has not written yet. True when the server serves again. It has
 * a connection of its own, because a busy server does not answer the greeting of a session.
 */
export async function endScript(options: SessionOptions, timeoutMs: number): Promise<boolean> {
  const { address, tls, timers } = options;
  const link = openRedisLink({ address, tls, onEnd: () => undefined });
  const work = kill(link, options).catch(ignoreLoss);
  const isEnded = await within({ timers, timeoutMs, work, onTimeout: () => false });
  link.drop();
  return isEnded === true;
}

async function kill(link: RedisLink, { auth }: SessionOptions): Promise<boolean> {
  if ((await link.connected) !== null) return false;
  const login = loginWords(auth);
  const [, ...replies] = await Promise.all([
    login === null ? null : link.call('AUTH', ...login),
    link.call('SCRIPT', 'KILL'),
    link.call('FUNCTION', 'KILL'),
  ]);
  if (replies.every((reply) => reply.kind === 'error')) return false;
  // The script ends a moment after the answer.
  for (;;) {
    const reply = await link.ping();
    if (reply.kind === 'value' || reply.code !== 'BUSY') return true;
  }
}
