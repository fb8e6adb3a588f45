/** A whole answer as it was sent, after which the connection was closed. */
export interface SentAnswer {
  readonly bytes: Buffer;
  /** Whether the same request would get the same answer now. */
  readonly isStillTrue: () => boolean;
}

/**
 * A load balancer sends the same bytes again and again, each time on a new connection. To repeat the answer costs much
 * less than to parse and route the request.
 */
export interface RepeatedAnswers {
  /** The answer to exactly these bytes; null if there is none that is still true. */
  find(request: Buffer): Buffer | null;
  keep(request: Buffer, answer: SentAnswer): void;
}

const MAX_ANSWERS = 256;
const MAX_REQUEST_BYTES = 1024;

/** An answer has the time in its header `Date`, in whole seconds. */
const LIFE_MS = 1000;

/** Starts empty. */
export function createRepeatedAnswers(nowMs: () => number): RepeatedAnswers {
  const kept = new Map<string, { readonly answer: SentAnswer; readonly untilMs: number }>();
  return {
    find: (request) => {
      const known = request.length > MAX_REQUEST_BYTES ? undefined : kept.get(request.toString('latin1'));
      return known !== undefined && nowMs() < known.untilMs && known.answer.isStillTrue() ? known.answer.bytes : null;
    },
    keep: (request, answer) => {
      if (request.length > MAX_REQUEST_BYTES) return;
      if (kept.size >= MAX_ANSWERS) kept.clear();
      kept.set(request.toString('latin1'), { answer, untilMs: nowMs() + LIFE_MS });
    },
  };
}
