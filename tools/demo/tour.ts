// The demo's `--tour`: a failover, a rejoin and a switchover, measured by a client that writes throughout.

import { AppError, errorMessage } from '../../src/platform/errors.js';
import { pause, type Timers } from '../../src/platform/timers.js';
import type { Cluster, Host } from '../local-hosts/cluster.js';
import type { TsCommand } from '../local-hosts/ts-command.js';
import { agreedGroupState, type ReportedState } from '../local-hosts/agreement.js';
import { waitUntil } from '../local-hosts/deadline.js';
import { countRedirects, longestGapMs, longestWaitMs, within, type Span } from '../local-hosts/writer/write-log.js';
import type { DemoEngine, DemoWriter } from './engines.js';

export interface TourOptions {
  readonly cluster: Cluster;
  readonly engine: DemoEngine;
  readonly group: string;
  readonly ts: TsCommand;
  readonly timers: Timers;
  readonly onStep: (step: TourStep) => void;
}

/** The result of one step. */
export interface TourStep {
  readonly name: string;
  readonly title: string;
  readonly tookMs: number;
  /** The output of `ts show server`; `document` is the same with `--json`. */
  readonly table: string;
  readonly document: unknown;
  readonly figures: Figures;
}

/** If a step fails or times out, rejects with its name and the reason. */
export async function runTour(options: TourOptions): Promise<void> {
  const { cluster, engine, group, timers } = options;
  const writer = engine.write({ addresses: cluster.hosts.map(({ address }) => address), group, timers });
  try {
    await cluster.settle(START_TIMEOUT_MS);
    const first = await masterHost({ ...options, writer, hosts: cluster.hosts });
    const tour = { ...options, writer, hosts: [first, ...cluster.hosts.filter((host) => host !== first)] };
    await waitForWrites(tour, 'any server', () => true);
    await pause(timers, QUIET_MS);
    for (const step of STEPS) options.onStep(await performWithTimeout(step, tour));
  } finally {
    writer.close();
  }
}

async function performWithTimeout(step: Step, tour: Tour): Promise<TourStep> {
  const tooLong = new AppError('E_TIMEOUT', `timed out after ${STEP_TIMEOUT_MS / 1000} s`);
  let cancel = () => {};
  const timeout = new Promise<never>((_resolve, reject) => {
    cancel = tour.timers.after(STEP_TIMEOUT_MS, () => reject(tooLong));
  });
  try {
    return await Promise.race([perform(step, tour), timeout]);
  } catch (cause) {
    const reason = errorMessage(cause);
    throw new AppError('E_TIMEOUT', `step "${step.name}" failed: ${reason}`, { cause });
  } finally {
    cancel();
  }
}

async function perform({ name, title, run }: Step, tour: Tour): Promise<TourStep> {
  const startMs = tour.timers.nowMs();
  const figures = await run(tour);
  const tookMs = Math.round(tour.timers.nowMs() - startMs);
  // Exit code 1 means degraded, which is expected while a server is down.
  const table = await tour.ts.run(['show', 'server'], [0, 1]);
  const document: unknown = JSON.parse(await tour.ts.run(['show', 'server', '--json'], [0, 1]));
  return { name, title, tookMs, table, document, figures };
}

interface Tour {
  readonly cluster: Cluster;
  /** The initial master comes first. On a busy machine it may not have the first address. */
  readonly hosts: readonly Host[];
  readonly ts: TsCommand;
  readonly timers: Timers;
  readonly engine: DemoEngine;
  readonly writer: DemoWriter;
}

interface Step {
  readonly name: string;
  readonly title: string;
  /** Returns its measurements, and rejects if a guarantee was violated. */
  readonly run: (tour: Tour) => Promise<Figures>;
}

type Figures = Readonly<Record<string, number | string | Readonly<Record<string, number>>>>;

const STEP_TIMEOUT_MS = 30_000;
/** Includes the initial clones, which PostgreSQL syncs to disk file by file. */
export const START_TIMEOUT_MS = 120_000;
/** Undisturbed writing before and after a fault, so that an outage has an acknowledged write at each end. */
const QUIET_MS = 500;

const STEPS: readonly Step[] = [
  { name: 'start', title: 'Three servers, one master', run: async () => ({}) },
  { name: 'kill', title: 'Failover: after kill -9 of the master, a replica takes over', run: killMaster },
  { name: 'rejoin', title: 'Rejoin: the former master restarts as a replica', run: rejoin },
  { name: 'switchover', title: 'Switchover: ts add server restores the original order', run: restoreOrder },
  { name: 'end', title: 'The cluster is back in its original state', run: async ({ cluster }) => settled(cluster) },
];

async function killMaster(tour: Tour): Promise<Figures> {
  const old = await masterHost(tour);
  const fromMs = tour.timers.nowMs();
  old.server.kill('SIGKILL');
  await waitForWrites(tour, 'a new master', (server) => server !== endpointOf(tour, old));
  const next = await waitForMaster(tour, ({ master }) => master !== old.address);
  await pause(tour.timers, QUIET_MS);
  const span = { fromMs, toMs: tour.timers.nowMs() };
  const figures = { killed: old.address, master: next.address, withoutMasterMs: longestGapMs(tour.writer.log, span) };
  return { ...rounded(figures), lostWrites: await lostIn(tour, span, next), redirects: redirectsIn(tour, span) };
}

async function rejoin(tour: Tour): Promise<Figures> {
  // This is the server that was killed. With PostgreSQL, its agent may already have restarted it.
  const [dead] = tour.hosts;
  if (dead === undefined) throw new AppError('E_NO_REPLICA', 'there is no server');
  await tour.cluster.restartDead();
  await tour.cluster.settle(STEP_TIMEOUT_MS);
  const master = await masterHost(tour);
  const { address } = dead;
  const obstacle = await tour.engine.roleObstacle({ address, master: master.address });
  if (obstacle !== null) throw new AppError('E_NO_REPLICA', obstacle);
  return { replica: address, master: master.address };
}

async function restoreOrder(tour: Tour): Promise<Figures> {
  const first = tour.hosts[0] ?? (await masterHost(tour));
  const fromMs = tour.timers.nowMs();
  await tour.ts.run(['add', 'server', ...tour.hosts.map(({ address }) => address)], [0]);
  await waitForWrites(tour, first.address, (server) => server === endpointOf(tour, first));
  await waitForMaster(tour, ({ master }) => master === first.address);
  await pause(tour.timers, QUIET_MS);
  const span = { fromMs, toMs: tour.timers.nowMs() };
  const redirects = redirectsIn(tour, span);
  const lostWrites = await lostIn(tour, span, first);
  requireNothingLost(lostWrites, redirects);
  const longest = rounded({ longestWaitMs: longestWaitMs(tour.writer.log, span) });
  return { master: first.address, ...longest, lostWrites, redirects };
}

/** During a switchover, clients may only see a read-only error or a closed connection. */
function requireNothingLost(lostWrites: number, redirects: Readonly<Record<string, number>>): void {
  const others = Object.keys(redirects).filter((kind) => kind !== 'READONLY' && kind !== 'closed');
  if (others.length > 0) throw new AppError('E_BAD_ANSWER', `clients saw ${others.join(', ')}`);
  if (lostWrites > 0) throw new AppError('E_BAD_ANSWER', `${lostWrites} acknowledged writes were lost`);
}

async function settled(cluster: Cluster): Promise<Figures> {
  await cluster.settle(STEP_TIMEOUT_MS);
  return {};
}

function masterHost(tour: Tour): Promise<Host> {
  return waitForMaster(tour, ({ master }) => master !== null);
}

/** Waits until all monitors agree on a state that satisfies `isWanted`, and returns the master's host. */
async function waitForMaster({ hosts, timers }: Tour, isWanted: (state: ReportedState) => boolean): Promise<Host> {
  let found: Host | undefined;
  const missing = async () => {
    const state = await agreedGroupState(hosts.map(({ plan }) => plan));
    if (typeof state === 'string') return state;
    if (isWanted(state)) found = hosts.find(({ address }) => address === state.master);
    return found === undefined ? `they report ${state.master ?? 'none'}` : null;
  };
  await waitUntil({ what: 'the monitors to agree on the master', timeoutMs: STEP_TIMEOUT_MS, timers, missing });
  if (found === undefined) throw new AppError('E_NO_MASTER', 'the master is not on any of the hosts');
  return found;
}

/** Waits until the latest acknowledgment comes from a server that satisfies `isWanted`. */
async function waitForWrites(
  { writer, timers }: Pick<Tour, 'writer' | 'timers'>,
  what: string,
  isWanted: (server: string) => boolean,
): Promise<void> {
  const missing = () => {
    const last = writer.log.acknowledged.at(-1);
    return last !== undefined && isWanted(last.server) ? null : `the last one came from ${last?.server ?? 'none'}`;
  };
  await waitUntil({ what: `a write acknowledged by ${what}`, timeoutMs: STEP_TIMEOUT_MS, timers, missing, everyMs: 5 });
}

function redirectsIn({ writer }: Tour, span: Span): Readonly<Record<string, number>> {
  return countRedirects(writer.log, span);
}

/** Includes writes acknowledged just before the span, which may not have been replicated when it began. */
function lostIn({ engine, writer }: Tour, { fromMs, toMs }: Span, host: Host): Promise<number> {
  const writes = within(writer.log, { fromMs: fromMs - QUIET_MS, toMs });
  return engine.countLost(host.address, writes);
}

function endpointOf({ engine }: Tour, { address }: Host): string {
  return `${address}:${engine.port}`;
}

function rounded<T extends Record<string, number | string>>(figures: T): T {
  const entries = Object.entries(figures).map(([name, value]) => [
    name,
    typeof value === 'number' ? Math.round(value * 10) / 10 : value,
  ]);
  return Object.fromEntries(entries) as T;
}

export function stepText({ title, table, figures }: TourStep): string {
  const lines = Object.entries(figures).map(
    ([name, value]) => `  ${FIGURE_LABELS[name] ?? name}: ${figureText(value)}`,
  );
  return [`== ${title}`, ...lines, '', table.trimEnd(), ''].join('\n');
}

const FIGURE_LABELS: Readonly<Record<string, string>> = {
  withoutMasterMs: 'write outage (ms)',
  longestWaitMs: 'maximum write latency (ms)',
  lostWrites: 'acknowledged writes lost',
  redirects: 'writes retried',
};

function figureText(value: Figures[string]): string {
  if (typeof value !== 'object') return String(value);
  const entries = Object.entries(value);
  return entries.length === 0 ? 'none' : entries.map(([reason, count]) => `${count} (${reason})`).join(', ');
}
