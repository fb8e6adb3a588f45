// The watchdog: the kernel stops the traffic of a master whose monitor no longer renews its lease. It works when the
// monitor is dead or hangs. The rules are in bin/quorate-block, and the decisions in sentinel/fencing/guard.ts. A watchdog
// device gets the same orders through bin/quorate-watchdog, and resets the host.
import type { Concern, ServerId, WatchdogOrder } from '../../../sentinel/index.js';
import { within, type Timers } from '../../platform/timers.js';
import type { Log } from '../../platform/log.js';
import type { LineCoprocess } from '../../platform/processes/coprocess.js';
import { uptimeAfter } from '../../platform/processes/uptime.js';
import { outcomeOf, type FenceOutcome } from './method.js';

export interface WatchdogOptions {
  /** `quorate-watchdog`, or a `quorate-block` for watchdogs alone: a renewal must not wait for a block. */
  readonly program: Pick<LineCoprocess, 'ask'>;
  /** The device of `quorate-watchdog`. */
  readonly device?: string;
  readonly timers: Timers;
  readonly log: Log;
}

/** Timeout of a request to the program. */
const REQUEST_MS = 2000;
/** How long a monitor without a lease may reach its server after each request. It asks again after half of that. */
const ADMISSION_MS = 2000;
/** Delay before a failed request is repeated. */
const RETRY_MS = 500;

/**
 * For the start of a monitor. An earlier run may have left ports armed: those of `servers` stay so, and the others are
 * opened.
 * @returns false if this host cannot have a watchdog: it lacks nftables, or the right to use it
 */
export async function prepareWatchdogs(
  { program, log }: WatchdogOptions,
  servers: readonly ServerId[],
): Promise<boolean> {
  const { result, detail } = outcomeOf(await program.ask(['retain', ...servers].join(' '), REQUEST_MS));
  if (result === 'skipped' && servers.length > 0) {
    log.warn({ reason: detail }, 'there is no watchdog: a master takes writes even if this monitor dies');
  }
  // The first probe of a closed port would get no answer.
  for (const server of result === 'done' ? servers : []) await program.ask(admissionOf(server), REQUEST_MS);
  return result !== 'skipped';
}

/** The watchdog of the server that one group has on this host. It sends one request at a time, and the latest order wins. */
export class Watchdog {
  readonly #options: WatchdogOptions;
  #wanted: WatchdogOrder | null = null;
  #sent: WatchdogOrder | null = null;
  /** When `#sent` is to be sent again. */
  #repeatAtMs = Number.POSITIVE_INFINITY;
  /** When the kernel stops the traffic at the latest; infinite if it is not known to do so. */
  #expiresAtMs = Number.POSITIVE_INFINITY;
  #sending: Promise<void> | null = null;
  #failure: string | null = null;

  constructor(options: WatchdogOptions) {
    this.#options = options;
  }

  /** To be called after each step of the core. It costs nothing unless the order has changed or must be repeated. */
  follow(order: WatchdogOrder | null): void {
    this.#wanted = order;
    if (this.#sending === null && this.#due() !== null) this.#sending = this.#sendAll();
  }

  /** The last order of a monitor that is being stopped. That is no reason to reset the host, so a device is disarmed. */
  end(order: WatchdogOrder | null): void {
    this.follow(
      order === null || this.#options.device === undefined ? order : { kind: 'disarm', server: order.server },
    );
  }

  /** Resolves when the program has answered every order so far, or has not answered in time. Never rejects. */
  async settled(): Promise<void> {
    if (this.#sending === null) return;
    await within({
      timers: this.#options.timers,
      timeoutMs: REQUEST_MS,
      work: this.#sending,
      onTimeout: () => undefined,
    });
  }

  /** Whether the kernel has stopped the traffic, so that this monitor reaches the server only after `settled`. */
  hasExpired(): boolean {
    return this.#options.timers.nowMs() >= this.#expiresAtMs;
  }

  /** What the operator must know about the watchdog of this server; empty if it works. */
  concerns(server: ServerId): readonly Concern[] {
    if (this.#failure === null || this.#sent?.server !== server) return [];
    const text =
      this.#options.device === undefined
        ? `The watchdog of ${server} does not work (${this.#failure}), so nothing stops this server if its monitor dies. ` +
          'Repair nftables on that host, or set watchdog: false for this group.'
        : `The watchdog device on the host of ${server} does not work (${this.#failure}), so it does not reset that host. ` +
          'Load its driver (softdog where there is no hardware) or end the program that uses it, and restart quorated there.';
    return [{ word: null, text }];
  }

  #due(): WatchdogOrder | null {
    const [wanted, sent] = [this.#wanted, this.#sent];
    const isSent = wanted?.kind === sent?.kind && wanted?.server === sent?.server && untilOf(wanted) === untilOf(sent);
    return isSent && this.#options.timers.nowMs() < this.#repeatAtMs ? null : wanted;
  }

  async #sendAll(): Promise<void> {
    const { program, device, timers } = this.#options;
    const suffix = device === undefined ? '' : ` ${device}`;
    for (let order = this.#due(); order !== null; order = this.#due()) {
      this.#sent = order;
      this.#note(order, outcomeOf(await program.ask(requestOf(order, timers.nowMs()) + suffix, REQUEST_MS)));
    }
    this.#sending = null;
  }

  #note(order: WatchdogOrder, { result, detail }: FenceOutcome): void {
    const { log, timers } = this.#options;
    const failure = result === 'done' ? null : detail;
    const { server } = order;
    if (failure !== null && this.#failure === null) log.warn({ server, reason: failure }, 'the watchdog does not work');
    if (failure === null && this.#failure !== null) log.info({ server }, 'the watchdog works again');
    this.#failure = failure;
    // A device that another group still keeps from being opened may turn out not to work.
    const isProvisional = order.kind === 'expire' || detail === 'untried';
    const delayMs = failure !== null ? RETRY_MS : isProvisional ? ADMISSION_MS / 2 : Number.POSITIVE_INFINITY;
    this.#repeatAtMs = timers.nowMs() + delayMs;
    if (result === 'done' && order.kind !== 'expire') this.#expiresAtMs = untilOf(order);
    // An earlier run of the monitor may have armed the port.
    if (result === 'done' && detail === 'expired') this.#expiresAtMs = Number.NEGATIVE_INFINITY;
  }
}

function untilOf(order: WatchdogOrder | null): number {
  return order?.kind === 'renew' ? order.untilMs : Number.POSITIVE_INFINITY;
}

/** Times are absolute, so a request that is carried out late does not lengthen the lease. */
function requestOf(order: WatchdogOrder, nowMs: number): string {
  if (order.kind === 'renew') return `renew ${order.server} ${uptimeAfter(order.untilMs - nowMs)}`;
  return order.kind === 'expire' ? admissionOf(order.server) : `disarm ${order.server}`;
}

function admissionOf(server: ServerId): string {
  return `admit ${server} ${uptimeAfter(ADMISSION_MS)}`;
}
