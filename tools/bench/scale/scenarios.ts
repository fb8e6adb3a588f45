// The measurements of the scale benchmark.

import { join } from 'node:path';
import { pause, pollUntil, systemTimers as timers } from '../../../src/platform/timers.js';
import { sharedNowMs } from '../../../test/kit/lab/clients/client-plan.js';
import { between } from '../../../test/kit/lab/hosts/cut.js';
import { startOn } from '../../../test/kit/lab/hosts/lab-host.js';
import { waitUntil } from '../../local-hosts/deadline.js';
import { PORTS } from '../../local-hosts/free-ports.js';
import { newRedisClient } from '../../local-hosts/redis-client.js';
import { descendantsCpuMs, exactCpuMs, residentMb } from '../process-usage.js';
import { median } from '../report.js';
import { hearSwitches, keepWriting } from './clients.js';
import { requireMonitors, type Cluster } from './cluster.js';
import { monitorObstacle } from './monitors.js';
import { addressOf, FIRST_HOST, groupsOf, HOSTS, nameOf, type RunPlan, type Scenario } from './plan.js';
import type { Reading } from './results.js';
import { watchWritability, type Span } from './writability.js';

export const MEASUREMENTS: Readonly<Record<Scenario, (cluster: Cluster) => Promise<readonly Reading[]>>> = {
  idle,
  busy,
  restart,
  kill,
  cut,
};

const OTHER_HOSTS = HOSTS.filter((host) => host !== FIRST_HOST);
/** redis-sentinel must have read each replica's INFO before it can promote one, and Quorate's start must be over. */
const SETTLE_MS = 15_000;
/** About 25 s after its start, V8 compacts the heap once. That is not a cost at rest. */
const REST_MS = 45_000;
const [LOOKUP_EVERY_MS, MAX_LOOKUP_SPAN_MS] = [5, 10_000];
/** How long old masters are observed after the last promotion. */
const AFTERMATH_MS = 3000;

/** How long the cluster is left alone before the scenario. */
export function settleMsOf(scenario: Scenario): number {
  return scenario === 'idle' ? REST_MS : SETTLE_MS;
}

export async function start(cluster: Cluster): Promise<readonly Reading[]> {
  const { plan, startedMs } = cluster;
  const { writers, stop } = writeToMasters(plan, Math.min(1000, 100 + plan.groups));
  const missing = () => {
    requireMonitors(cluster);
    const waiting = writers.filter(({ accepted }) => accepted === null).length;
    return waiting === 0 ? monitorObstacle(plan) : `${waiting} masters have accepted no write`;
  };
  const everyMs = 100 + plan.groups / 2;
  await waitUntil({ what: 'all groups to be healthy', timeoutMs: plan.timeoutMs, timers, missing, everyMs });
  stop();
  return [{ metric: 'start', value: (sharedNowMs() - startedMs) / 1000 }];
}

/** Each master gets one write a second. No client asks the monitors while their CPU time is measured. */
async function idle({ plan, hosts }: Cluster): Promise<readonly Reading[]> {
  const pids = hosts.map(({ monitor }) => monitor.pid());
  const switches = await hearSwitches();
  const { writers, stop } = writeToMasters(plan, 1000);
  const percentsOf = async (cpuMsOf: (pid: number) => number): Promise<readonly number[]> => {
    const [startMs, before] = [timers.nowMs(), pids.map(cpuMsOf)];
    await pause(timers, plan.spanMs);
    return pids.map((pid, place) => (100 * (cpuMsOf(pid) - (before[place] ?? 0))) / (timers.nowMs() - startMs));
  };
  const [own, helpers] = await Promise.all([percentsOf(exactCpuMs), percentsOf(descendantsCpuMs)]);
  const rss = Math.max(...pids.map(residentMb));
  const lookups = (await timeLookups(plan)).toSorted((a, b) => a - b);
  stop();
  switches.stop();
  return [
    { metric: 'cpu', value: own.reduce((sum, each) => sum + each) / own.length },
    { metric: 'maxCpu', value: Math.max(...own) },
    { metric: 'helperCpu', value: Math.max(...helpers) },
    { metric: 'rss', value: rss },
    { metric: 'lookup', value: lookups[Math.floor(0.99 * lookups.length)] ?? Number.NaN },
    { metric: 'idleRefusing', value: writers.filter(({ refused }) => refused > 0).length },
    { metric: 'idleFailovers', value: switches.heardMs.size },
  ];
}

async function timeLookups({ groups, spanMs, timeoutMs }: RunPlan): Promise<readonly number[]> {
  const times: number[] = [];
  for (const host of HOSTS) {
    const limits = { connectTimeoutMs: timeoutMs, commandTimeoutMs: timeoutMs };
    const client = newRedisClient({ address: addressOf(host), port: PORTS.resp, ...limits });
    await client.connect();
    const endMs = timers.nowMs() + Math.min(spanMs, MAX_LOOKUP_SPAN_MS) / HOSTS.length;
    while (timers.nowMs() < endMs) {
      const askedMs = timers.nowMs();
      await client.call('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', nameOf(times.length % groups));
      times.push(timers.nowMs() - askedMs);
      await pause(timers, LOOKUP_EVERY_MS);
    }
    client.disconnect();
  }
  return times;
}

/** Each loop has its own session, as each monitor has, so that the kernel's automatic groups favor neither. */
async function busy({ plan, network, hosts }: Cluster): Promise<readonly Reading[]> {
  const switches = await hearSwitches();
  const { writers, stop } = writeToMasters(plan, 1000);
  const cwd = hosts[0]?.dir ?? '';
  const launch = {
    name: 'loop',
    command: 'sh',
    args: ['-c', 'while :; do :; done'],
    cwd,
    logFile: join(cwd, 'loop.log'),
  };
  const loops = await Promise.all(Array.from({ length: plan.loops }, () => startOn(network, FIRST_HOST, launch)));
  await pause(timers, plan.spanMs);
  for (const loop of loops) loop.kill('SIGKILL');
  stop();
  switches.stop();
  return [
    { metric: 'busyRefused', value: writers.reduce((sum, { refused }) => sum + refused, 0) },
    { metric: 'busyFailovers', value: switches.heardMs.size },
  ];
}

/** Restarts the monitor of the masters' host, with the signal that its systemd unit would send. */
async function restart({ plan, hosts }: Cluster): Promise<readonly Reading[]> {
  const monitor = hosts[FIRST_HOST - 1]?.monitor;
  const switches = await hearSwitches(OTHER_HOSTS);
  const { writers, stop } = writeToMasters(plan, Math.min(1000, 100 + plan.groups));
  const fromMs = sharedNowMs();
  monitor?.kill(plan.monitor === 'quorate' ? 'SIGUSR2' : 'SIGTERM');
  await monitor?.ended();
  await monitor?.restart();
  const [what, missing] = ['all groups to be healthy again', () => monitorObstacle(plan)];
  await waitUntil({ what, timeoutMs: plan.timeoutMs, timers, missing, everyMs: 1000 + plan.groups });
  const seconds = (sharedNowMs() - fromMs) / 1000;
  await pause(timers, plan.downAfterMs);
  stop();
  switches.stop();
  return [
    { metric: 'restart', value: seconds },
    { metric: 'restartRefusing', value: writers.filter(({ refused }) => refused > 0).length },
    { metric: 'restartFailovers', value: switches.heardMs.size },
  ];
}

function kill(cluster: Cluster): Promise<readonly Reading[]> {
  return recover(cluster, 'kill', () => {
    const faultMs = sharedNowMs();
    for (const server of cluster.hosts[FIRST_HOST - 1]?.servers ?? []) server.kill('SIGKILL');
    return faultMs;
  });
}

/** The client still reaches both sides. */
function cut(cluster: Cluster): Promise<readonly Reading[]> {
  return recover(cluster, 'cut', () => {
    cluster.network.cut(between([FIRST_HOST], OTHER_HOSTS));
    return sharedNowMs();
  });
}

/** A group is back once a monitor has announced a new master, and another host accepts its writes. */
async function recover(cluster: Cluster, name: 'kill' | 'cut', fault: () => number): Promise<readonly Reading[]> {
  const { plan } = cluster;
  const switches = await hearSwitches();
  const writability = watchWritability(cluster, name === 'cut' ? HOSTS : OTHER_HOSTS);
  await pause(timers, 500);
  if (writability.spans().some(({ host }) => host !== FIRST_HOST)) throw new Error('a master moved before the fault');
  const faultMs = fault();
  const backMs = (): readonly number[] => {
    const promoted = writability.spans().filter(({ host }) => host !== FIRST_HOST);
    const firstMs = new Map(promoted.toSorted((a, b) => b.fromMs - a.fromMs).map((span) => [span.group, span.fromMs]));
    return groupsOf(plan).map(
      (group) => Math.max(firstMs.get(group) ?? Infinity, switches.heardMs.get(nameOf(group)) ?? Infinity) - faultMs,
    );
  };
  await pollUntil(timers, () => backMs().every(Number.isFinite), { timeoutMs: plan.timeoutMs, everyMs: 250 });
  const times = backMs();
  if (name === 'cut') await pause(timers, AFTERMATH_MS);
  const overlap = name === 'cut' ? [longestOverlap(writability.spans())] : [];
  writability.stop();
  switches.stop();
  const seconds = (ms: number) => ({ value: Math.min(ms, plan.timeoutMs) / 1000, isLowerBound: ms > plan.timeoutMs });
  return [
    { metric: name, ...seconds(Math.max(...times)) },
    { metric: `${name}Median`, ...seconds(median(times)) },
    { metric: `${name}Missing`, value: times.filter((ms) => !Number.isFinite(ms)).length },
    ...overlap,
  ];
}

function longestOverlap(spans: readonly Span[]): Reading {
  const overlaps = spans.flatMap((a) =>
    spans
      .filter((b) => b.group === a.group && b.host > a.host)
      .map((b) => ({ fromMs: Math.max(a.fromMs, b.fromMs), toMs: Math.min(a.toMs, b.toMs) })),
  );
  return {
    metric: 'overlap',
    value: Math.max(0, ...overlaps.map(({ fromMs, toMs }) => toMs - fromMs)),
    isLowerBound: overlaps.some(({ toMs }) => sharedNowMs() - toMs < AFTERMATH_MS / 2),
  };
}

function writeToMasters(plan: RunPlan, periodMs: number) {
  const masters = groupsOf(plan).map((group) => ({ host: FIRST_HOST, group }));
  return keepWriting(masters, periodMs);
}
