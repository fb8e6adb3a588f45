// One run of the scale benchmark, in a network namespace of its own. Prints each reading as a line of JSON.

import { cpSync, existsSync, renameSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { pause, pollUntil, systemTimers as timers } from '../../../src/platform/timers.js';
import { beginLab } from '../../../test/kit/lab/hosts/lifecycle.js';
import { requireMonitors, startCluster, type Cluster } from './cluster.js';
import type { RunPlan } from './plan.js';
import type { Reading } from './results.js';
import { MEASUREMENTS, settleMsOf, start } from './scenarios.js';

process.exit(await run(JSON.parse(process.argv[2] ?? '') as RunPlan));

async function run(plan: RunPlan): Promise<number> {
  const { dir } = beginLab();
  try {
    const cluster = await startCluster(plan, dir);
    print(await start(cluster));
    for (const scenario of plan.scenarios) {
      await pause(timers, settleMsOf(scenario));
      if (plan.isProfiled) signalProfilers(cluster);
      print(await MEASUREMENTS[scenario](cluster));
      requireMonitors(cluster);
      if (plan.isProfiled) await saveProfiles(cluster, scenario);
    }
    return 0;
  } catch (error) {
    process.stdout.write(`${JSON.stringify(String(error))}\n`);
    return 1;
  } finally {
    const filter = (path: string) =>
      /\.(?:log|cpuprofile|yaml|conf)$/.test(path) || statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
    if (plan.keepDir !== null) cpSync(dir, plan.keepDir, { recursive: true, filter });
  }
}

function print(readings: readonly Reading[]): void {
  for (const reading of readings) process.stdout.write(`${JSON.stringify(reading)}\n`);
}

function signalProfilers({ hosts }: Cluster): void {
  for (const { monitor } of hosts) monitor.kill('SIGURG');
}

async function saveProfiles(cluster: Cluster, scenario: string): Promise<void> {
  signalProfilers(cluster);
  for (const { dir } of cluster.hosts) {
    const file = join(dir, 'latest.cpuprofile');
    await pollUntil(timers, () => existsSync(file), { timeoutMs: cluster.plan.timeoutMs, everyMs: 100 });
    renameSync(file, join(dir, `${scenario}.cpuprofile`));
  }
}
