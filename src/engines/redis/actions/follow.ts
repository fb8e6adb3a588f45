// Makes a Redis server a replica of another, and verifies the change.

import type { ActionResult, ServerId, ServerReport } from '../../../../sentinel/index.js';
import { splitAddress } from '../../../platform/endpoint/host-port.js';
import { authArguments, type RedisAuth } from '../connection/greeting.js';
import { changeRole } from './change-role.js';
import { KILL_CLIENTS } from './fence.js';
import type { Failure } from '../connection/failure.js';
import { WITHHOLD_FULL_SYNC } from '../session/full-sync.js';
import { readReport } from '../session/probe.js';
import { settingOf } from '../connection/reply.js';
import { rewriteCommands } from '../session/rewrite.js';
import type { RedisPeer } from '../session/session.js';
import type { Command, Transaction } from '../connection/transaction.js';

export interface FollowRequest {
  readonly master: ServerId;
  /** Its IP address, because Redis blocks while it resolves a name. Null if it is unknown. */
  readonly address: string | null;
  readonly keepsClients: boolean;
  /** Copy all data again, even if the server seems to have it. */
  readonly isFull?: boolean;
  readonly auth: RedisAuth;
  /** The passwords with which this process has logged in to the server. */
  readonly usedPasswords: ReadonlySet<string>;
}

export async function follow(peer: RedisPeer, request: FollowRequest): Promise<ActionResult> {
  const { master, address, keepsClients, isFull = false } = request;
  const [before, rewrite] = await Promise.all([readReport(peer), rewriteCommands(peer.link)]);
  if (before.kind === 'failure') return { isDone: false, reason: before.why };
  if (!isFull && isFollowing(before, master)) return { isDone: true, position: before.position };
  if (address === null) return { isDone: false, reason: `cannot follow ${master}, whose address is not confirmed` };
  if (peer.identity.password !== null) await lendPassword(peer, request);
  const former = isFull ? null : (peer.route?.undo(master) ?? null);
  const port = (await peer.route?.portOf(master, peer.link)) ?? splitAddress(master).port;
  const target = former === null ? { host: address, port } : splitAddress(former);
  // Replicas may be waiting for its stale data. Full syncs resume once it has the master's data.
  const withholding = peer.fullSync === null ? [] : [WITHHOLD_FULL_SYNC];
  const replicate: Command = ['REPLICAOF', target.host, String(target.port)];
  const change: Transaction = {
    // A promotion gives it a replication ID that the master does not know.
    essential: isFull ? [replicate, ['REPLICAOF', 'NO', 'ONE'], replicate] : [replicate],
    optional: [...withholding, ...rewrite, ...(keepsClients ? [] : KILL_CLIENTS)],
  };
  const [refusal, after] = await changeRole(peer, change, (report) => isFollowing(report, master));
  peer.fullSync?.invalidate();
  if (former !== null && refusal === null)
    return { isDone: false, reason: `cannot connect to ${master}, so it replicates through ${former} again` };
  if (isFollowing(after, master) && !(isFull && refusal !== null)) return { isDone: true, position: after.position };
  return { isDone: false, reason: whyNotFollowing(master, refusal?.text) };
}

/** Its new data owes nothing to the commands that it has rejected, so their count is reset. */
export async function reinit(peer: RedisPeer, request: Omit<FollowRequest, 'keepsClients'>): Promise<ActionResult> {
  const result = await follow(peer, { ...request, keepsClients: false, isFull: true });
  if (result.isDone) await peer.link.call('CONFIG', 'RESETSTAT');
  return result;
}

function isFollowing(report: ServerReport | Failure, master: ServerId): report is ServerReport {
  return report.kind === 'answered' && report.upstream?.master === master;
}

/**
 * A former master often has no replication password, so an empty `masterauth` is set to the server's own password.
 * So is one that equals an earlier content of the password file. Other values are never changed. A server that forbids
 * CONFIG must be configured by the operator.
 */
async function lendPassword(peer: RedisPeer, { auth, usedPasswords }: FollowRequest): Promise<void> {
  const { user, password } = auth;
  if (password === null) return;
  const found = settingOf(await peer.link.call('CONFIG', 'GET', 'masterauth'));
  if (found === null || found === password) return;
  if (found !== '' && !(usedPasswords.has(found) && (await replacesLogin(peer, { user, password })))) return;
  const settings: Command[] = [['CONFIG', 'SET', 'masterauth', password]];
  if (user !== null) settings.unshift(['CONFIG', 'SET', 'masteruser', user]);
  await Promise.all(settings.map((args) => peer.link.call(...args)));
}

/** The file may have changed before the servers did. A failed AUTH leaves the connection logged in. */
async function replacesLogin({ link }: RedisPeer, auth: RedisAuth): Promise<boolean> {
  const replicationUser = settingOf(await link.call('CONFIG', 'GET', 'masteruser')) || 'default';
  if (replicationUser !== (auth.user ?? 'default')) return false;
  return (await link.call('AUTH', ...(authArguments(auth) ?? []))).kind !== 'error';
}

function whyNotFollowing(master: ServerId, reply: string | undefined): string {
  return reply === undefined
    ? `accepted REPLICAOF but does not follow ${master}`
    : `answered REPLICAOF ${master} with "${reply}"`;
}
