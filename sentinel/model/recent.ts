// A sliding window of latency samples.

/** In ms, newest first. */
export type Recent = readonly number[];

/** How many measurements are remembered, and how many are needed for a result. */
const MAX = 5;
const MIN = 3;

/** The measurements with a new one added. */
export function measured(recent: Recent, ms: number): Recent {
  return [ms, ...recent.slice(0, MAX - 1)];
}

/** The median of the measurements; 0 until there are enough. */
export function medianOf(recent: Recent): number {
  if (recent.length < MIN) return 0;
  return recent.toSorted((a, b) => a - b)[Math.floor(recent.length / 2)] ?? 0;
}

/**
 * The shortest of the latest measurements; 0 until there are enough. A stall or a pause does not change it, and a
 * lasting change shows after some measurements.
 */
export function usualOf(recent: Recent): number {
  return recent.length < MIN ? 0 : Math.min(...recent);
}

/** The longest measurement but one; 0 if there are fewer than two. */
export function secondLongestOf(recent: Recent): number {
  return recent.toSorted((a, b) => b - a)[1] ?? 0;
}
