// Shared timeouts for tests.

/** For things that should happen immediately, with room for a busy machine. The benchmarks measure actual speed. */
export const SOON_MS = 10_000;

/** For one request to a server or a monitor. A longer stall would cause a failover with the default settings anyway. */
export const REQUEST_TIMEOUT_MS = 5000;
