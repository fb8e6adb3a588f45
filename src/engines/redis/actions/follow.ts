import type { ActionResult, ServerId, ServerReport } from '../../../../sentinel/index.js';
import { splitAddress } from '../../../platform/endpoint/host-port.js';
import type { RedisAuth } from '../connection/greeting.js';
import { KILL_CLIENTS } from './fence.js';
import type { Failure } from '../connection/failure.js';
import { WITHHOLD_COPIES } from '../session/full-sync.js';
import { readReport } from '../session/probe.js';
import { settingOf } from '../connection/reply.js';
import type { RedisPeer } from '../session/session.js';
import { transact, type Words } from '../connection/transaction.js';

/** The master to follow, and the conditions. */
export interface FollowRequest {
  readonly master: ServerId;
  readonly keepsClients: boolean;
  readonly auth: RedisAuth;
}

/** Makes a server a replica of `master`, and confirms it. */
export async function follow(peer: RedisPeer, { master, keepsClients, auth }: FollowRequest): Promise<ActionResult> {
  const before = await readReport(peer);
  if (before.kind === 'failure') return { isDone: false, reason: before.why };
  if (isFollowing(before, master)) return { isDone: true, position: before.position };
  if (peer.identity.isAuthenticated) await lendPassword(peer, auth);
  const { host, port } = splitAddress(master);
  // Replicas may be waiting for its old data. It gives copies again when it has those of the master.
  const withholding = peer.fullSync === null ? [] : [WITHHOLD_COPIES];
  const refusal = await transact(peer.link, {
    essential: [['REPLICAOF', host, String(port)]],
    optional: [...withholding, ['CONFIG', 'REWRITE'], ...(keepsClients ? [] : KILL_CLIENTS)],
  });
  const after = await readReport(peer);
  if (isFollowing(after, master)) return { isDone: true, position: after.position };
  return { isDone: false, reason: whyNotFollowing(master, refusal?.text) };
}

function isFollowing(report: ServerReport | Failure, master: ServerId): report is ServerReport {
  return report.kind === 'answered' && report.upstream?.master === master;
}

/**
 * A former master often has no password for following another one. If `masterauth` is empty, it is set to the server's
 * own password. Values of the operator are never changed. A server that forbids CONFIG must have its own setting.
 */
async function lendPassword(peer: RedisPeer, { user, password }: RedisAuth): Promise<void> {
  if (password === null || settingOf(await peer.link.call('CONFIG', 'GET', 'masterauth')) !== '') return;
  const settings: Words[] = [['CONFIG', 'SET', 'masterauth', password]];
  if (user !== null) settings.unshift(['CONFIG', 'SET', 'masteruser', user]);
  await Promise.all(settings.map((words) => peer.link.call(...words)));
}

function whyNotFollowing(master: ServerId, answer: string | undefined): string {
  return answer === undefined
    ? `accepted REPLICAOF but does not follow ${master}`
    : `answered REPLICAOF ${master} with "${answer}"`;
}
