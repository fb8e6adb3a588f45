// Promotes a Redis replica, and verifies the change.

import type { ActionResult } from '../../../../sentinel/index.js';
import type { PromoteOptions } from '../../contract/engine.js';
import { changeRole } from './change-role.js';
import { fence } from './fence.js';
import { ALLOW_FULL_SYNC, WITHHOLD_FULL_SYNC } from '../session/full-sync.js';
import type { SaveLimits } from '../limits/master-limits.js';
import { readReport } from '../session/probe.js';
import { isForbidding, refusalText, type ErrorReply } from '../connection/reply.js';
import { rewriteCommands } from '../session/rewrite.js';
import type { RedisPeer } from '../session/session.js';
import type { Transaction, Command } from '../connection/transaction.js';
import { fenceOver, isFence, limitsIn, READ_LIMITS, commandsToSet, type WriteLimits } from '../limits/write-limits.js';

export interface PromoteRequest extends Omit<PromoteOptions, 'timeoutMs'> {
  /** For a server that only stops replicating, and will not be the group's master. */
  readonly withholdsFullSyncs?: true;
  readonly saveLimits?: SaveLimits;
}

/** Fence and role change atomically, so no write can slip in between. Clients stay connected and can keep reading. */
export async function promote(peer: RedisPeer, request: PromoteRequest): Promise<ActionResult> {
  const [before, limitsReply, rewrite] = await Promise.all([
    readReport(peer),
    peer.link.call(...READ_LIMITS),
    rewriteCommands(peer.link),
  ]);
  if (before.kind === 'failure') return { isDone: false, reason: before.why };
  if (before.role === 'master' && request.isReturn === true) return { isDone: true, position: before.position };
  if (before.role === 'master') return fence(peer, request.saveLimits);
  if (limitsReply.kind === 'error')
    return { isDone: false, reason: refusalText('CONFIG GET', limitsReply), isForbidden: isForbidding(limitsReply) };
  const former = limitsIn(limitsReply);
  if (former !== null && !isFence(former)) await request.saveLimits?.(former);
  peer.limitsReader.expect('master');
  const change = changeOf(peer, request, former, rewrite);
  const [refusal, after] = await changeRole(peer, change, ({ role }) => role === 'master');
  const result = confirm(after, refusal);
  return !result.isDone && isForbidding(refusal) ? { ...result, isForbidden: true } : result;
}

/**
 * redis.conf is always rewritten in the fenced state, so that the server restarts fenced and withholds full syncs.
 * A server under a rule goes on withholding them until a monitor has compared the other members with its new lineage.
 */
function changeOf(
  { fullSync }: RedisPeer,
  { withholdsFullSyncs }: PromoteRequest,
  former: WriteLimits | null,
  rewrite: readonly Command[],
): Transaction {
  const becomeMaster: Command = ['REPLICAOF', 'NO', 'ONE'];
  const allowing = withholdsFullSyncs === true || fullSync?.hasRule === true ? [] : [ALLOW_FULL_SYNC];
  const keepRole = fullSync === null ? rewrite : [WITHHOLD_FULL_SYNC, ...rewrite, ...allowing];
  return { essential: [...commandsToSet(fenceOver(former)), becomeMaster], optional: keepRole };
}

function confirm(after: Awaited<ReturnType<typeof readReport>>, reply: ErrorReply | null): ActionResult {
  if (after.kind === 'failure' || after.role !== 'master') return { isDone: false, reason: whyNotPromoted(reply) };
  if (after.isFenced !== true) return { isDone: false, reason: 'was promoted but is not fenced' };
  return { isDone: true, position: after.position };
}

function whyNotPromoted(reply: ErrorReply | null): string {
  return reply === null ? 'accepted REPLICAOF NO ONE but is still a replica' : refusalText('REPLICAOF NO ONE', reply);
}
