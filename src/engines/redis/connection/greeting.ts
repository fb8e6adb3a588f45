// Authenticates a new connection and identifies the server.

import { failureOfReply, faultyFailure, type Failure } from './failure.js';
import { copyOf, parseInfo, parseWhole, type InfoFields } from './info.js';
import type { RedisLink } from './link.js';
import { textOf, type ErrorReply, type RedisReply } from './reply.js';

/** The server at the other end of a connection. */
export interface RedisIdentity {
  readonly kind: 'identity';
  /** Changes on every restart. */
  readonly runId: string;
  /** The PID on the server's host; null if not reported. */
  readonly processId: number | null;
  /** The password that AUTH accepted; null if the server requires none. */
  readonly password: string | null;
  /** Since Redis 7, one INFO can ask for several sections. */
  readonly joinsInfo: boolean;
}

export interface Greeting {
  readonly link: RedisLink;
  readonly auth: RedisAuth;
  readonly clientName: string;
}

/** Logs in, sets the client name, and checks that this is a Redis server that can be supervised. One round trip. */
export async function greet({ link, auth, clientName }: Greeting): Promise<RedisIdentity | Failure> {
  const login = authArguments(auth);
  const [loggedIn, named, info] = await Promise.allSettled([
    login === null ? null : link.call('AUTH', ...login),
    link.call('CLIENT', 'SETNAME', clientName),
    link.call('INFO', 'server'),
  ]);
  // A rejection arrives in the first reply, after which the server may close the connection.
  const refusal = refusalIn(loggedIn) ?? refusalIn(named);
  if (refusal !== null) return failureOfReply('AUTH', refusal);
  if (info.status === 'rejected') throw info.reason;
  if (info.value.kind === 'error') return failureOfReply('INFO', info.value);
  const isAuthenticated = loggedIn.status === 'fulfilled' && loggedIn.value?.kind === 'value';
  return identify(parseInfo(textOf(info.value)), isAuthenticated ? (login?.at(-1) ?? null) : null);
}

/** Other errors are harmless: AUTH returns ERR without a password, and CLIENT SETNAME may be denied. */
function refusalIn(outcome: PromiseSettledResult<RedisReply | null>): ErrorReply | null {
  const reply = outcome.status === 'fulfilled' ? outcome.value : null;
  if (reply?.kind !== 'error') return null;
  return reply.code === 'WRONGPASS' || reply.code === 'DENIED' ? reply : null;
}

function identify(fields: InfoFields, password: string | null): RedisIdentity | Failure {
  const version = fields.get('redis_version');
  const runId = fields.get('run_id');
  if (version === undefined || runId === undefined) {
    return faultyFailure('other-engine', 'does not identify itself as a Redis server');
  }
  const mode = fields.get('redis_mode') ?? 'standalone';
  if (mode === 'sentinel') return faultyFailure('other-engine', 'is a Redis Sentinel or a monitor, not a Redis server');
  if (mode === 'cluster') return faultyFailure('other-engine', 'is a Redis Cluster node, which elects masters itself');
  if (isTooOld(version)) return faultyFailure('too-old', `is Redis ${version}; 6.2.7 or later is required`);
  const processId = parseWhole(fields.get('process_id'));
  return { kind: 'identity', runId: copyOf(runId), processId, password, joinsInfo: Number.parseInt(version, 10) >= 7 };
}

/** Up to 6.2.6, scripts can write to a fenced server. Before 6.2, refusing writes also meant refusing reads. */
function isTooOld(version: string): boolean {
  const [major = 0, minor = 0, patch = 0] = version.split('.').map(Number);
  return (major * 1000 + minor) * 1000 + patch < 6_002_007;
}

/** An ACL user, or only a password for the default user, or neither. */
export interface RedisAuth {
  readonly user: string | null;
  readonly password: string | null;
  /** Both passwords, during a rotation. */
  readonly passwords?: readonly string[];
}

/** Null without credentials. */
export function authArguments({ user, password }: RedisAuth): readonly string[] | null {
  if (user !== null) return [user, password ?? ''];
  return password === null ? null : [password];
}
