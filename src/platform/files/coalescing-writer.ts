// Coalesces writes of a value in which each version supersedes the last: one write is in flight, and at most one waits.

export class CoalescingWriter<T> {
  readonly #writeOne: (value: T) => Promise<void>;
  #running: Promise<void> | null = null;
  #pending: { value: T; readonly done: Promise<void> } | null = null;
  #isClosed = false;

  constructor(writeOne: (value: T) => Promise<void>) {
    this.#writeOne = writeOne;
  }

  /** Resolves once this value or a later one has been written. */
  write(value: T): Promise<void> {
    if (this.#isClosed) return Promise.reject(new Error('the store is closed'));
    if (this.#pending === null) return this.#running === null ? this.#start(value) : this.#enqueue(value);
    this.#pending.value = value;
    return this.#pending.done;
  }

  /** Rejects further writes and waits for those already accepted. */
  close(): Promise<void> {
    this.#isClosed = true;
    return this.settled();
  }

  /** Waits for the writes accepted so far. */
  async settled(): Promise<void> {
    await Promise.allSettled([this.#running, this.#pending?.done]);
  }

  #start(value: T): Promise<void> {
    this.#running = this.#writeOne(value).finally(() => {
      this.#running = null;
    });
    return this.#running;
  }

  #enqueue(value: T): Promise<void> {
    const writeNext = async (): Promise<void> => {
      await Promise.allSettled([this.#running]);
      this.#pending = null;
      await this.#start(pending.value);
    };
    const pending = { value, done: writeNext() };
    this.#pending = pending;
    return pending.done;
  }
}
