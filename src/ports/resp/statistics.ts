// The counters in the Stats section of INFO. All are totals since startup.

export class Statistics {
  connections = 0;
  rejected = 0;
  commands = 0;
  errors = 0;
  #second = 0;
  #inThisSecond = 0;
  #inLastSecond = 0;

  /** `nowMs` is monotonic. */
  countCommand(nowMs: number): void {
    this.#advance(nowMs);
    this.#inThisSecond += 1;
    this.commands += 1;
  }

  /** The number of commands in the last full second. */
  commandsPerSecond(nowMs: number): number {
    this.#advance(nowMs);
    return this.#inLastSecond;
  }

  #advance(nowMs: number): void {
    const second = Math.floor(nowMs / 1000);
    if (second === this.#second) return;
    this.#inLastSecond = second === this.#second + 1 ? this.#inThisSecond : 0;
    this.#inThisSecond = 0;
    this.#second = second;
  }
}
