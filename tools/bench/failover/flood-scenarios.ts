import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { PORTS } from '../../local-hosts/free-ports.js';
import { pause } from '../../../src/platform/timers.js';
import { measureFault } from './failover-scenarios.js';
import { cpuMs, residentMb } from '../process-usage.js';
import type { BenchStage, Sample, Scenario } from '../scenario.js';

/** The default of Quorate. */
const USUAL_DOWN_AFTER_MS = 5000;
/** How long the flood lasts before the fault. */
const FLOOD_MS = 5000;

/** Strangers send requests to each monitor on 20 connections, without a pause. Then the master is killed. */
export const FLOOD_SCENARIOS: readonly Scenario[] = [
  floodFrom(1, 'flood', 'one address floods all monitors, then kill -9 of the master'),
  floodFrom(20, 'flood-20', '20 addresses flood all monitors, then kill -9 of the master'),
];

function floodFrom(senders: number, name: string, title: string): Scenario {
  return {
    name,
    title,
    downAfterMs: USUAL_DOWN_AFTER_MS,
    runsOf: (runs) => runs,
    measure: (stage) => measureFlood(stage, senders),
  };
}

async function measureFlood(stage: BenchStage, senders: number): Promise<readonly Sample[]> {
  const { cluster, timers } = stage;
  const targets = cluster.hosts.map(({ address }) => `${address}:${PORTS.resp}`);
  const script = join(import.meta.dirname, '../flooder.ts');
  const args = ['--import', 'tsx', script, '--senders', String(senders), ...targets];
  const flooder = spawn(process.execPath, args, { stdio: 'inherit' });
  const pid = flooder.pid ?? 0;
  // After Ctrl-C it would go on, and spoil the next measurement.
  const end = (): void => void flooder.kill('SIGKILL');
  process.once('exit', end);
  try {
    const beganMs = timers.nowMs();
    const samples = await measureFault(stage, async (_stage, { server }) => {
      await pause(timers, FLOOD_MS);
      server.kill('SIGKILL');
    });
    const share = (cpuMs(pid) / (timers.nowMs() - beganMs)) * 100;
    const monitors = cluster.hosts.map(({ monitor }) => residentMb(monitor.pid()));
    return [
      ...samples,
      { metric: 'memory of the largest monitor (RSS)', unit: 'MB', value: Math.max(...monitors) },
      { metric: 'processor of the flooder, of one core', unit: '%', value: share },
    ];
  } finally {
    process.off('exit', end);
    end();
  }
}
