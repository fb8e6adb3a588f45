// A shared timeout for tests.

/** For things that should happen immediately, with room for a busy machine. The benchmarks measure actual speed. */
export const SOON_MS = 10_000;
