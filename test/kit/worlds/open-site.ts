// Opens a simulated cluster of whole monitors for a test.

import type { SimulatedSite } from '../../../tools/simulator/whole/site.js';

const TRACE_LINES = 60;

/** Starts nothing. See `run-ts.ts` for why the simulator is not imported statically. */
export async function openSite(hosts = 3, seed = 1): Promise<SimulatedSite> {
  const { SimulatedSite: Site } = await import('../../../tools/simulator/whole/site.js');
  return new Site({ hosts, seed });
}

/** Adds a hook that appends the end of the monitors' logs to the error of a failed test. */
export function explainFailure(site: () => SimulatedSite): void {
  afterEach(function () {
    const error = this.currentTest?.err;
    if (error !== undefined) error.stack = [error.stack, ...site().cluster.trace().slice(-TRACE_LINES)].join('\n');
  });
}
