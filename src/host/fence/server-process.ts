// Inspects and signals a local server that consists of one process, through `quorate-process`.

import type { ServerId } from '../../../sentinel/index.js';
import type { ServerProcess } from '../../engines/contract/engine.js';
import { splitAddress } from '../../platform/endpoint/host-port.js';
import { isThisHost, listenerOf, type Resolving } from '../../platform/endpoint/resolver.js';
import type { LineCoprocess } from '../../platform/processes/coprocess.js';
import { outcomeOf, skipped, type FenceOutcome } from './method.js';

export interface SingleProcessOptions extends Resolving {
  /** Starts `quorate-process`, and always returns the same program. */
  readonly open: () => LineCoprocess;
  /** A deadline for the program, in seconds since boot. */
  readonly uptimeAfter: (afterMs: number) => string;
  /** As the server has last reported it. */
  readonly hasOtherListener?: () => boolean;
  /** Whether systemd is stopping this unit. */
  readonly isStopping: (unit: string, timeoutMs: number) => Promise<boolean>;
}

/** The program enforces the timeout itself; its reply may arrive this much later. */
const REPLY_GRACE_MS = 20;

const STOPPED = { isStopped: true } as const;

/** A process is signalled only if it still holds the socket that listens at the server's address on this host. */
export class SingleProcess implements ServerProcess {
  readonly #server: ServerId;
  readonly #options: SingleProcessOptions;
  readonly #isOwn: boolean;
  /** 0 if the server has not reported it. */
  #processId = 0;
  /** From the last inspection that succeeded. A process opens its Unix socket only at its start. */
  #hasUnixSocket: boolean | null = null;

  /** Starts `quorate-process` ahead of time only for this host's own server. */
  constructor(server: ServerId, options: SingleProcessOptions) {
    const [{ host }, { resolver }] = [splitAddress(server), options];
    this.#server = server;
    this.#options = options;
    // `isThisHost` lists the network interfaces, which is too slow to do for every server at startup.
    this.#isOwn = resolver === undefined ? isThisHost(host, resolver) : host === resolver.self.address;
    if (this.#isOwn) options.open();
  }

  /** Records the PID that the server reported. */
  learn(processId: number): void {
    this.#processId = processId > 1 ? processId : 0;
  }

  async inspect(timeoutMs: number): ReturnType<ServerProcess['inspect']> {
    const { result, detail } = await this.#ask('inspect', timeoutMs);
    const [state, socket, run, unit] = result === 'done' ? detail.split(' ') : [];
    if (socket !== undefined) this.#hasUnixSocket = socket === 'unix';
    const hasOtherListener = this.#options.hasOtherListener?.() === true || this.#hasUnixSocket;
    const known = { hasOtherListener, isDurable: false, ...(run === 'stopped' && STOPPED) };
    if (state === 'loading') return { ...known, activity: state };
    if (state !== 'saving') return { ...known, activity: state === 'working' ? 'slow-command' : 'unknown' };
    const isStopping = unit !== undefined && (await this.#options.isStopping(unit, timeoutMs));
    return { ...known, activity: isStopping ? 'shutting-down' : 'saving' };
  }

  async signal(signal: 'suspend' | 'wake' | 'kill', timeoutMs: number): ReturnType<ServerProcess['signal']> {
    const { result, detail } = await this.#ask(signal, timeoutMs);
    if (result === 'done') return { isDone: true, position: null, text: detail };
    return { isDone: false, reason: detail, isForbidden: result === 'skipped' };
  }

  async #ask(verb: string, timeoutMs: number): Promise<FenceOutcome> {
    const { open, resolver, uptimeAfter } = this.#options;
    if (!this.#isOwn && !isThisHost(splitAddress(this.#server).host, resolver))
      return skipped('it is not on this host');
    const request = `${verb} ${listenerOf(this.#server, resolver?.self)} ${this.#processId} ${uptimeAfter(timeoutMs)}`;
    return outcomeOf(await open().ask(request, timeoutMs + REPLY_GRACE_MS));
  }
}
