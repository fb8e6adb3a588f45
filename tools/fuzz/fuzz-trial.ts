import { PORTS } from '../local-hosts/free-ports.js';
import { longestGapMs } from '../local-hosts/writer/write-log.js';
import { systemTimers as timers } from '../../src/platform/timers.js';
import { Bed, PASSWORD } from '../../test/kit/process/bed.js';
import { runFuzz, type FuzzFigures, type FuzzPlan } from './fuzz-run.js';

/** The result for a monitor and its master. */
export interface FuzzVerdict extends FuzzFigures {
  /** What went wrong; empty if nothing did. */
  readonly faults: readonly string[];
  /** The longest time in which a client of the master could not write. */
  readonly longestGapMs: number;
}

/** Limits that must hold, whatever is sent. */
const LIMITS = { pingP99Ms: 1000, largestMb: 150, gapMs: 3000 };

/** Three servers and their monitors, a client that writes all the time, and inputs for the monitor beside the master. */
export async function tryFuzz(
  net: number,
  plan: Pick<FuzzPlan, 'seed' | 'inputs' | 'onProgress'>,
): Promise<FuzzVerdict> {
  const bed = new Bed(net);
  try {
    await bed.start({ hasSecret: true });
    const writer = bed.writer();
    const fromMs = timers.nowMs() + 1000;
    const monitor = bed.monitor(1);
    const pid = monitor.pid();
    const address = bed.address(1);
    const ports = { RESP: PORTS.resp, HTTP: PORTS.http };
    const figures = await runFuzz({ ...plan, address, ports, pid, password: PASSWORD });
    await bed.redis(1, 'SET', 'after', 'all');
    const gapMs = longestGapMs(writer.log, { fromMs, toMs: timers.nowMs() });
    const errors = bed
      .log(1)
      .split('\n')
      .filter((line) => line.includes('"level":50'));
    const faults = [
      ...(monitor.isAlive() && monitor.pid() === pid ? [] : [`the monitor has ended: ${monitor.lastWords()}`]),
      ...(errors.length === 0 ? [] : [`the log has ${errors.length} errors, the first: ${errors[0]}`]),
      ...(figures.largestMb <= LIMITS.largestMb ? [] : [`the monitor grew to more than ${LIMITS.largestMb} MB`]),
      ...(figures.pingP99Ms <= LIMITS.pingP99Ms ? [] : [`others waited longer than ${LIMITS.pingP99Ms} ms`]),
      ...(gapMs <= LIMITS.gapMs ? [] : [`the master took no writes for longer than ${LIMITS.gapMs} ms`]),
    ];
    return { ...figures, faults, longestGapMs: gapMs };
  } finally {
    await bed.close();
  }
}
