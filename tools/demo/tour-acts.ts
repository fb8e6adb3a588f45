import { AppError } from '../../src/platform/errors.js';
import { pause, type Timers } from '../../src/platform/timers.js';
import { agreedGroupState, type ToldGroupState } from '../local-hosts/agreement.js';
import type { Cluster, Host } from '../local-hosts/cluster.js';
import { waitUntil } from '../local-hosts/deadline.js';
import type { TsCommand } from '../local-hosts/ts-command.js';
import { countRedirects, longestGapMs, longestWaitMs, within, type Span } from '../local-hosts/writer/write-log.js';
import type { DemoEngine, DemoWriter } from './engines.js';

/** What the acts of the tour work with. */
export interface Tour {
  readonly cluster: Cluster;
  /** The master of the beginning comes first. On a busy machine that need not be the first address. */
  readonly hosts: readonly Host[];
  readonly ts: TsCommand;
  readonly timers: Timers;
  readonly engine: DemoEngine;
  readonly writer: DemoWriter;
}

/** One act: it does its work, says what it measured, and rejects when the result is not as promised. */
export interface TourAct {
  readonly name: string;
  readonly title: string;
  readonly run: (tour: Tour) => Promise<Figures>;
}

export type Figures = Readonly<Record<string, number | string | Readonly<Record<string, number>>>>;

/** No act may take longer. */
export const ACT_TIMEOUT_MS = 30_000;
/** The start includes the first copies, which PostgreSQL flushes file by file. */
export const START_TIMEOUT_MS = 120_000;
/** How long the writer runs undisturbed before and after, so that a gap has two ends. */
export const QUIET_MS = 500;

/** The whole tour, in order. */
export const ACTS: readonly TourAct[] = [
  { name: 'start', title: 'Three hosts, one master', run: async () => ({}) },
  { name: 'kill', title: 'kill -9 of the master: a replica takes over', run: killMaster },
  { name: 'return', title: 'The old master is started again: it comes back as a replica', run: startAgain },
  { name: 'order', title: 'ts add server: one command restores the first order', run: restoreOrder },
  { name: 'end', title: 'Everything is as at the beginning', run: async ({ cluster }) => settled(cluster) },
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

async function startAgain(tour: Tour): Promise<Figures> {
  // The tour has killed the first master. An agent may have started it again already.
  const [dead] = tour.hosts;
  if (dead === undefined) throw new AppError('E_NO_REPLICA', 'there is no server');
  await tour.cluster.restartDead();
  await tour.cluster.settle(ACT_TIMEOUT_MS);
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

/** A switchover may redirect a client, and nothing else. */
function requireNothingLost(lostWrites: number, redirects: Readonly<Record<string, number>>): void {
  const others = Object.keys(redirects).filter((kind) => kind !== 'READONLY' && kind !== 'closed');
  if (others.length > 0) throw new AppError('E_BAD_ANSWER', `clients saw ${others.join(', ')}`);
  if (lostWrites > 0) throw new AppError('E_BAD_ANSWER', `${lostWrites} acknowledged writes are lost`);
}

async function settled(cluster: Cluster): Promise<Figures> {
  await cluster.settle(ACT_TIMEOUT_MS);
  return {};
}

/** The host of the master, as soon as all monitors name one. */
export function masterHost(tour: Tour): Promise<Host> {
  return waitForMaster(tour, ({ master }) => master !== null);
}

/** The host whose server all monitors name as master, as soon as that satisfies `isWanted`. */
async function waitForMaster({ hosts, timers }: Tour, isWanted: (table: ToldGroupState) => boolean): Promise<Host> {
  let found: Host | undefined;
  const missing = async () => {
    const table = await agreedGroupState(hosts.map(({ plan }) => plan));
    if (typeof table === 'string') return table;
    if (isWanted(table)) found = hosts.find(({ address }) => address === table.master);
    return found === undefined ? `they name ${table.master ?? 'none'}` : null;
  };
  await waitUntil({ what: 'the monitors to name the master', timeoutMs: ACT_TIMEOUT_MS, timers, missing });
  if (found === undefined) throw new AppError('E_NO_MASTER', 'the master is on none of the hosts');
  return found;
}

/** Waits until the last acknowledged write came from a wanted server. */
export async function waitForWrites(
  { writer, timers }: Pick<Tour, 'writer' | 'timers'>,
  what: string,
  isWanted: (server: string) => boolean,
): Promise<void> {
  const missing = () => {
    const last = writer.log.acknowledged.at(-1);
    return last !== undefined && isWanted(last.server) ? null : `the last one was by ${last?.server ?? 'none'}`;
  };
  await waitUntil({ what: `a write acknowledged by ${what}`, timeoutMs: ACT_TIMEOUT_MS, timers, missing, everyMs: 5 });
}

function redirectsIn({ writer }: Tour, span: Span): Readonly<Record<string, number>> {
  return countRedirects(writer.log, span);
}

/** Also counts writes that were acknowledged shortly before the span: they may not have been copied when it began. */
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
