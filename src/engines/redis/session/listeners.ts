// Finds out where a Redis server accepts clients. The watchdogs and the gate know a server only by its configured port.

import type { ServerId, ServerReport } from '../../../../sentinel/index.js';
import { canonicalHost, joinAddress, readAddress, splitAddress } from '../../../platform/endpoint/host-port.js';
import type { Timers } from '../../../platform/timers.js';
import type { Finding } from '../audit/finding.js';
import { parseWhole } from '../connection/info.js';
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

/** What does not change while a process runs. A value is undefined until the server has revealed it. */
interface Process {
  readonly instance: string;
  /** The port at the first reading. */
  port?: number | undefined;
  hasSocket?: boolean | undefined;
  forwardedTo?: string | null | undefined;
}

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
    const [own, other, hasSocket, forwardedTo] = await Promise.all([
      link.call('CONFIG', 'GET', isTls ? 'tls-port' : 'port'),
      link.call('CONFIG', 'GET', isTls ? 'port' : 'tls-port'),
      known.hasSocket ?? readHasSocket(link),
      isLocal && known.forwardedTo === undefined ? readForwarding(link, splitAddress(server).port) : known.forwardedTo,
    ]);
    if (other.kind === 'error' && !isForbidding(other)) return;
    const port = parseWhole(settingOf(own) ?? undefined) ?? undefined;
    this.#process = { instance, port: known.port ?? port, hasSocket, forwardedTo };
    this.#movedToPort = port === undefined || port === this.#process.port ? null : port;
    this.otherPort = parseWhole(settingOf(other) ?? undefined) ?? 0;
    this.#readAtMs = timers.nowMs();
    if (this.otherPort !== 0 || hasSocket === true) onOtherListener();
  }

  /** Whether a client can reach the local server past the packet filter; null if the server does not reveal that. */
  get hasOther(): boolean | null {
    const { hasSocket, forwardedTo } = this.#process;
    if (this.otherPort !== 0 || hasSocket === true || typeof forwardedTo === 'string') return true;
    return hasSocket === undefined || forwardedTo === undefined ? null : false;
  }

  /** For the server's report. Undefined if the server is where the watchdogs look for it. */
  get watchdog(): ServerReport['watchdog'] {
    if (this.#movedToPort !== null) return 'lost';
    return typeof this.#process.forwardedTo === 'string' ? 'bypassed' : undefined;
  }

  /** Why the server must not be unfenced; null if it is on the port at which it started. */
  get moved(): Finding | null {
    if (this.#movedToPort === null) return null;
    return {
      problem: `has moved to port ${this.#movedToPort}, where no watchdog can stop it`,
      hint: `set its port back to ${splitAddress(this.#options.server).port}, or restart it`,
      isUnpromotable: true,
    };
  }

  get findings(): readonly Finding[] {
    const { forwardedTo } = this.#process;
    const isForwarded = typeof forwardedTo === 'string' && !this.#options.isWatchdogOff();
    return [this.moved ?? [], isForwarded ? forwarded(forwardedTo) : []].flat();
  }
}

function forwarded(address: string): Finding {
  return {
    word: 'misconfigured',
    isMisconfigured: true,
    problem: `is forwarded to ${address}, where no watchdog can stop it, and where it does not start closed`,
    hint: "run it in the monitor's network namespace and on its configured port, as with --network host, or accept that with: ts config set watchdog false --force",
  };
}

async function readHasSocket(link: RedisLink): Promise<boolean | undefined> {
  const reply = await link.call('CONFIG', 'GET', 'unixsocket');
  return reply.kind === 'error' ? undefined : (settingOf(reply) ?? '') !== '';
}

/**
 * The server's own end of this connection, if that is not the address and port to which the link has connected. Null if
 * the connection is direct, and undefined if the server does not reveal its end.
 */
export async function readForwarding(link: RedisLink, port: number): Promise<string | null | undefined> {
  const own = readAddress(/\bladdr=(\S+)/.exec(textOf(await link.call('CLIENT', 'INFO')))?.[1] ?? '');
  if (own === null) return undefined;
  const isDirect = own.port === port && canonicalHost(own.host) === canonicalHost(link.address() ?? '');
  return isDirect ? null : joinAddress(own.host, own.port);
}
