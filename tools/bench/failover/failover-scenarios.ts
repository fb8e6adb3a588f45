import { waitUntil } from '../../local-hosts/deadline.js';
import { PORTS } from '../../local-hosts/free-ports.js';
import { pause } from '../../../src/platform/timers.js';
import type { Host } from '../../local-hosts/cluster.js';
import { countLostWrites } from '../../local-hosts/writer/lost-writes.js';
import { askRedis } from '../../local-hosts/redis-client.js';
import { countRedirects, longestGapMs, longestWaitMs, within } from '../../local-hosts/writer/write-log.js';
import { Writer } from '../../local-hosts/writer/writer.js';
import type { BenchStage, Sample, Scenario } from '../scenario.js';

const WRITE_EVERY_MS = 5;
const KEY_PREFIX = 'bench:';
const TIMEOUT_MS = 90_000;
/** The exit code of a process that SIMULATE-FAILURE has ended. */
const CRASH_EXIT_CODE = 99;
/** How long the writer runs before the fault, and after the first write at the new master. */
const QUIET_MS = 1000;

type Fault = (stage: BenchStage, master: Host) => Promise<void>;
type CrashPoint = 'crash-after-election' | 'crash-after-promotion';

/** What happens to a master while a client writes all the time. */
export const FAILOVER_SCENARIOS: readonly Scenario[] = [
  scenario('kill', 'kill -9 of the master', async (_stage, { server }) => server.kill('SIGKILL')),
  scenario('stop', 'SIGSTOP of the master', async (_stage, { server }) => server.kill('SIGSTOP')),
  rare(scenario('leader-election', 'leader dies right after its election', leaderDies('crash-after-election'))),
  rare(scenario('leader-promotion', 'leader dies right after the promotion', leaderDies('crash-after-promotion'))),
  scenario('move', 'switchover of the master', async ({ cluster, moveMaster }, master) => {
    const next = cluster.hosts.find((host) => host !== master);
    await moveMaster(next?.address ?? master.address);
  }),
];

function scenario(name: string, title: string, fault: Fault): Scenario {
  return { name, title, runsOf: (runs) => runs, measure: (stage) => measureFault(stage, fault) };
}

/** A scenario with at most three runs, because a run with redis-sentinel takes half a minute. */
function rare(usual: Scenario): Scenario {
  return { ...usual, runsOf: (runs) => Math.min(runs, 3) };
}

function leaderDies(point: CrashPoint): Fault {
  return async (stage, master) => {
    const { cluster, timers } = stage;
    const candidates = await candidatesOf(stage, master);
    await simulateFailure(stage, candidates, point);
    master.server.kill('SIGKILL');
    const missing = () => (cluster.hosts.every(({ monitor }) => monitor.isAlive()) ? 'all run' : null);
    await waitUntil({ what: 'the leader to die', timeoutMs: TIMEOUT_MS, timers, missing, everyMs: 2 });
    await requireSimulatedCrash(cluster.hosts);
    // Only one leader is to die. The word `help` clears the former setting.
    await simulateFailure(stage, candidates, 'help');
  };
}

/**
 * The hosts whose monitors are to die when they lead the failover. With redis-sentinel any monitor may lead, and the
 * next one leads many seconds later. With quorated the monitor beside the successor leads, and the next one leads
 * within milliseconds. So only the first one is to die.
 */
async function candidatesOf({ cluster, kind, timers }: BenchStage, master: Host): Promise<readonly Host[]> {
  if (kind.name !== 'quorated') return cluster.hosts;
  const [successor, ...others] = cluster.hosts.filter((host) => host !== master);
  for (const { address } of others) {
    const command = ['CONFIG', 'SET', 'replica-priority', '200'] as const;
    await askRedis({ address, port: PORTS.redis, command });
  }
  await pause(timers, PRIORITY_SEEN_MS);
  return successor === undefined ? [] : [successor];
}

/** After this time every monitor has seen a new priority, in ms. */
const PRIORITY_SEEN_MS = 2500;

/** Throws if a monitor has ended for another reason, because the run then measures nothing. */
async function requireSimulatedCrash(hosts: readonly Host[]): Promise<void> {
  for (const { monitor } of hosts) {
    if (monitor.isAlive()) continue;
    const code = await monitor.ended();
    if (code !== CRASH_EXIT_CODE) throw new Error(`${monitor.name} ended with ${code}:\n${monitor.lastWords()}`);
  }
}

async function simulateFailure({ password }: BenchStage, hosts: readonly Host[], point: CrashPoint | 'help') {
  const running = hosts.filter(({ monitor }) => monitor.isAlive());
  await Promise.all(
    running.map(({ address }) =>
      askRedis({ address, port: PORTS.resp, password, command: ['SENTINEL', 'SIMULATE-FAILURE', point] }),
    ),
  );
}

/** Causes a fault while a client writes all the time, and measures the writes from the fault on. */
export async function measureFault(stage: BenchStage, fault: Fault): Promise<readonly Sample[]> {
  const { cluster, group, timers } = stage;
  const monitors = cluster.hosts.map(({ address }) => ({ address, port: PORTS.resp }));
  const writer = new Writer({ monitors, group, timers, everyMs: WRITE_EVERY_MS, keyPrefix: KEY_PREFIX });
  try {
    await waitForWrites(stage, writer, () => true);
    await pause(timers, QUIET_MS);
    const old = masterOf(stage, writer);
    const fromMs = timers.nowMs();
    await fault(stage, old);
    await waitForWrites(stage, writer, (server) => server !== serverName(old));
    await pause(timers, QUIET_MS);
    return await evaluate(stage, writer, fromMs);
  } finally {
    writer.close();
  }
}

async function evaluate(stage: BenchStage, writer: Writer, fromMs: number): Promise<readonly Sample[]> {
  const { address } = masterOf(stage, writer);
  const span = { fromMs, toMs: stage.timers.nowMs() };
  const writes = within(writer.log, { fromMs: 0, toMs: span.toMs });
  const server = { address, port: PORTS.redis };
  const lost = await countLostWrites({ server, writes, keyPrefix: KEY_PREFIX });
  return [
    { metric: 'no writable master', unit: 'ms', value: longestGapMs(writer.log, span) },
    { metric: 'longest wait of a write', unit: 'ms', value: longestWaitMs(writer.log, span) },
    { metric: 'acknowledged writes lost', unit: 'writes', value: lost },
    ...Object.entries(countRedirects(writer.log, span)).map(
      ([kind, value]): Sample => ({ metric: `tried again: ${kind}`, unit: 'writes', value }),
    ),
  ];
}

async function waitForWrites({ timers }: BenchStage, writer: Writer, isWanted: (server: string) => boolean) {
  const missing = () => {
    const last = writer.log.acknowledged.at(-1);
    return last !== undefined && isWanted(last.server) ? null : `the last one was by ${last?.server ?? 'none'}`;
  };
  await waitUntil({ what: 'an acknowledged write', timeoutMs: TIMEOUT_MS, timers, missing, everyMs: 5 });
}

/** The host whose server acknowledged the last write. */
function masterOf({ cluster }: BenchStage, writer: Writer): Host {
  const last = writer.log.acknowledged.at(-1);
  const host = cluster.hosts.find((one) => serverName(one) === last?.server);
  if (host === undefined) throw new Error('no server has acknowledged a write');
  return host;
}

function serverName({ address }: Host): string {
  return `${address}:${PORTS.redis}`;
}
