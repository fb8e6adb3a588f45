/** The maximum delay of a replication stream. */
const LONGEST_MS = 100;

/** A server's recent writes and the offset before each, for replicas that receive them late. */
export class LatestWrites {
  readonly #writes: { readonly atMs: number; readonly beforeOffset: number }[] = [];

  note(now: number, beforeOffset: number): void {
    while ((this.#writes[0]?.atMs ?? now) < now - LONGEST_MS) this.#writes.shift();
    this.#writes.push({ atMs: now, beforeOffset });
  }

  /** The offset of the stream at `atMs`, given that it is `offset` now. */
  offsetAt(atMs: number, offset: number): number {
    return this.#writes.find((write) => write.atMs > atMs)?.beforeOffset ?? offset;
  }
}
