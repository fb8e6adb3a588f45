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
