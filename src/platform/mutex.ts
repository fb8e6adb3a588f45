/** Starts each task when the earlier ones have ended, even if they failed; the first one at once. */
export type Mutex = <T>(work: () => Promise<T>) => Promise<T>;

/** For tasks that must not overlap. */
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
