// Finds out where a Redis server accepts clients. The watchdogs and the gate know a server only by its configured port.

import { stat } from 'node:fs/promises';
import type { ServerId, ServerReport } from '../../../../sentinel/index.js';
import { canonicalHost, joinAddress, readAddress, splitAddress } from '../../../platform/endpoint/host-port.js';
import type { Timers } from '../../../platform/timers.js';
import type { Advice } from '../../contract/engine.js';
import { readProcess } from './config-file.js';
import type { Finding } from './finding.js';
import { parseInfo, parseWhole } from '../connection/info.js';
import type { RedisLink } from '../connection/link.js';
import { isForbidding, settingOf, textOf } from '../connection/reply.js';

export interface ListenersOptions {
  readonly server: ServerId;
  /** Whether the monitors use TLS. */
  readonly isTls: boolean;
  /** Whether the server is on this monitor's host, whose watchdogs must cover its ports. */
  readonly isLocal: boolean;
  readonly timers: Timers;
  /** Whether the operator has chosen to do without a watchdog. */
  readonly isWatchdogOff: () => boolean;
  /** Called when the server is seen to accept clients on a Unix socket or a second port. */
  readonly onOtherListener: () => void;
}

/** What does not change while a process runs. A value is undefined until it has been read. */
interface Process {
  readonly instance: string;
  /** The port at the first reading. */
  port?: number | undefined;
  hasSocket?: boolean | undefined;
  path?: ClientPath | undefined;
}

/** How a connection to the configured address reaches the server. `hidden`: the server does not reveal that. */
export type ClientPath =
  | { readonly kind: 'direct' | 'hidden' }
  | { readonly kind: 'forwarded'; readonly target: string };

/** How long a reading of the ports is used. For a local server that is less than the time between two reports. */
const FRESH_MS = { local: 500, remote: 60_000 };

export class Listeners {
  /** Its TLS port if the monitors use the plain one, and conversely. 0 if it has none. */
  otherPort = 0;
  readonly #options: ListenersOptions;
  #process: Process = { instance: '' };
  /** The port to which `CONFIG SET` has moved the running server; otherwise null. */
  #movedToPort: number | null = null;
  #readAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: ListenersOptions) {
    this.#options = options;
  }

  /** Call with every probe. What the server refuses to say is asked again, because its ACL can change. */
  async read(link: RedisLink, instance: string): Promise<void> {
    const { server, isTls, isLocal, timers, onOtherListener } = this.#options;
    const known = this.#process.instance === instance ? this.#process : { instance };
    const isFresh = timers.nowMs() - this.#readAtMs < FRESH_MS[isLocal ? 'local' : 'remote'];
    if (known === this.#process && isFresh && this.#movedToPort === null) return;
    const [own, other, hasSocket, path] = await Promise.all([
      link.call('CONFIG', 'GET', isTls ? 'tls-port' : 'port'),
      link.call('CONFIG', 'GET', isTls ? 'port' : 'tls-port'),
      known.hasSocket ?? readHasSocket(link),
      isLocal && (known.path?.kind ?? 'hidden') === 'hidden' ? readPath(link, splitAddress(server).port) : known.path,
    ]);
    if (other.kind === 'error' && !isForbidding(other)) return;
    const port = parseWhole(settingOf(own) ?? undefined) ?? undefined;
    this.#process = { instance, port: known.port ?? port, hasSocket, path: path ?? known.path };
    this.#movedToPort = port === undefined || port === this.#process.port ? null : port;
    this.otherPort = parseWhole(settingOf(other) ?? undefined) ?? 0;
    this.#readAtMs = timers.nowMs();
    if (this.otherPort !== 0 || hasSocket === true) onOtherListener();
  }

  /** Whether the process that listens at the local server's address is known to be the server. */
  get isDirect(): boolean {
    return this.#process.path?.kind === 'direct';
  }

  /** Whether a client can reach the local server past the packet filter; null if the server does not reveal that. */
  get hasOther(): boolean | null {
    const { hasSocket, path } = this.#process;
    if (this.otherPort !== 0 || hasSocket === true || path?.kind === 'forwarded') return true;
    return hasSocket === false && this.isDirect ? false : null;
  }

  /** For the server's report. Undefined if the server is where the watchdogs look for it. */
  get watchdog(): ServerReport['watchdog'] {
    if (this.obstacle !== null) return 'lost';
    return this.#process.path === undefined || this.isDirect ? undefined : 'failing';
  }

  /** Why no watchdog could stop the server, which therefore must not accept writes; otherwise null. */
  get obstacle(): Finding | null {
    const { server, isWatchdogOff } = this.#options;
    if (this.#movedToPort === null) return isWatchdogOff() ? null : obstacleIn(this.#process.path);
    return {
      problem: `has moved to port ${this.#movedToPort}, where no watchdog can stop it`,
      hint: `set its port back to ${splitAddress(server).port}, or restart it`,
      isUnpromotable: true,
    };
  }
}

function obstacleIn(path: ClientPath | undefined): Finding | null {
  const bypass = bypassIn(path);
  if (bypass === null) return null;
  const hint = `${bypass.hint}, or give up the guarantee of never two masters with: ts config set watchdog false --force`;
  return { problem: bypass.problem, hint, isUnpromotable: true };
}

/** Why the watchdogs may not cover a server that clients reach in this way; null if they do. */
export function bypassIn(path: ClientPath | undefined): Advice | null {
  if (path?.kind === 'hidden') {
    return {
      problem: 'does not reveal whether its port is forwarded, behind which no watchdog could stop it',
      hint: 'let Quorate run CLIENT INFO (+client|info)',
    };
  }
  if (path?.kind !== 'forwarded') return null;
  return {
    problem: `is forwarded to ${path.target}, where no watchdog can stop it`,
    hint: 'let the server itself listen on the address and port of its host, as with docker run --network host',
  };
}

async function readHasSocket(link: RedisLink): Promise<boolean | undefined> {
  const reply = await link.call('CONFIG', 'GET', 'unixsocket');
  return reply.kind === 'error' ? undefined : (settingOf(reply) ?? '') !== '';
}

/**
 * Compares the server's own end of the connection with the address and port to which the link has connected. Undefined
 * after a transient error, such as `BUSY`.
 */
export async function readPath(link: RedisLink, port: number): Promise<ClientPath | undefined> {
  const reply = await link.call('CLIENT', 'INFO');
  if (reply.kind === 'error' && !isForbidding(reply)) return undefined;
  const own = readAddress(/\bladdr=(\S+)/.exec(textOf(reply))?.[1] ?? '');
  if (own === null) return { kind: (await isNeighbor(link, port)) ? 'direct' : 'hidden' };
  const isDirect = own.port === port && canonicalHost(own.host) === canonicalHost(link.address()?.split('%')[0] ?? '');
  return isDirect ? { kind: 'direct' } : { kind: 'forwarded', target: joinAddress(own.host, own.port) };
}

/** Whether the server's process has this port in this network namespace. Each namespace has its own inodes in /proc. */
async function isNeighbor(link: RedisLink, port: number): Promise<boolean> {
  const info = parseInfo(textOf(await link.call('INFO', 'server')));
  const pid = parseWhole(info.get('process_id'));
  if (parseWhole(info.get('tcp_port')) !== port || (await readProcess(pid)) === null) return false;
  const inodeOf = async (process: string) => (await stat(`/proc/${process}/net/dev`).catch(() => null))?.ino;
  const [theirs, ours] = await Promise.all([inodeOf(String(pid)), inodeOf('self')]);
  return theirs !== undefined && theirs === ours;
}
