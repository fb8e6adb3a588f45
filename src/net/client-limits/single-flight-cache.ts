// A cache for expensive responses. Concurrent requests for a key share one load, and the result lives ten times as long
// as the load took, which bounds the cost however often clients poll. Failures are not cached.

interface CacheOptions<T> {
  readonly load: (key: string) => Promise<T>;
  readonly nowMs: () => number;
  readonly minTtlMs?: number;
}

const TTL_FACTOR = 10;

export class SingleFlightCache<T> {
  readonly #options: CacheOptions<T>;
  readonly #entries = new Map<string, { readonly value: Promise<T>; expiresAtMs: number }>();

  constructor(options: CacheOptions<T>) {
    this.#options = options;
  }

  get(key: string): Promise<T> {
    const { load, nowMs, minTtlMs = 0 } = this.#options;
    const startMs = nowMs();
    const cached = this.#entries.get(key);
    if (cached !== undefined && startMs < cached.expiresAtMs) return cached.value;
    const entry = { value: load(key), expiresAtMs: Number.POSITIVE_INFINITY };
    this.#entries.set(key, entry);
    const expireIn = (ttlMs: number): void => {
      entry.expiresAtMs = nowMs() + ttlMs;
    };
    entry.value.then(
      () => expireIn(Math.max(minTtlMs, TTL_FACTOR * (nowMs() - startMs))),
      () => expireIn(0),
    );
    return entry.value;
  }

  invalidate(key: string): void {
    this.#entries.delete(key);
  }
}
