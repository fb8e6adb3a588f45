// Pauses and resumes writes for a switchover.

import type { ActionResult, ServerReport } from '../../../../sentinel/index.js';
import { KILL_CLIENTS } from './fence.js';
import type { Failure } from '../connection/failure.js';
import { readReport } from '../session/probe.js';
import { refusalText, type ErrorReply, type RedisReply } from '../connection/reply.js';
import type { RedisPeer } from '../session/session.js';

/** Pauses writes, then reads the position. Redis executes commands in order, so that position is final. */
export async function hold(peer: RedisPeer, forMs: number): Promise<ActionResult> {
  const [paused, report] = await Promise.all([
    peer.link.call('CLIENT', 'PAUSE', String(forMs), 'WRITE'),
    readReport(peer),
  ]);
  return resultOf('CLIENT PAUSE', paused, report);
}

/**
 * Releases the blocked writes. Clients are disconnected one round trip later, by which time a former master has sent
 * them its READONLY errors.
 */
export async function resume(peer: RedisPeer, disconnectsClients: boolean): Promise<ActionResult> {
  const [unpaused, report] = await Promise.all([peer.link.call('CLIENT', 'UNPAUSE'), readReport(peer)]);
  const result = resultOf('CLIENT UNPAUSE', unpaused, report);
  if (!result.isDone || !disconnectsClients) return result;
  const dismissed = await Promise.all(KILL_CLIENTS.map((args) => peer.link.call(...args)));
  const refusal = dismissed.find((reply): reply is ErrorReply => reply.kind === 'error');
  return refusal === undefined ? result : resultOf('CLIENT KILL', refusal, report);
}

function resultOf(command: string, reply: RedisReply, report: ServerReport | Failure): ActionResult {
  if (reply.kind === 'error') return { isDone: false, reason: refusalText(command, reply) };
  if (report.kind === 'failure') return { isDone: false, reason: report.why };
  return { isDone: true, position: report.position };
}
