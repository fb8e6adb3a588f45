// Power fencing: runs the operator's command to power off a failed master's host, and periodically checks that it would
// work. The core decides when (sentinel/failover/power-fence.ts).
import type { ActionResult, Concern, ServerId } from '../../../sentinel/index.js';
import { splitAddress } from '../../platform/endpoint/host-port.js';
import type { Log } from '../../platform/log.js';
import type { RunCommand } from '../../platform/processes/run-command.js';
import type { Timers } from '../../platform/timers.js';

export interface PowerFenceOptions {
  /** `{host}` in an argument is replaced with the target host's address. */
  readonly command: readonly string[];
  readonly check: readonly string[];
  readonly timeoutMs: number;
  /** The address of this host. */
  readonly address: string;
  readonly run: RunCommand;
  readonly timers: Timers;
  readonly log: Log;
}

/** Check interval per host. RECHECK_MS applies after a failure. */
const CHECK_MS = 600_000;
const RECHECK_MS = 30_000;

export class PowerFence {
  readonly #options: PowerFenceOptions;
  readonly #checkAtMs = new Map<ServerId, number>();
  readonly #failures = new Map<ServerId, string>();

  constructor(options: PowerFenceOptions) {
    this.#options = options;
  }

  /** Never rejects. */
  async powerOff(server: ServerId): Promise<ActionResult> {
    // This monitor would die in the middle of the failover. Leave it to another leader.
    if (this.#isLocal(server)) return { isDone: false, reason: 'a monitor never powers off its own host' };
    const reason = await this.#run(this.#options.command, server);
    return reason === null ? { isDone: true, position: null } : { isDone: false, reason };
  }

  /** Called on every probe. Checks the server's host if a check is due. */
  maybeCheck(server: ServerId): void {
    const isDue = this.#options.timers.nowMs() >= (this.#checkAtMs.get(server) ?? Number.NEGATIVE_INFINITY);
    if (isDue && !this.#isLocal(server)) void this.#check(server);
  }

  /** Called when the server leaves the group. */
  forget(server: ServerId): void {
    this.#checkAtMs.delete(server);
    this.#failures.delete(server);
  }

  /** Failed checks. They are attached to the local server, because only its report reaches all monitors. */
  concerns(server: ServerId): readonly Concern[] {
    if (!this.#isLocal(server)) return [];
    return [...this.#failures].map(([other, reason]) => ({
      word: null,
      text:
        `${this.#options.address} may be unable to power off the host of ${other} (${reason}), and a failover ` +
        'would be blocked. Run power_fence.check on that monitor and fix the error.',
    }));
  }

  async #check(server: ServerId): Promise<void> {
    const { check, log, timers } = this.#options;
    this.#checkAtMs.set(server, Number.POSITIVE_INFINITY);
    const reason = await this.#run(check, server);
    if (!this.#checkAtMs.has(server)) return;
    this.#checkAtMs.set(server, timers.nowMs() + (reason === null ? CHECK_MS : RECHECK_MS));
    if (reason === null) return void this.#failures.delete(server);
    if (this.#failures.has(server)) return;
    this.#failures.set(server, reason);
    log.warn({ server, reason }, 'power fence check failed');
  }

  #run(args: readonly string[], server: ServerId): Promise<string | null> {
    const { host } = splitAddress(server);
    const command = args.map((arg) => arg.replaceAll('{host}', host));
    return this.#options.run(command, this.#options.timeoutMs);
  }

  #isLocal(server: ServerId): boolean {
    return splitAddress(server).host === this.#options.address;
  }
}
