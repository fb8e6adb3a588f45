/** Answers that need files, other processes or much time, shared by all clients. */
export interface SharedAnswers<T> {
  /** The answer that was made a moment ago, or a new one. */
  get(key: string): Promise<T>;
  /** The answer is out of date: the next `get` makes a new one. */
  forget(key: string): void;
}

/** An answer is valid for this many times the time that it took to make. */
const LIFE_FACTOR = 10;

/** Makes one answer per key at a time. It is valid ten times as long as it took, so frequent questions cost little. */
export function createSharedAnswers<T>(options: {
  make: (key: string) => Promise<T>;
  nowMs: () => number;
  /** For answers that may be a little old: they are valid at least this long. */
  minLifeMs?: number;
}): SharedAnswers<T> {
  const { make, nowMs, minLifeMs = 0 } = options;
  const kept = new Map<string, { readonly answer: Promise<T>; untilMs: number }>();

  const begin = (key: string): Promise<T> => {
    const beganAtMs = nowMs();
    const entry = { answer: make(key), untilMs: Number.POSITIVE_INFINITY };
    kept.set(key, entry);
    entry.answer.then(
      () => {
        entry.untilMs = nowMs() + Math.max(minLifeMs, LIFE_FACTOR * (nowMs() - beganAtMs));
      },
      () => {
        entry.untilMs = nowMs();
      },
    );
    return entry.answer;
  };
  return {
    get: (key) => {
      const last = kept.get(key);
      return last !== undefined && nowMs() < last.untilMs ? last.answer : begin(key);
    },
    forget: (key) => void kept.delete(key),
  };
}
