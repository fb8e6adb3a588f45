// Sends the watchdog commands of all groups to `quorate-block` or `quorate-watchdog`, in batches.

import type { ServerId, WatchdogCommand } from '../../../sentinel/index.js';
import { listenerOf, type ThisHost } from '../../platform/endpoint/resolver.js';
import type { Log } from '../../platform/log.js';
import type { LineCoprocess } from '../../platform/processes/coprocess.js';
import type { Timers } from '../../platform/timers.js';
import { BatchQueue } from './batch-queue.js';
import { outcomeOf, outcomesOf, type FenceOutcome } from './method.js';

/** Starts the program on the first call, and returns the same one afterwards. */
type Open = () => Pick<LineCoprocess, 'ask'>;

export interface WatchdogProgramOptions {
  readonly open: Open;
  /** A second `quorate-block`, so that renewals never wait while the first one disconnects clients. */
  readonly openForRenewals?: Open;
  /** Only for `quorate-block`, which resolves no names. */
  readonly self?: ThisHost;
  /** Only for `quorate-watchdog`. */
  readonly device?: string;
  readonly timers: Timers;
  /** Returns seconds since boot. */
  readonly uptimeAfter: (afterMs: number) => string;
}

export const REQUEST_MS = 2000;
/** The first request also waits for the program to start. */
export const STARTUP_REQUEST_MS = 5000;
/** How long one `admit` lets a monitor without a lease reach its server. Repeated after half this time. */
export const ADMISSION_MS = 2000;

const VERBS = { renew: 'renew', expire: 'admit', disarm: 'disarm' } as const;

export class WatchdogProgram {
  readonly kind: 'filter' | 'device';
  readonly #options: WatchdogProgramOptions;
  readonly #others: BatchQueue<WatchdogCommand>;
  readonly #renewals: BatchQueue<WatchdogCommand>;

  constructor(options: WatchdogProgramOptions) {
    const { open, openForRenewals, device } = options;
    this.kind = device === undefined ? 'filter' : 'device';
    this.#options = options;
    this.#others = this.#queueFor(open);
    this.#renewals = openForRenewals === undefined ? this.#others : this.#queueFor(openForRenewals);
  }

  /**
   * Called at startup. Of the ports armed by a previous run, retains those of `servers` and disarms the rest.
   * @returns false if nftables, or the privilege to use it, is missing on this host
   */
  async prepare(servers: readonly ServerId[], log: Log): Promise<boolean> {
    const { open, openForRenewals = open, self } = this.#options;
    // Both instances start at the same time.
    if (servers.length > 0) open();
    const request = ['retain', ...servers.map((server) => listenerOf(server, self))].join(' ');
    const { result, detail } = outcomeOf(await openForRenewals().ask(request, STARTUP_REQUEST_MS));
    if (result === 'skipped' && servers.length > 0) {
      log.info({ reason: detail }, 'no packet filter: a guard is the watchdog');
    }
    // Otherwise the first probe of an expired port would time out.
    if (result === 'done') await Promise.all(servers.map((server) => this.send({ kind: 'expire', server })));
    return result !== 'skipped';
  }

  /** Never rejects. A renewal can overtake another command, so wait for one command of a server before the next. */
  send(command: WatchdogCommand): Promise<FenceOutcome> {
    return (command.kind === 'renew' ? this.#renewals : this.#others).add(command);
  }

  #queueFor(open: Open): BatchQueue<WatchdogCommand> {
    return new BatchQueue<WatchdogCommand>('renew', async (kind, commands) =>
      outcomesOf(await open().ask(this.#requestOf(kind, commands), REQUEST_MS), commands.length),
    );
  }

  /** Times are absolute, so a delayed request cannot extend a lease. Each applies to the servers before it. */
  #requestOf(kind: WatchdogCommand['kind'], commands: readonly WatchdogCommand[]): string {
    const { self, device, timers, uptimeAfter } = this.#options;
    // In this order, a pause between the two readings makes the times earlier.
    const uptimeSeconds = Number(uptimeAfter(0));
    const nowMs = timers.nowMs();
    const times = commands.map((command) => (command.kind === 'renew' ? command.untilMs - nowMs : ADMISSION_MS));
    const words: string[] = [VERBS[kind]];
    for (const [index, { server }] of commands.entries()) {
      const leftMs = times[index] ?? 0;
      words.push(listenerOf(server, self));
      if (kind !== 'disarm' && leftMs !== times[index + 1])
        words.push((uptimeSeconds + Math.max(0, leftMs) / 1000).toFixed(3));
    }
    return [...words, ...(device === undefined ? [] : [device])].join(' ');
  }
}
