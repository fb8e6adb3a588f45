// Makes a Redis server a replica of another, and verifies the change.

import type { ActionResult, ServerId, ServerReport } from '../../../../sentinel/index.js';
import { splitAddress } from '../../../platform/endpoint/host-port.js';
import type { RedisAuth } from '../connection/greeting.js';
import { KILL_CLIENTS } from './fence.js';
import type { Failure } from '../connection/failure.js';
import { WITHHOLD_FULL_SYNC } from '../session/full-sync.js';
import { readReport } from '../session/probe.js';
import { settingOf } from '../connection/reply.js';
import type { RedisPeer } from '../session/session.js';
import { transact, type Command } from '../connection/transaction.js';

export interface FollowRequest {
  readonly master: ServerId;
  readonly keepsClients: boolean;
  readonly auth: RedisAuth;
}

export async function follow(peer: RedisPeer, { master, keepsClients, auth }: FollowRequest): Promise<ActionResult> {
  const before = await readReport(peer);
  if (before.kind === 'failure') return { isDone: false, reason: before.why };
  if (isFollowing(before, master)) return { isDone: true, position: before.position };
  if (peer.identity.isAuthenticated) await lendPassword(peer, auth);
  const { host, port } = splitAddress(master);
  // Replicas may be waiting for its stale data. Full syncs resume once it has the master's data.
  const withholding = peer.fullSync === null ? [] : [WITHHOLD_FULL_SYNC];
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
 * A former master often has no replication password, so an empty `masterauth` is set to the server's own password.
 * Existing values are never changed. A server that forbids CONFIG must be configured by the operator.
 */
async function lendPassword(peer: RedisPeer, { user, password }: RedisAuth): Promise<void> {
  if (password === null || settingOf(await peer.link.call('CONFIG', 'GET', 'masterauth')) !== '') return;
  const settings: Command[] = [['CONFIG', 'SET', 'masterauth', password]];
  if (user !== null) settings.unshift(['CONFIG', 'SET', 'masteruser', user]);
  await Promise.all(settings.map((args) => peer.link.call(...args)));
}

function whyNotFollowing(master: ServerId, reply: string | undefined): string {
  return reply === undefined
    ? `accepted REPLICAOF but does not follow ${master}`
    : `answered REPLICAOF ${master} with "${reply}"`;
}
