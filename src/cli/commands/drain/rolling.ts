// `ts rolling`: runs a command for each host while that host is drained, and stops at the first failure. With
// `--full-stop` all hosts are stopped first, for versions that cannot run side by side.

import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { isWatched, type GroupDocument } from '../../../api/group.js';
import { parseAddress, splitAddress } from '../../../platform/endpoint/host-port.js';
import { AppError, EXIT } from '../../../platform/errors.js';
import { drainText } from '../../../texts/maintenance-text.js';
import { printable } from '../../../platform/values/printable.js';
import type { MonitorClient } from '../../client/monitor-client.js';
import { operatorName } from '../../client/operator.js';
import { retry } from '../../client/retry.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import { awaitAll, readGroups, readTimeoutMs, watchFaults, type WaitOptions } from './await-groups.js';
import {
  withHostMonitor,
  checkHost,
  drainHost,
  TRANSIENT_CODES,
  post,
  undrainGroups,
  verdictOf,
  type Draining,
  type MoveOptions,
} from './drain.js';
import { readParallel } from './parallel.js';
import { spreadMasters } from './spread.js';
import { fetchGroups } from '../../client/requests.js';
import { pause, systemTimers } from '../../../platform/timers.js';

interface RollingOptions extends WaitOptions, MoveOptions {
  readonly resume: string | undefined;
  readonly fullStop: string | undefined;
}

interface Run extends Pick<Draining, 'parallel' | 'spreads' | 'log'> {
  readonly hosts: readonly string[];
  readonly command: readonly string[];
  readonly owner: string;
  /** Whether it takes over the drains of an earlier run. */
  readonly isTakeover: boolean;
}

/** Each run owns its drains under a unique name with this prefix. */
const OWNER_PREFIX = 'rolling-';

/** How long to tolerate a fault before aborting, unless `--timeout` is shorter. */
const SHORT_FAULT_MS = 30_000;

export async function rolling(io: Io, command: readonly string[], options: RollingOptions): Promise<number> {
  readTimeoutMs(options);
  const pace = { parallel: readParallel(options), spreads: options.spread === true };
  const groups = await readGroups(io, options);
  const hosts = hostsOf(groups, options.resume);
  const [first = ''] = hosts;
  const isTakeover = await mayTakeOver(io, options, {
    groups,
    resumed: options.fullStop === undefined ? [first] : hosts,
  });
  if (options.fullStop !== undefined) requireStoppable(groups, hosts);
  // The host where the earlier run stopped may be unhealthy, and the command may be what repairs it.
  if (!isTakeover) await requireHealthy(io, options);
  const owner = `${OWNER_PREFIX}${randomBytes(4).toString('hex')} (${operatorName(io.env).slice(0, 64)})`;
  const log = (line: string): void =>
    void (options.json === true ? io.stderr : io.stdout).write(`${printable(line)}\n`);
  const run = { hosts, command, owner, isTakeover, ...pace, log };
  await (options.fullStop === undefined
    ? rollHosts(io, options, run)
    : stopAndStart(io, options, run, options.fullStop));
  const done = options.dryRun !== true;
  if (done && pace.spreads) log(await spreadAtEnd(io, options, hosts.at(-1) ?? first));
  const text = done ? `All ${hosts.length} hosts are done, and all groups are healthy.` : 'Nothing was changed.';
  io.stdout.write(options.json === true ? renderJson({ done, text, hosts }) : `${text}\n`);
  return EXIT.ok;
}

async function rollHosts(io: Io, options: RollingOptions, run: Run): Promise<void> {
  const { hosts, command, owner, isTakeover, log, ...pace } = run;
  for (const [index, host] of hosts.entries()) {
    const args = command.map((arg) => arg.replaceAll('{host}', host));
    log(`Host ${index + 1} of ${hosts.length}, ${host}: ${args.join(' ')}`);
    if (options.dryRun === true) continue;
    const resume = `--resume ${hosts.slice(index).join(',')}`;
    const reason = `if that ts rolling has exited, repeat it with ${resume}`;
    const draining = { host, claim: { owner, reason, force: isTakeover && index === 0 }, ...pace, log };
    const advice = `To continue, repeat the command with ${resume}. To abort: ts undrain ${host} --force.`;
    io.setInterruptMessage?.(
      `\nts: interrupted. ${host} may still be drained, and its command may still be running. ${advice}\n`,
    );
    await rollHost(io, options, draining, args).catch(async (cause: unknown) => {
      if (!(cause instanceof AppError) || cause.code === 'E_NOT_OWNER') throw cause;
      const found = await withHostMonitor(io, host, options, checkHost).catch(() => null);
      const state = found === null ? 'may still be drained' : found.is_drained ? 'is still drained' : 'is not drained';
      const hint = `${host} ${state}, and the remaining hosts are untouched. ${advice}`;
      throw new AppError(cause.code, cause.message, { hint, cause });
    });
  }
}

/** The host that stops last starts first: it has the most masters, and RabbitMQ's other nodes wait for it. */
async function stopAndStart(io: Io, options: RollingOptions, run: Run, stop: string): Promise<void> {
  const { hosts, command, owner, isTakeover, log } = run;
  const runAll = async (verb: string, order: readonly string[], template: readonly string[]): Promise<void> => {
    for (const host of order) {
      const args = template.map((arg) => arg.replaceAll('{host}', host));
      log(`${verb} ${host}: ${args.join(' ')}`);
      if (options.dryRun !== true) await runFor(io, options, host, args);
    }
  };
  const resume = `--resume ${hosts.join(',')}`;
  const claim = { owner, reason: `if that ts rolling has exited, repeat it with ${resume}`, force: isTakeover };
  const markAll = async (verb: 'drain' | 'undrain'): Promise<void> => {
    for (const host of options.dryRun === true ? [] : hosts)
      await retry(io, { codes: ['E_UNREACHABLE', 'E_TIMEOUT'], timeoutMs: SHORT_FAULT_MS }, () =>
        withHostMonitor(io, host, options, (client) => post(client, `/api/v1/host/${verb}`, claim)),
      );
  };
  const hint = `The hosts may still be drained and stopped. To start over, repeat the command with ${resume}. To abort, start the services, and run for each host: ts undrain HOST --force.`;
  io.setInterruptMessage?.(`\nts: interrupted. ${hint}\n`);
  try {
    await markAll('drain');
    await runAll('Stopping', hosts, ['sh', '-c', stop]);
    await runAll('Starting', hosts.toReversed(), command);
    if (options.dryRun !== true)
      await awaitAll(io, options, watchFaults(io, options, { drained: hosts, isPaused: true }));
    await markAll('undrain');
  } catch (cause) {
    throw cause instanceof AppError ? new AppError(cause.code, cause.message, { hint, cause }) : cause;
  }
}

function requireStoppable(groups: readonly GroupDocument[], hosts: readonly string[]): void {
  const all = hostsOf(groups);
  if (hosts.length < all.length)
    throw new AppError('E_USAGE', 'a full stop covers all hosts', { hint: `Use --resume ${all.join(',')}.` });
  // The monitors supply these names, and the stop command passes them to a shell.
  for (const host of hosts) parseAddress(host);
  const led = groups.find((group) => !isWatched(group) && !group.notes.some(({ kind }) => kind === 'paused'));
  if (led === undefined) return;
  throw new AppError('E_UNSAFE', `${led.group} would fail over during a full stop`, {
    hint: "First run: ts pause --for 1h --reason 'full stop'",
  });
}

/** Asks the last host, because the others may not know yet that it is back. The run succeeds even if this fails. */
async function spreadAtEnd(io: Io, options: RollingOptions, last: string): Promise<string> {
  io.setInterruptMessage?.('\nts: interrupted. All hosts are done. To even out the masters: ts rebalance --masters\n');
  try {
    return (await withHostMonitor(io, last, options, (client) => spreadMasters(io, client, options))).text;
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return `warning: cannot even out the masters: ${error.message}. To try again: ts rebalance --masters`;
  }
}

/** The hosts given to `--resume`, or all hosts in ascending order of their number of masters. */
function hostsOf(groups: readonly GroupDocument[], resume?: string): readonly string[] {
  const all = new Set(groups.flatMap(({ monitors }) => monitors.map(({ monitor }) => splitAddress(monitor).host)));
  if (resume !== undefined) {
    const named = [...new Set(resume.split(','))];
    const unknown = named.find((host) => !all.has(host));
    if (unknown === undefined) return named;
    throw new AppError('E_USAGE', `--resume: "${unknown}" is not a host of this cluster`, {
      hint: `The hosts are ${[...all].join(',')}.`,
    });
  }
  const masters = groups.flatMap(({ master, servers }) => servers.filter(({ server }) => server === master));
  const countOn = (host: string): number => masters.filter((each) => each.host === host).length;
  return [...all].toSorted((a, b) => countOn(a) - countOn(b));
}

/** Whether the run resumes at a host that an earlier run left drained. Throws E_NOT_OWNER for any other drain. */
async function mayTakeOver(
  io: Io,
  options: RollingOptions,
  { groups, resumed }: { readonly groups: readonly GroupDocument[]; readonly resumed: readonly string[] },
): Promise<boolean> {
  const notes = groups.flatMap((group) => group.notes).filter(({ kind }) => kind === 'host-drained');
  const drained = new Set(notes.map(({ monitor }) => splitAddress(String(monitor)).host));
  for (const host of drained) {
    const { drain } = await withHostMonitor(io, host, options, checkHost);
    const isResumed =
      options.resume !== undefined && resumed.includes(host) && drain?.owner.startsWith(OWNER_PREFIX) === true;
    if (drain === null || isResumed) continue;
    throw new AppError('E_NOT_OWNER', `${host} is ${drainText(drain)}`, {
      hint: `If that maintenance is finished: ts undrain ${host} --force.`,
    });
  }
  return options.resume !== undefined && resumed.some((host) => drained.has(host));
}

function requireHealthy(io: Io, options: RollingOptions): Promise<void> {
  const firstFault = watchFaults(io, options, { drained: [], isPaused: options.fullStop !== undefined });
  return retry(io, { codes: ['E_UNSAFE'], timeoutMs: Math.min(5000, readTimeoutMs(options)) }, async () => {
    const fault = await firstFault();
    if (fault === null) return;
    throw new AppError('E_UNSAFE', `the cluster is not healthy: ${fault}`, {
      hint: 'Fix the problems that ts show server reports first.',
    });
  });
}

/** The drain is released last, so that nobody drains another host before all groups have recovered. */
async function rollHost(io: Io, options: RollingOptions, given: Draining, args: readonly string[]): Promise<void> {
  const { host, log } = given;
  const owned = { ...given, claim: { ...given.claim, force: false } };
  const codes = [...TRANSIENT_CODES, 'E_ENGINE_OPERATION', 'E_UNREACHABLE'] as const;
  const persist = (timeoutMs: number, request: (client: MonitorClient) => Promise<unknown>): Promise<unknown> =>
    retry(io, { codes, timeoutMs: Math.min(timeoutMs, readTimeoutMs(options)) }, () =>
      withHostMonitor(io, host, options, request),
    );
  const awaitVote = () => persist(SHORT_FAULT_MS, (client) => awaitAbstention(io, client, given));
  await awaitVote();
  if (given.claim.force) await persist(SHORT_FAULT_MS, (client) => post(client, '/api/v1/host/drain', given.claim));
  await persist(SHORT_FAULT_MS, async (client) => {
    const found = await drainHost(io, client, owned);
    if (!found.is_safe) throw new AppError('E_UNSAFE', verdictOf(host, found).join(' '));
  });
  await runFor(io, options, host, args);
  await persist(Number.POSITIVE_INFINITY, (client) => undrainGroups(io, client, owned));
  await awaitAll(io, options, watchFaults(io, options, { drained: [host] }));
  await awaitVote();
  await persist(SHORT_FAULT_MS, (client) => post(client, '/api/v1/host/undrain', owned.claim));
  log(`${host} is back in service.`);
}

/** For the length of a lease, a restarted monitor can neither move its masters nor vote on the next host's. */
async function awaitAbstention(io: Io, client: MonitorClient, { host, log }: Draining): Promise<void> {
  const leftMs = Math.max(0, ...(await fetchGroups(client, undefined)).map(({ lease }) => lease.abstains_ms));
  if (leftMs === 0) return;
  log(`waiting: the monitor on ${host} has restarted, and votes again in ${Math.ceil(leftMs / 1000)} s`);
  await pause(io.timers ?? systemTimers, leftMs);
}

async function runFor(
  { env }: Io,
  { json }: RollingOptions,
  host: string,
  [program = '', ...args]: readonly string[],
): Promise<void> {
  // With --json, stdout is reserved for the result.
  const child = spawn(program, args, { stdio: [0, json === true ? 2 : 1, 2], env: { ...env, QUORATE_HOST: host } });
  const problem = await once(child, 'exit').then(
    () => (child.exitCode === 0 ? null : `it exited with ${child.exitCode ?? child.signalCode}`),
    String,
  );
  if (problem !== null) throw new AppError('E_UNSAFE', `the command for ${host} failed: ${problem}`);
}
