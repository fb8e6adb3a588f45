// Scenarios that flood every monitor's RESP port over 20 unauthenticated connections, and then kill the master.

import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { PORTS } from '../../local-hosts/free-ports.js';
import { pause } from '../../../src/platform/timers.js';
import { measureFault } from './faults.js';
import { cpuMs, residentMb } from '../process-usage.js';
import type { Sample } from '../report.js';
import { DEFAULT_DOWN_AFTER_MS, type BenchContext, type Scenario } from './scenario.js';

/** How long the flood lasts before the fault. */
const FLOOD_MS = 5000;

export const FLOOD_SCENARIOS: readonly Scenario[] = [
  floodFrom(1, 'flood', 'one address floods all monitors, then kill -9 of the master'),
  floodFrom(20, 'flood-20', '20 addresses flood all monitors, then kill -9 of the master'),
];

function floodFrom(senders: number, name: string, title: string): Scenario {
  return {
    name,
    title,
    downAfterMs: DEFAULT_DOWN_AFTER_MS,
    runsOf: (runs) => runs,
    measure: (context) => measureFlood(context, senders),
  };
}

async function measureFlood(context: BenchContext, senders: number): Promise<readonly Sample[]> {
  const { cluster, timers } = context;
  const targets = cluster.hosts.map(({ address }) => `${address}:${PORTS.resp}`);
  const script = join(import.meta.dirname, '../load/resp-flood.ts');
  const args = ['--import', 'tsx', script, '--senders', String(senders), ...targets];
  const flooder = spawn(process.execPath, args, { stdio: 'inherit' });
  const pid = flooder.pid ?? 0;
  // Otherwise the flood would outlive Ctrl-C and distort the next measurement.
  const end = (): void => void flooder.kill('SIGKILL');
  process.once('exit', end);
  try {
    const beganMs = timers.nowMs();
    const samples = await measureFault(context, async (_context, { server }) => {
      await pause(timers, FLOOD_MS);
      server.kill('SIGKILL');
    });
    const share = (cpuMs(pid) / (timers.nowMs() - beganMs)) * 100;
    const monitors = cluster.hosts.map(({ monitor }) => residentMb(monitor.pid()));
    return [
      ...samples,
      { metric: 'RSS of the largest monitor', unit: 'MB', value: Math.max(...monitors) },
      { metric: 'CPU of the flooder, of one core', unit: '%', value: share },
    ];
  } finally {
    process.off('exit', end);
    end();
  }
}
