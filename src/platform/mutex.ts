// Mutual exclusion for asynchronous tasks.

/** Runs each task once the previous one has settled, or synchronously if there is none. */
export type Mutex = <T>(work: () => Promise<T>) => Promise<T>;

export function createMutex(): Mutex {
  let last: Promise<unknown> | null = null;
  return (work) => {
    const next = last === null ? work() : last.then(work, work);
    last = next;
    const end = (): void => {
      if (last === next) last = null;
    };
    next.then(end, end);
    return next;
  };
}

/** Like a mutex, but runs up to `max` tasks at a time. */
export function createSemaphore(max: number): Mutex {
  const waiting: (() => void)[] = [];
  let running = 0;
  return async (work) => {
    if (running < max) running += 1;
    else await new Promise<void>((resolve) => void waiting.push(resolve));
    try {
      return await work();
    } finally {
      const next = waiting.shift();
      if (next === undefined) running -= 1;
      else next();
    }
  };
}
