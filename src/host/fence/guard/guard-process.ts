// The work of `quorate-fence`: it keeps the deadline of each local master, and stops the writes of one whose monitor has
// not renewed its lease.

import type { Socket } from 'node:net';
import { Countdown, TOO_LATE, type Refusal } from '../../../engines/contract/guard.js';
import { createMutex } from '../../../platform/mutex.js';
import type { LineCoprocess } from '../../../platform/processes/coprocess.js';
import { readProcStat } from '../../../platform/processes/proc-stat.js';
import { uptimeAfter } from '../../../platform/processes/uptime.js';
import type { Cancel, Timers } from '../../../platform/timers.js';
import { askToRefuse } from './ask-to-refuse.js';
import { onEachMessage, requestSchema, type GuardRequest } from './protocol.js';

export interface GuardProcessOptions {
  readonly timers: Timers;
  /** `quorate-process`, which finds the process of a server, and can signal that of another user. */
  readonly processes: Pick<LineCoprocess, 'ask'>;
  readonly say: (text: string) => void;
  /** Called whenever the guard may have become idle. */
  readonly onChange: () => void;
}

/** How often a guard without a monitor looks whether its servers still run. */
const WATCH_EVERY_MS = 100;

export class GuardProcess {
  readonly #options: GuardProcessOptions;
  readonly #servers = new Map<string, GuardedServer>();
  readonly #monitors = new Set<Socket>();
  readonly #inTurn = createMutex();
  #cancelWatch: Cancel | null = null;

  constructor(options: GuardProcessOptions) {
    this.#options = options;
  }

  get hasMonitor(): boolean {
    return this.#monitors.size > 0;
  }

  get isArmed(): boolean {
    return [...this.#servers.values()].some(({ countdown }) => countdown.isRunning);
  }

  serve(socket: Socket): void {
    this.#monitors.add(socket);
    this.#cancelWatch?.();
    onEachMessage(socket, requestSchema, (request) => {
      void this.#execute(request).then((failure) => socket.write(`${JSON.stringify({ id: request.id, failure })}\n`));
    });
    socket.on('error', () => socket.destroy()).once('close', () => void this.#onClose(socket));
  }

  /** The deadline is set even if the request fails: the server may still be willing to refuse writes. */
  async #execute({ server, order }: GuardRequest): Promise<string | null> {
    if (order === null) {
      this.#servers.get(server)?.countdown.set(null);
      this.#servers.delete(server);
      return null;
    }
    const guarded = this.#servers.get(server) ?? new GuardedServer(server, order.refusal, this.#options);
    this.#servers.set(server, guarded);
    guarded.refusal = order.refusal;
    if (order.deadline === undefined) {
      // The renewal of a running deadline must not wait for the search.
      if (!guarded.countdown.isRunning) await guarded.identify();
      return null;
    }
    guarded.countdown.set(order.deadline);
    if (order.deadline === null) {
      // A failover would wait for this search. One runs at a time, so that no renewal waits for many.
      if (order.refusal.processId > 0) void this.#inTurn(() => guarded.identify());
      return null;
    }
    const obstacle = await guarded.identify();
    if (obstacle !== null) return `quorate-fence could not suspend it: ${obstacle}`;
    return guarded.countdown.hasExpired ? TOO_LATE : null;
  }

  /** The monitor may have unfenced a new process since its last renewal. Any later one starts fenced, and stays so. */
  async #onClose(socket: Socket): Promise<void> {
    this.#monitors.delete(socket);
    const armed = [...this.#servers.values()].filter(({ countdown }) => countdown.isRunning);
    await Promise.all(armed.map((guarded) => guarded.identify()));
    this.#watch();
  }

  #watch(): void {
    const { timers, onChange } = this.#options;
    this.#cancelWatch?.();
    if (this.hasMonitor) return;
    for (const guarded of this.#servers.values()) if (guarded.isGone()) guarded.countdown.set(null);
    if (this.isArmed) this.#cancelWatch = timers.after(WATCH_EVERY_MS, () => this.#watch());
    onChange();
  }
}

/** With many servers, the requests wait for each other. */
const PROCESS_REQUEST_MS = 10_000;

class GuardedServer {
  readonly countdown: Countdown;
  refusal: Refusal;
  readonly #server: string;
  readonly #options: GuardProcessOptions;
  /** The process that was last seen to listen at the server's address. Its start time is null if /proc hides it. */
  #process: { readonly pid: number; readonly startTicks: number | null } | null = null;
  /** What the server had reported at that time. A process that has been replaced may linger, as a zombie does. */
  #reportedId = 0;
  #isAbsent = false;
  #search: Promise<string | null> | null = null;

  constructor(server: string, refusal: Refusal, options: GuardProcessOptions) {
    const { timers, say, onChange } = options;
    this.#server = server;
    this.#options = options;
    this.refusal = refusal;
    this.countdown = new Countdown({
      timers,
      ask: (timeoutMs) => askToRefuse(this.refusal, { timers, timeoutMs }),
      suspend: () => this.#suspend(),
      onExpired: (method) => {
        const outcome = method === 'refuse' ? 'refuses writes' : this.#isAbsent ? 'is not running' : 'was suspended';
        say(`the lease of ${server} was not renewed: the server ${outcome}`);
        onChange();
      },
    });
  }

  /** Finds the server's current process. Resolves with null if that can be suspended, and otherwise with the reason. */
  identify(): Promise<string | null> {
    if (this.#isAlive() && this.#reportedId === this.refusal.processId) return Promise.resolve(null);
    return (this.#search ??= this.#find().finally(() => void (this.#search = null)));
  }

  /** As of the last `identify`. */
  isGone(): boolean {
    const isVisible = typeof this.#process?.startTicks === 'number';
    return this.#search === null && (this.#isAbsent || (isVisible && !this.#isAlive()));
  }

  #isAlive(): boolean {
    return this.#process !== null && readProcStat(this.#process.pid)?.startTicks === this.#process.startTicks;
  }

  /** The reported PID is tried first, because a search of all processes is slow on a host with many servers. */
  async #find(): Promise<string | null> {
    const { processId } = this.refusal;
    const isReported = readProcStat(processId) !== null && (await this.#ask('inspect', processId)).isDone;
    const { isDone, detail } = isReported ? { isDone: true, detail: String(processId) } : await this.#ask('find');
    const pid = Number(detail);
    this.#process = isDone ? { pid, startTicks: readProcStat(pid)?.startTicks ?? null } : null;
    this.#reportedId = processId;
    this.#isAbsent = detail === NOT_LISTENING;
    return isDone ? null : detail;
  }

  async #suspend(): Promise<boolean> {
    if (!this.#isAlive()) await this.identify();
    if (this.#process === null) return this.#isAbsent;
    if (!this.countdown.hasExpired) return false;
    const { pid } = this.#process;
    try {
      return process.kill(pid, 'SIGSTOP');
    } catch {
      // It belongs to another user.
      return (await this.#ask('suspend', pid)).isDone;
    }
  }

  async #ask(verb: 'find' | 'inspect' | 'suspend', pid?: number): Promise<{ isDone: boolean; detail: string }> {
    const words = [verb, this.#server, ...(pid === undefined ? [] : [pid, uptimeAfter(PROCESS_REQUEST_MS)])];
    const answer = await this.#options.processes.ask(words.join(' '), PROCESS_REQUEST_MS);
    if (!answer.isAnswered) return { isDone: false, detail: answer.reason };
    return { isDone: answer.line.startsWith('done '), detail: answer.line.replace(/^\S+ /, '') };
  }
}

/** The reply of `quorate-process` to `find`. */
const NOT_LISTENING = 'nothing is listening there';
