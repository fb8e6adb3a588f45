// The scenarios of the split-brain benchmark: what happens to the master while clients write on both sides.

import { pause, systemTimers as timers } from '../../../src/platform/timers.js';
import { sharedNowMs } from '../../../test/kit/lab/clients/client-plan.js';
import { between } from '../../../test/kit/lab/hosts/cut.js';
import type { Lab } from '../../../test/kit/lab/lab.js';
import { closeServerPort, floodMonitors, slowDisks, stopSaving } from '../../../test/kit/lab/persistent-faults.js';

export interface SplitScenario {
  readonly name: string;
  readonly title: string;
  /** The maximum number of runs with Quorate. */
  readonly maxRuns: number;
  /** The maximum number of runs with redis-sentinel. */
  readonly maxSentinelRuns: number;
  /** @returns the reference time for all measurements, on the shared clock */
  fault(lab: Lab, master: number): Promise<number>;
  /** Runs after the measurement, before the faults are repaired. */
  aftermath(lab: Lab, master: number, faultMs: number): Promise<void>;
}

/** From the monitor's death or hang until the partition; longer than a lease. */
const KNOWN_MS = 2500;
const HUNG_MS = 20_000;
const WOKEN_MS = 2000;

export const SPLIT_SCENARIOS: readonly SplitScenario[] = [
  scenario('cut', "master's host partitioned", { maxRuns: 100, fault: async (lab, master) => cutOff(lab, master) }),
  scenario('hung', 'master hung, resumed after 20 s', {
    maxRuns: 100,
    fault: async (lab, master) => lab.signalServer(master, 'SIGSTOP'),
    aftermath: async (lab, master, faultMs) => {
      await pause(timers, Math.max(0, faultMs + HUNG_MS - sharedNowMs()));
      lab.signalServer(master, 'SIGCONT');
      await pause(timers, WOKEN_MS);
    },
  }),
  scenario(
    'monitor-killed',
    "its monitor killed, 2.5 s later master's host partitioned",
    withoutMonitor('SIGKILL', KNOWN_MS),
  ),
  scenario(
    'monitor-hung',
    "its monitor hung, 2.5 s later master's host partitioned",
    withoutMonitor('SIGSTOP', KNOWN_MS),
  ),
  scenario(
    'monitor-killed-at-once',
    "its monitor killed and master's host partitioned at once",
    withoutMonitor('SIGKILL', 0),
  ),
  scenario(
    'monitor-hung-at-once',
    "its monitor hung and master's host partitioned at once",
    withoutMonitor('SIGSTOP', 0),
  ),
];

type Parts = Pick<SplitScenario, 'maxRuns' | 'fault'> & Partial<SplitScenario>;

function scenario(name: string, title: string, parts: Parts): SplitScenario {
  return { name, title, maxSentinelRuns: 2, aftermath: async () => undefined, ...parts };
}

function withoutMonitor(signal: 'SIGKILL' | 'SIGSTOP', earlierMs: number): Parts {
  return {
    maxRuns: 100,
    maxSentinelRuns: 1,
    fault: async (lab, master) => {
      lab.host(master).monitor.kill(signal);
      if (earlierMs > 0) await pause(timers, earlierMs);
      return cutOff(lab, master);
    },
  };
}

function cutOff(lab: Lab, master: number): number {
  const beganMs = lab.cut(between([master], lab.others(master)));
  const tookMs = sharedNowMs() - beganMs;
  if (tookMs > 200) throw new Error(`partitioning took ${tookMs.toFixed(0)} ms, too long to know when it took effect`);
  return beganMs;
}

/** How long the fault is in effect before the master is lost. */
const EARLIER_MS = 3000;

/** The master is lost during an everyday fault that persists. */
export const PERSISTENT_FAULT_SCENARIOS: readonly SplitScenario[] = [
  persistent(
    'slow-disks',
    '150 ms added to each fsync of the monitors, then kill -9 of the master',
    async (lab, master) => {
      slowDisks(lab);
      await pause(timers, EARLIER_MS);
      return lab.signalServer(master, 'SIGKILL');
    },
  ),
  persistent(
    'closed-port',
    "a firewall closes port 6379 of the master's host, 26379 stays open",
    async (lab, master) => {
      return closing(lab, master);
    },
  ),
  persistent(
    'flood',
    'a client floods the monitors with expensive requests, then kill -9 of the master',
    async (lab, master) => {
      floodMonitors(lab);
      await pause(timers, EARLIER_MS);
      return lab.signalServer(master, 'SIGKILL');
    },
  ),
  persistent('cannot-save', 'the master can no longer save and refuses writes', async (lab, master) => {
    const beganMs = sharedNowMs();
    await stopSaving(lab, master);
    return beganMs;
  }),
  persistent('all-at-once', 'slow disks, a flood, and then a closed port', async (lab, master) => {
    slowDisks(lab);
    floodMonitors(lab);
    await pause(timers, EARLIER_MS);
    return closing(lab, master);
  }),
];

function persistent(name: string, title: string, fault: SplitScenario['fault']): SplitScenario {
  return { name, title, maxRuns: 100, maxSentinelRuns: 100, fault, aftermath: async () => undefined };
}

function closing(lab: Lab, master: number): number {
  const beganMs = sharedNowMs();
  closeServerPort(lab, master);
  return beganMs;
}
