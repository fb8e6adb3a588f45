// Changes the role of a Redis server and reads the result, normally in one round trip.

import type { ServerReport } from '../../../../sentinel/index.js';
import type { Failure } from '../connection/failure.js';
import type { ErrorReply } from '../connection/reply.js';
import { transact, type Transaction } from '../connection/transaction.js';
import { readReport } from '../session/probe.js';
import type { RedisPeer } from '../session/session.js';

/** Resolves with the error reply to the transaction, if any, and a report from after it. */
export async function changeRole(
  peer: RedisPeer,
  change: Transaction,
  isChanged: (report: ServerReport) => boolean,
): Promise<readonly [ErrorReply | null, ServerReport | Failure]> {
  const [refusal, report] = await Promise.all([transact(peer.link, change), readReport(peer)]);
  // A transaction with a forbidden command is repeated without it, and so ends after the first report.
  return [refusal, report.kind === 'answered' && isChanged(report) ? report : await readReport(peer)];
}
