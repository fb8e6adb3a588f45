// Promotes a Redis replica, and verifies the change.

import type { ActionResult, ServerReport } from '../../../../sentinel/index.js';
import type { PromoteOptions } from '../../contract/engine.js';
import { changeRole } from './change-role.js';
import { fence, unfence } from './fence.js';
import { ALLOW_FULL_SYNC, WITHHOLD_FULL_SYNC } from '../session/full-sync.js';
import type { SaveLimits } from '../limits/master-limits.js';
import { readReport } from '../session/probe.js';
import { isForbidding, refusalText, type ErrorReply } from '../connection/reply.js';
import type { RedisPeer } from '../session/session.js';
import type { Transaction, Command } from '../connection/transaction.js';
import { fenceOver, isFence, limitsIn, READ_LIMITS, commandsToSet, type WriteLimits } from '../limits/write-limits.js';

export interface PromoteRequest extends Omit<PromoteOptions, 'timeoutMs'> {
  /** The limits to apply when unfenced; null for a server that only stops replicating and stays fenced. */
  readonly limits: WriteLimits | null;
  readonly saveLimits?: SaveLimits;
}

/** Fence and role change atomically, so no write can slip in between. Clients stay connected and can keep reading. */
export async function promote(peer: RedisPeer, request: PromoteRequest): Promise<ActionResult> {
  const [before, limitsReply] = await Promise.all([readReport(peer), peer.link.call(...READ_LIMITS)]);
  if (before.kind === 'failure') return { isDone: false, reason: before.why };
  if (before.role === 'master' && request.isReturn === true) return { isDone: true, position: before.position };
  if (before.role === 'master') return settle(peer, before, request);
  if (!request.unfences && limitsReply.kind === 'error')
    return { isDone: false, reason: refusalText('CONFIG GET', limitsReply), isForbidden: isForbidding(limitsReply) };
  const former = limitsIn(limitsReply);
  if (former !== null && !isFence(former)) await request.saveLimits?.(former);
  peer.limitsReader.expect('master');
  const [refusal, after] = await changeRole(peer, changeOf(peer, request, former), ({ role }) => role === 'master');
  const result = confirm(after, request, refusal);
  return !result.isDone && isForbidding(refusal) ? { ...result, isForbidden: true } : result;
}

/** The server is already a master, so only its limits may need to change. */
async function settle(peer: RedisPeer, report: ServerReport, request: PromoteRequest): Promise<ActionResult> {
  if (!request.unfences) return fence(peer, request.saveLimits);
  if (request.limits !== null && report.isFenced !== null) return unfence(peer, request.limits);
  return { isDone: true, position: report.position };
}

/**
 * redis.conf is always rewritten in the fenced state, so that the server restarts fenced and withholds full syncs.
 * Without `limits` the server will not be the group's master, and keeps withholding them. So does one under a rule, until
 * a monitor has compared the other members with its new lineage.
 */
function changeOf(
  { fullSync }: RedisPeer,
  { unfences, limits }: PromoteRequest,
  former: WriteLimits | null,
): Transaction {
  const becomeMaster: Command = ['REPLICAOF', 'NO', 'ONE'];
  const rewrite: Command = ['CONFIG', 'REWRITE'];
  const allowing = limits === null || fullSync?.hasRule === true ? [] : [ALLOW_FULL_SYNC];
  const keepRole = fullSync === null ? [rewrite] : [WITHHOLD_FULL_SYNC, rewrite, ...allowing];
  const fencing = commandsToSet(fenceOver(former));
  if (!unfences || limits === null) return { essential: [...fencing, becomeMaster], optional: keepRole };
  return { essential: [becomeMaster], optional: [...fencing, ...keepRole, ...commandsToSet(limits)] };
}

function confirm(
  after: Awaited<ReturnType<typeof readReport>>,
  { unfences }: PromoteRequest,
  reply: ErrorReply | null,
): ActionResult {
  if (after.kind === 'failure' || after.role !== 'master') return { isDone: false, reason: whyNotPromoted(reply) };
  if (!unfences && after.isFenced !== true) return { isDone: false, reason: 'was promoted but is not fenced' };
  if (unfences && after.isFenced === true) {
    return { isDone: false, reason: 'was promoted but is still fenced' };
  }
  return { isDone: true, position: after.position };
}

function whyNotPromoted(reply: ErrorReply | null): string {
  return reply === null ? 'accepted REPLICAOF NO ONE but is still a replica' : refusalText('REPLICAOF NO ONE', reply);
}
