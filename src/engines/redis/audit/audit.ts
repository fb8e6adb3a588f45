import type { ServerId } from '../../../../sentinel/index.js';
import { isOwnAddress, ownInterfaces } from '../../../platform/endpoint/own-address.js';
import type { Failure } from '../connection/failure.js';
import { settingOf } from '../connection/reply.js';
import { createSession, type RedisPeer, type Session, type SessionOptions } from '../session/session.js';
import { checkCommands } from './commands.js';
import { checkConfigFile } from './config-file.js';
import type { Finding } from './finding.js';
import { checkFit, readProfile, type Profiles } from './fit.js';

/** What a new connection has found. */
export interface Audit {
  /** Problems of its setup; null if the server could not be asked. */
  readonly setup: readonly Finding[] | null;
  /** Why a new client could not use the server. */
  readonly access: readonly Finding[];
}

export interface AuditOptions extends SessionOptions {
  readonly server: ServerId;
  /** Shared by the servers of a group. */
  readonly profiles: Profiles;
}

/** How long the login with the questions may take, and how long the write, in ms. */
const TIMEOUT_MS = 2000;

/**
 * Tries with a connection of its own what a failover needs, and what a new client does. The connection of the probes is
 * logged in already, so it notices neither a new password nor a full server. Changes nothing.
 */
export async function audit(options: AuditOptions, { triesWrite }: { triesWrite: boolean }): Promise<Audit> {
  const session = createSession(options);
  try {
    const found = await session.run<Audit>({
      kind: 'question',
      timeoutMs: TIMEOUT_MS,
      task: async (peer) => ({ setup: await checkSetup(peer, options), access: [] }),
      otherwise: (failure) => ({ setup: null, access: [refusing(failure)] }),
    });
    return triesWrite && found.setup !== null ? { ...found, access: await checkWrite(session) } : found;
  } finally {
    await session.close();
  }
}

async function checkSetup(peer: RedisPeer, options: AuditOptions): Promise<readonly Finding[]> {
  const { address, server, profiles, hasLeases = false } = options;
  const [file, readOnly, profile] = await Promise.all([
    checkConfigFile(peer, isOwnAddress(address.host, ownInterfaces())),
    peer.link.call('CONFIG', 'GET', 'replica-read-only'),
    readProfile(peer.link),
  ]);
  profiles.set(server, profile);
  const others = [...profiles].flatMap(([each, theirs]) => (each === server ? [] : [theirs]));
  const [commands, fit] = await Promise.all([checkCommands(peer.link, hasLeases), checkFit(profile, others, options)]);
  return [...commands, ...fit, ...file, ...(hasLeases && settingOf(readOnly) === 'no' ? [WRITABLE_REPLICA] : [])];
}

const WRITABLE_REPLICA: Finding = {
  problem: 'takes writes as a replica, which no fence stops and no other server gets',
  hint: 'set replica-read-only yes, with CONFIG SET and in its redis.conf',
};

function refusing({ result, why }: Failure): Finding {
  if (result.kind === 'faulty' && result.fault === 'wrong-password') {
    return { word: 'wrong password', problem: 'refuses new connections of Quorate', hint: `it ${why}` };
  }
  return {
    word: 'no new connections',
    stopsWrites: true,
    problem: 'serves its old connections, but no new one',
    hint: 'compare connected_clients with maxclients, and check packet filters and TLS certificates',
  };
}

/** A paused server blocks a write even before it queues it. Any answer will do: the probes judge the refusals. */
function checkWrite(session: Session): Promise<readonly Finding[]> {
  const task = ({ link }: RedisPeer) => link.call('PERSIST', 'quorate:fence-probe:audit').then(() => []);
  return session.run<readonly Finding[]>({ kind: 'question', timeoutMs: TIMEOUT_MS, task, otherwise: () => [PAUSED] });
}

const PAUSED: Finding = {
  word: 'writes paused',
  stopsWrites: true,
  problem: 'answers reads, but no writes',
  hint: 'if CLIENT PAUSE was sent to it, end that with CLIENT UNPAUSE',
};
