// Drives the watchdogs that stop a master whose monitor has died or hung: the packet filter (bin/quorate-block) drops
// its traffic, a guard (guard-program.ts) fences it, and the device (bin/quorate-watchdog) resets the host. All take the
// same commands, which come from sentinel/fencing/guard.ts.
import type { Concern, Safeguards, ServerId, WatchdogCommand } from '../../../sentinel/index.js';
import { leadOf } from '../../engines/contract/guard.js';
import { within, type Timers } from '../../platform/timers.js';
import type { Log } from '../../platform/log.js';
import { failed, type FenceOutcome } from './method.js';
import { ADMISSION_MS, REQUEST_MS } from './watchdog-program.js';

/** What enforces the commands. */
export interface Enforcer {
  /** A device is optional, and does not replace the others. */
  readonly kind: 'filter' | 'guard' | 'device';
  /** Never rejects. `onLost` is called if the command ceases to be enforced before the next one. */
  send(command: WatchdogCommand, onLost: (reason: string) => void): Promise<FenceOutcome>;
  /** For a program that starts on demand. Resolves with null once it runs, and otherwise with the reason. */
  start?(server: ServerId): Promise<string | null>;
}

export interface WatchdogOptions {
  readonly program: Enforcer;
  readonly timers: Timers;
  readonly log: Log;
}

const RETRY_MS = 500;
const BROKEN_MS = 5000;

/** The watchdog of one group's local server. Sends one request at a time; the latest command wins. */
export class Watchdog {
  readonly kind: Enforcer['kind'];
  readonly #options: WatchdogOptions;
  #wanted: WatchdogCommand | null = null;
  #sent: WatchdogCommand | null = null;
  /** When to resend `#sent`. */
  #repeatAtMs = Number.POSITIVE_INFINITY;
  /** The latest time at which the kernel stops the traffic; infinite unless known to be armed. */
  #expiresAtMs = Number.POSITIVE_INFINITY;
  /** When a renewal last failed. A stalled program may execute it at any later time, even after a disarm. */
  #renewalFailedAtMs = Number.NEGATIVE_INFINITY;
  #sending: Promise<void> | null = null;
  #failure: string | null = null;
  #failedSinceMs = 0;
  /** How long before `#expiresAtMs` a guard acts. */
  #leadMs = 0;
  #hasEnded = false;

  constructor(options: WatchdogOptions) {
    this.#options = options;
    this.kind = options.program.kind;
  }

  /** Called after each step of the core. Does nothing unless the command has changed or is due to be repeated. */
  follow(command: WatchdogCommand | null): void {
    this.#wanted = command;
    if (this.#sending === null && this.#due() !== null) this.#sending = this.#sendAll();
  }

  /** Sends the final command at shutdown. A device is always disarmed, because a clean stop must not reset the host. */
  end(command: WatchdogCommand | null): void {
    this.#hasEnded = true;
    this.follow(command !== null && this.kind === 'device' ? { kind: 'disarm', server: command.server } : command);
  }

  /** Resolves when all commands so far have been acknowledged or have timed out. Never rejects. */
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

  /** Why this watchdog might not stop a server that is unfenced now; null if it would. */
  whyNotArmed(): string | null {
    const isArmed = this.#sent?.kind !== 'disarm' && this.#expiresAtMs < Number.POSITIVE_INFINITY;
    if (this.#failure !== null || !isArmed) return this.#failure ?? 'it has not confirmed the lease';
    // A guard fences only once.
    return this.#options.timers.nowMs() < this.#expiresAtMs - this.#leadMs ? null : 'the lease has run out';
  }

  /** Whether it has failed for longer than a restart of its program takes. */
  isBroken(): boolean {
    return this.#failure !== null && this.#options.timers.nowMs() - this.#failedSinceMs >= BROKEN_MS;
  }

  /** Whether the kernel drops the traffic when the lease expires. False for a guard and for a device. */
  isFiltering(): boolean {
    return this.kind === 'filter' && this.#failure === null && this.#expiresAtMs < Number.POSITIVE_INFINITY;
  }

  /** Empty if the watchdog works. */
  concerns(server: ServerId): readonly Concern[] {
    if (this.#failure === null || this.#sent?.server !== server) return [];
    return [{ word: null, text: FAILURE_TEXTS[this.kind](server, this.#failure) }];
  }

  /** A new guard knows no deadline, so the command is repeated at once. A request in flight fails by itself. */
  #onLost(reason: string): void {
    this.#expiresAtMs = Number.POSITIVE_INFINITY;
    if (this.#hasEnded || this.#sent === null || this.#sending !== null) return;
    this.#record(this.#sent, failed(reason));
    this.#repeatAtMs = Number.NEGATIVE_INFINITY;
    this.follow(this.#wanted);
  }

  #due(): WatchdogCommand | null {
    const [wanted, sent] = [this.#wanted, this.#sent];
    const isSent = wanted?.kind === sent?.kind && wanted?.server === sent?.server && untilOf(wanted) === untilOf(sent);
    return isSent && this.#options.timers.nowMs() < this.#repeatAtMs ? null : wanted;
  }

  async #sendAll(): Promise<void> {
    const { program, timers } = this.#options;
    for (let due = this.#due(); due !== null; due = this.#due()) {
      // A start can outlast a lease. The renewal from before the start would then fence a master that has a later one.
      const obstacle = due.kind === 'renew' && program.start !== undefined ? await program.start(due.server) : null;
      const command = this.#wanted?.kind === 'renew' && this.#wanted.server === due.server ? this.#wanted : due;
      this.#sent = command;
      const leftMs = untilOf(command) - timers.nowMs();
      const onLost = (reason: string): void => this.#onLost(reason);
      this.#record(command, obstacle === null ? await program.send(command, onLost) : failed(obstacle));
      if (command.kind === 'renew') this.#leadMs = leadOf(leftMs);
    }
    this.#sending = null;
  }

  #record(command: WatchdogCommand, { result, detail }: FenceOutcome): void {
    const { log, timers } = this.#options;
    const failure = result === 'done' ? null : detail;
    const { server } = command;
    if (failure !== null && this.#failure === null) log.warn({ server, reason: failure }, 'watchdog failed');
    if (failure === null && this.#failure !== null) log.info({ server }, 'watchdog recovered');
    if (this.#failure === null) this.#failedSinceMs = timers.nowMs();
    this.#failure = failure;
    if (failure !== null && command.kind === 'renew') this.#renewalFailedAtMs = timers.nowMs();
    this.#repeatAtMs = timers.nowMs() + (failure === null ? this.#repeatAfterMs(command, detail) : RETRY_MS);
    if (result === 'done' && command.kind !== 'expire') this.#expiresAtMs = untilOf(command);
    // An earlier run of the monitor may have armed the port.
    if (result === 'done' && detail === 'expired') this.#expiresAtMs = Number.NEGATIVE_INFINITY;
  }

  /** For a command that has succeeded. After a failed renewal, a disarm is repeated at doubling intervals. */
  #repeatAfterMs({ kind }: WatchdogCommand, detail: string): number {
    // "untried": another group prevents opening the device, so it may still turn out to be faulty.
    if (kind === 'expire' || detail === 'untried') return ADMISSION_MS / 2;
    if (kind === 'renew') return Number.POSITIVE_INFINITY;
    return Math.max(RETRY_MS, this.#options.timers.nowMs() - this.#renewalFailedAtMs);
  }
}

/** Why none of the watchdogs would stop a server that is unfenced now; null if one would, or the engine has its own. */
export function whyUnguarded(watchdogs: readonly Watchdog[]): string | null {
  const problems = watchdogs.filter(({ kind }) => kind !== 'device').map((watchdog) => watchdog.whyNotArmed());
  return problems.includes(null) ? null : (problems[0] ?? null);
}

/** What would stop all clients of the server if this monitor died now. It has a guard if the packet filter would not. */
export function armedAmong(watchdogs: readonly Watchdog[]): Safeguards['watchdog'] {
  const kind = watchdogs.some((each) => each.kind === 'guard') ? 'guard' : 'filter';
  return watchdogs.some((each) => each.kind === kind && each.whyNotArmed() === null) ? kind : undefined;
}

const FAILURE_TEXTS: Readonly<Record<Enforcer['kind'], (server: ServerId, failure: string) => string>> = {
  filter: (server, failure) =>
    `The watchdog of ${server} does not work (${failure}), so nothing stops this server if its monitor dies. ` +
    'Fix nftables on that host, or set watchdog: false for this group.',
  guard: (server, failure) =>
    `The guard of ${server} does not work (${failure}), so it cannot stop this server if its monitor dies. ` +
    'See docs/concepts/watchdog.md#guard, or set watchdog: false for this group.',
  device: (server, failure) =>
    `The watchdog device on the host of ${server} does not work (${failure}), so it cannot reset that host. ` +
    'Load its driver (softdog if there is no hardware) or stop the program that is using it, then restart quorated there.',
};

function untilOf(command: WatchdogCommand | null): number {
  return command?.kind === 'renew' ? command.untilMs : Number.POSITIVE_INFINITY;
}
