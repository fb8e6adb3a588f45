import type { ActionResult, ServerReport } from '../../../../sentinel/index.js';
import type { PromoteOptions } from '../../contract/engine.js';
import { fence, unfence } from './fence.js';
import { ALLOW_COPIES, WITHHOLD_COPIES } from '../session/full-sync.js';
import type { SaveLimits } from '../limits/master-limits.js';
import { readReport } from '../session/probe.js';
import { isForbidding, refusalText, type ErrorReply } from '../connection/reply.js';
import type { RedisPeer } from '../session/session.js';
import { transact, type Transaction, type Words } from '../connection/transaction.js';
import { fenceOver, isFence, limitsIn, READ_LIMITS, wordsToSet, type WriteLimits } from '../limits/write-limits.js';

/** The state in which a promotion leaves a server. */
export interface PromoteRequest extends Omit<PromoteOptions, 'timeoutMs'> {
  /** The limits once it takes writes; null for a server that only stops replicating, and stays fenced. */
  readonly limits: WriteLimits | null;
  readonly saveLimits?: SaveLimits;
}

/**
 * Makes a server a master, and confirms it. Clients of the replica stay connected and go on reading. Fence and role
 * change in one instant, so that no write gets in between.
 */
export async function promote(peer: RedisPeer, request: PromoteRequest): Promise<ActionResult> {
  const [before, told] = await Promise.all([readReport(peer), peer.link.call(...READ_LIMITS)]);
  if (before.kind === 'failure') return { isDone: false, reason: before.why };
  if (before.role === 'master' && request.isReturn === true) return { isDone: true, position: before.position };
  if (before.role === 'master') return settle(peer, before, request);
  if (!request.opens && told.kind === 'error')
    return { isDone: false, reason: refusalText('CONFIG GET', told), isForbidden: isForbidding(told) };
  const former = limitsIn(told);
  if (former !== null && !isFence(former)) await request.saveLimits?.(former);
  const refusal = await transact(peer.link, changeOf(peer, request, former));
  const after = await readReport(peer);
  const result = confirm(after, request, refusal);
  return !result.isDone && isForbidding(refusal) ? { ...result, isForbidden: true } : result;
}

/** The server is a master already: only its limits may have to change. */
async function settle(peer: RedisPeer, report: ServerReport, request: PromoteRequest): Promise<ActionResult> {
  if (!request.opens) return fence(peer, request.saveLimits);
  if (request.limits !== null && report.isFenced !== null) return unfence(peer, request.limits);
  return { isDone: true, position: report.position };
}

/**
 * The configuration file of the server always says "fenced", whatever applies at the
 * moment. So the server starts fenced after its process has ended, and withholds copies. Without limits it is not
 * to be the master of the group, and goes on withholding them.
 */
function changeOf({ fullSync }: RedisPeer, { opens, limits }: PromoteRequest, former: WriteLimits | null): Transaction {
  const becomeMaster: Words = ['REPLICAOF', 'NO', 'ONE'];
  const rewrite: Words = ['CONFIG', 'REWRITE'];
  const keepRole =
    fullSync === null ? [rewrite] : [WITHHOLD_COPIES, rewrite, ...(limits === null ? [] : [ALLOW_COPIES])];
  const fencing = wordsToSet(fenceOver(former));
  if (!opens || limits === null) return { essential: [...fencing, becomeMaster], optional: keepRole };
  return { essential: [becomeMaster], optional: [...fencing, ...keepRole, ...wordsToSet(limits)] };
}

function confirm(
  after: Awaited<ReturnType<typeof readReport>>,
  { opens }: PromoteRequest,
  answer: ErrorReply | null,
): ActionResult {
  if (after.kind === 'failure' || after.role !== 'master') return { isDone: false, reason: whyNotPromoted(answer) };
  if (!opens && after.isFenced !== true) return { isDone: false, reason: 'is a master now, but is not fenced' };
  if (opens && after.isFenced === true) {
    return { isDone: false, reason: 'is a master now, but is still fenced' };
  }
  return { isDone: true, position: after.position };
}

function whyNotPromoted(answer: ErrorReply | null): string {
  return answer === null ? 'accepted REPLICAOF NO ONE but is still a replica' : refusalText('REPLICAOF NO ONE', answer);
}
