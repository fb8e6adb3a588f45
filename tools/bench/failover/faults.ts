// Scenarios that take the master away while a client is writing, and measure the outage and the lost writes.

import { waitUntil } from '../../local-hosts/deadline.js';
import { PORTS } from '../../local-hosts/free-ports.js';
import { pause } from '../../../src/platform/timers.js';
import type { Host } from '../../local-hosts/cluster.js';
import { countLostWrites, Writer } from '../../local-hosts/writer/writer.js';
import { askRedis } from '../../local-hosts/redis-client.js';
import { countRedirects, longestGapMs, longestWaitMs, within } from '../../local-hosts/writer/write-log.js';
import type { Sample } from '../report.js';
import type { BenchContext, Scenario } from './scenario.js';

const WRITE_EVERY_MS = 5;
const KEY_PREFIX = 'bench:';
const TIMEOUT_MS = 90_000;
/** The exit code of a monitor that crashed because of SIMULATE-FAILURE. */
const CRASH_EXIT_CODE = 99;
/** Undisturbed writing before the fault, and after the first write to the new master. */
const QUIET_MS = 1000;
/** A monitor normally runs for weeks before a failover, so the fault waits until the start and the warm-up are over. */
const UPTIME_MS = 8000;

type Fault = (context: BenchContext, master: Host) => Promise<void>;
type CrashPoint = 'crash-after-election' | 'crash-after-promotion';

export const FAILOVER_SCENARIOS: readonly Scenario[] = [
  scenario('kill', 'kill -9 of the master', async (_context, { server }) => server.kill('SIGKILL')),
  scenario('stop', 'SIGSTOP of the master', async (_context, { server }) => server.kill('SIGSTOP')),
  rare(scenario('leader-election', 'leader dies right after its election', leaderDies('crash-after-election'))),
  rare(scenario('leader-promotion', 'leader dies right after the promotion', leaderDies('crash-after-promotion'))),
  scenario('switchover', 'switchover', async ({ cluster, switchover }, master) => {
    const next = cluster.hosts.find((host) => host !== master);
    await switchover(next?.address ?? master.address);
  }),
];

function scenario(name: string, title: string, fault: Fault): Scenario {
  const measure = async (context: BenchContext) => {
    await pause(context.timers, UPTIME_MS);
    return measureFault(context, fault);
  };
  return { name, title, runsOf: (runs) => runs, measure };
}

/** Limits a scenario to three runs, because each takes half a minute with redis-sentinel. */
function rare(usual: Scenario): Scenario {
  return { ...usual, runsOf: (runs) => Math.min(runs, 3) };
}

function leaderDies(point: CrashPoint): Fault {
  return async (context, master) => {
    const { cluster, timers } = context;
    const candidates = await candidatesOf(context, master);
    await simulateFailure(context, candidates, point);
    master.server.kill('SIGKILL');
    const missing = () => (cluster.hosts.every(({ monitor }) => monitor.isAlive()) ? 'all are running' : null);
    await waitUntil({ what: 'the leader to die', timeoutMs: TIMEOUT_MS, timers, missing, everyMs: 2 });
    await requireSimulatedCrash(cluster.hosts);
    // Only one leader should crash. The argument `help` clears the setting.
    await simulateFailure(context, candidates, 'help');
  };
}

/**
 * The hosts whose monitors should crash if they lead the failover. With redis-sentinel any monitor may lead, and the
 * next leader follows many seconds later. With quorated the successor's local monitor leads, and the next follows
 * within milliseconds, so only the first may be armed.
 */
async function candidatesOf({ cluster, kind, timers }: BenchContext, master: Host): Promise<readonly Host[]> {
  if (kind.name !== 'quorated') return cluster.hosts;
  const [successor, ...others] = cluster.hosts.filter((host) => host !== master);
  for (const { address } of others) {
    const command = ['CONFIG', 'SET', 'replica-priority', '200'] as const;
    await askRedis({ address, port: PORTS.redis, command });
  }
  await pause(timers, PRIORITY_SEEN_MS);
  return successor === undefined ? [] : [successor];
}

/** Long enough for every monitor to see a changed priority. */
const PRIORITY_SEEN_MS = 2500;

/** A monitor that exited for any other reason invalidates the run. */
async function requireSimulatedCrash(hosts: readonly Host[]): Promise<void> {
  for (const { monitor } of hosts) {
    if (monitor.isAlive()) continue;
    const code = await monitor.ended();
    if (code !== CRASH_EXIT_CODE) throw new Error(`${monitor.name} exited with ${code}:\n${monitor.logTail()}`);
  }
}

async function simulateFailure({ password }: BenchContext, hosts: readonly Host[], point: CrashPoint | 'help') {
  const running = hosts.filter(({ monitor }) => monitor.isAlive());
  await Promise.all(
    running.map(({ address }) =>
      askRedis({ address, port: PORTS.resp, password, command: ['SENTINEL', 'SIMULATE-FAILURE', point] }),
    ),
  );
}

/** Injects a fault while a client is writing, and measures the writes from then on. */
export async function measureFault(context: BenchContext, fault: Fault): Promise<readonly Sample[]> {
  const { cluster, group, timers } = context;
  const monitors = cluster.hosts.map(({ address }) => ({ address, port: PORTS.resp }));
  const writer = new Writer({ monitors, group, timers, everyMs: WRITE_EVERY_MS, keyPrefix: KEY_PREFIX });
  try {
    await waitForWrites(context, writer, () => true);
    await pause(timers, QUIET_MS);
    const old = masterOf(context, writer);
    const fromMs = timers.nowMs();
    await fault(context, old);
    await waitForWrites(context, writer, (server) => server !== serverName(old));
    await pause(timers, QUIET_MS);
    return await evaluate(context, writer, fromMs);
  } finally {
    writer.close();
  }
}

async function evaluate(context: BenchContext, writer: Writer, fromMs: number): Promise<readonly Sample[]> {
  const { address } = masterOf(context, writer);
  const span = { fromMs, toMs: context.timers.nowMs() };
  const writes = within(writer.log, { fromMs: 0, toMs: span.toMs });
  const server = { address, port: PORTS.redis };
  const lost = await countLostWrites({ server, writes, keyPrefix: KEY_PREFIX });
  return [
    { metric: 'write outage', unit: 'ms', value: longestGapMs(writer.log, span) },
    { metric: 'maximum write latency', unit: 'ms', value: longestWaitMs(writer.log, span) },
    { metric: 'acknowledged writes lost', unit: 'writes', value: lost },
    ...Object.entries(countRedirects(writer.log, span)).map(
      ([kind, value]): Sample => ({ metric: `retried: ${kind}`, unit: 'writes', value }),
    ),
  ];
}

async function waitForWrites({ timers }: BenchContext, writer: Writer, isWanted: (server: string) => boolean) {
  const missing = () => {
    const last = writer.log.acknowledged.at(-1);
    return last !== undefined && isWanted(last.server) ? null : `the last one came from ${last?.server ?? 'none'}`;
  };
  await waitUntil({ what: 'an acknowledged write', timeoutMs: TIMEOUT_MS, timers, missing, everyMs: 5 });
}

/** The host whose server acknowledged the last write. */
function masterOf({ cluster }: BenchContext, writer: Writer): Host {
  const last = writer.log.acknowledged.at(-1);
  const host = cluster.hosts.find((one) => serverName(one) === last?.server);
  if (host === undefined) throw new Error('no server has acknowledged a write');
  return host;
}

function serverName({ address }: Host): string {
  return `${address}:${PORTS.redis}`;
}
