// Sweeps try one test at many points. The short suites, such as those of `npm test`, try only some of the points.

const IS_SHORT = process.env['SHORT_TESTS'] === '1';

/** The step or count for this run. */
export function bySuite({ short, long }: { readonly short: number; readonly long: number }): number {
  return IS_SHORT ? short : long;
}
