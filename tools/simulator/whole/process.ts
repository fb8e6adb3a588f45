// A process on a simulated host. Everything that reaches its code passes through here, so it can be stopped or killed.

import type { Timers } from '../../../src/platform/timers.js';
import type { VirtualClock } from './virtual-clock.js';

export class SimulatedProcess implements Timers {
  /** The last octet of its host's address. */
  readonly n: number;
  readonly #clock: VirtualClock;
  readonly #exitListeners = new Set<() => void>();
  /** What has become due while the process is stopped; null while it runs. */
  #backlog: (() => void)[] | null = null;
  #isAlive = true;

  constructor(clock: VirtualClock, n: number) {
    this.#clock = clock;
    this.n = n;
  }

  get isAlive(): boolean {
    return this.#isAlive;
  }

  nowMs(): number {
    return this.#clock.nowMs();
  }

  after(ms: number, run: () => void): () => void {
    let isCancelled = false;
    const cancel = this.#clock.after(ms, () => this.deliver(() => (isCancelled ? undefined : run())));
    return () => {
      isCancelled = true;
      cancel();
    };
  }

  /** Runs code of the process now, or when the process continues, or never if it has exited. */
  deliver(run: () => void): void {
    if (this.#backlog !== null) this.#backlog.push(run);
    else if (this.#isAlive) run();
  }

  /**
   * Models a system call or a request to a local program, which takes effect after `ms` unless the process has exited.
   * The promise rejects with whatever `perform` throws.
   */
  call<T>(ms: number, perform: () => T): Promise<T> {
    return new Promise<() => T>((resolve) =>
      this.#clock.later(ms, () => {
        if (!this.#isAlive) return;
        const outcome = capture(perform);
        this.deliver(() => resolve(outcome));
      }),
    ).then((outcome) => outcome());
  }

  /**
   * Begins the code of the process in an event of its own. Programs read real files when they start, and would otherwise
   * race each other in real time.
   */
  begin<T>(main: () => Promise<T>): Promise<T> {
    return this.#clock.run(this.call(0, () => undefined).then(main));
  }

  /** Like SIGSTOP. */
  suspend(): void {
    this.#backlog ??= [];
  }

  /** Like SIGCONT. */
  resume(): void {
    const backlog = this.#backlog ?? [];
    this.#backlog = null;
    for (const run of backlog) this.#clock.later(0, () => this.deliver(run));
  }

  /** Like SIGKILL. */
  kill(): void {
    this.#isAlive = false;
    this.#backlog = null;
    for (const listener of this.#exitListeners) listener();
    this.#exitListeners.clear();
  }

  /** For what the kernel cleans up. Returns the unsubscribe function. */
  onExit(listener: () => void): () => void {
    this.#exitListeners.add(listener);
    return () => this.#exitListeners.delete(listener);
  }
}

/** Calls `perform` now. The returned function returns its result, or throws its error. */
function capture<T>(perform: () => T): () => T {
  try {
    const result = perform();
    return () => result;
  } catch (error) {
    return () => {
      throw error;
    };
  }
}
