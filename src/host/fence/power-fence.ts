// Power fencing: the operator's command switches off the host of a lost master. The core decides when
// (sentinel/failover/power-fence.ts). A second command verifies beforehand that this would work.
import type { ActionResult, Concern, ServerId } from '../../../sentinel/index.js';
import { splitAddress } from '../../platform/endpoint/host-port.js';
import type { Log } from '../../platform/log.js';
import type { RunCommand } from '../../platform/processes/run-command.js';
import type { Timers } from '../../platform/timers.js';

export interface PowerFenceOptions {
  /** `{host}` in an argument stands for the address of a host. */
  readonly command: readonly string[];
  readonly check: readonly string[];
  readonly timeoutMs: number;
  /** The address of this host. */
  readonly address: string;
  readonly run: RunCommand;
  readonly timers: Timers;
  readonly log: Log;
}

/** Time between two checks of a host, and after a failure. */
const CHECK_MS = 600_000;
const RECHECK_MS = 30_000;

/** The power fence of one group. */
export class PowerFence {
  readonly #options: PowerFenceOptions;
  readonly #checkAtMs = new Map<ServerId, number>();
  readonly #failures = new Map<ServerId, string>();

  constructor(options: PowerFenceOptions) {
    this.#options = options;
  }

  /** Switches the host of the server off. Never rejects. */
  async powerOff(server: ServerId): Promise<ActionResult> {
    // The monitor would end in the middle of the failover. Another leader can do it.
    if (this.#isHere(server)) return { isDone: false, reason: 'a monitor does not switch off its own host' };
    const reason = await this.#run(this.#options.command, server);
    return reason === null ? { isDone: true, position: null } : { isDone: false, reason };
  }

  /** To be called whenever a server is probed. Starts the check of its host if that is due. */
  maybeCheck(server: ServerId): void {
    const isDue = this.#options.timers.nowMs() >= (this.#checkAtMs.get(server) ?? Number.NEGATIVE_INFINITY);
    if (isDue && !this.#isHere(server)) void this.#check(server);
  }

  /** The server has left the group. */
  forget(server: ServerId): void {
    this.#checkAtMs.delete(server);
    this.#failures.delete(server);
  }

  /** The failed checks. They are reported with the server on this host, because only that report reaches all monitors. */
  concerns(server: ServerId): readonly Concern[] {
    if (!this.#isHere(server)) return [];
    return [...this.#failures].map(([other, reason]) => ({
      word: null,
      text:
        `${this.#options.address} may be unable to switch off the host of ${other} (${reason}), and a failover ` +
        'would wait for that. Repair what power_fence.check needs.',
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
    log.warn({ server, reason }, 'the check of the power fence failed');
  }

  #run(words: readonly string[], server: ServerId): Promise<string | null> {
    const { host } = splitAddress(server);
    const command = words.map((word) => word.replaceAll('{host}', host));
    return this.#options.run(command, this.#options.timeoutMs);
  }

  #isHere(server: ServerId): boolean {
    return splitAddress(server).host === this.#options.address;
  }
}
