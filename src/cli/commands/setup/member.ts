// Makes a prepared host a member of the cluster and of each group. On a member, a repeated `ts setup` or `ts join` does
// only what is missing, which is usually nothing.

import { existsSync } from 'node:fs';
import { MAX_MEMBERS } from '../../../../sentinel/index.js';
import { isWatched, type GroupDocument } from '../../../api/group.js';
import type { HostFile } from '../../../config/load.js';
import type { Preparation } from '../../../engines/contract/setup.js';
import { joinAddress, splitAddress } from '../../../platform/endpoint/host-port.js';
import { AppError } from '../../../platform/errors.js';
import { fetchConfig, requestHosts } from '../../client/cluster-config.js';
import type { MonitorClient } from '../../client/monitor-client.js';
import { fetchGroups, fetchMembers, requestAddMember } from '../../client/requests.js';
import { retry } from '../../client/retry.js';
import { withMonitor } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';
import { localPortOf, type Host } from './host.js';
import { localMonitorOf } from './invite.js';
import { planRetirement, retirePatroni } from './patroni.js';
import type { Progress } from './progress.js';

/** One run of `ts setup` or `ts join`. */
export interface Run {
  readonly io: Io;
  readonly host: Host;
  readonly progress: Progress;
}

/** Another host may be joining at the same time, and the monitors need a moment to connect. */
const TRANSIENT = ['E_BUSY', 'E_NOT_READY', 'E_NO_QUORUM', 'E_NO_MASTER', 'E_CONFLICT', 'E_TIMEOUT'] as const;
const ADD_TIMEOUT_MS = 60_000;

/** This host's file if the cluster counts it among its hosts; otherwise null. Such a host needs no token. */
export async function memberFile({ io, host: { own }, progress }: Run): Promise<HostFile | null> {
  // The monitor starts only after the last step.
  if (own === null || !existsSync(own.config.stateFile)) return null;
  if (own.config.peers.length === 0) return own;
  const ask = async () => ((await withPeer(io, own, fetchMembers)).hosts.includes(own.config.monitor) ? own : null);
  return ask().catch(async (error: unknown) => {
    if (!(error instanceof AppError) || error.code !== 'E_UNREACHABLE') return null;
    // All monitors may be stopped, and the same command may be waiting for this one on the other hosts.
    if (!(await progress.apply('No other monitor responds. This will:', { steps: [], later: [] }, own))) return own;
    return retry(io, { codes: ['E_UNREACHABLE', 'E_STARTING'], timeoutMs: progress.timeoutMs }, ask);
  });
}

/** Starts a member's monitor, and adds the host to the groups that lack it. Returns false for a dry run. */
export async function completeMember(run: Run, file: HostFile, later: readonly string[] = []): Promise<boolean> {
  const { io, host, progress } = run;
  const { address, monitor } = file.config;
  const groups = await withPeer(io, file, (client) => fetchGroups(client, undefined)).catch(() => []);
  const lacking = groups
    .filter((group) => !isWatched(group) && !group.monitors.some((each) => each.monitor === monitor))
    .map(({ group }) => group);
  const remaining = (await planRetirement(run, file)).map(({ text }) => text);
  const plan: Preparation = {
    steps: [],
    later: [...lacking.map((group) => `add this host to ${group}`), ...remaining, ...later],
    checks: await host.unusedServers(),
  };
  if (!(await progress.apply(`${address} is a host of the cluster. This will:`, plan, file))) return false;
  if (lacking.length > 0) await addMembers(run, file);
  return true;
}

/** Every request can be repeated. */
export async function addMembers({ io, progress }: Run, file: HostFile): Promise<void> {
  const { address, groups } = file.config;
  const policy = { codes: TRANSIENT, timeoutMs: Math.min(progress.timeoutMs, ADD_TIMEOUT_MS) };
  const request = <T>(send: (client: MonitorClient) => Promise<T>) =>
    retry(io, policy, () => withPeer(io, file, send)).catch((cause: unknown) => {
      if (!(cause instanceof AppError)) throw cause;
      throw new AppError(cause.code, `this host is prepared, but has not joined: ${cause.message}`, {
        cause,
        hint: 'Its monitor keeps running. Remove the cause, and repeat the command.',
      });
    });
  await request((client) => requestHosts(client, 'add', address));
  for (const document of await request((client) => fetchGroups(client, undefined))) {
    if (isWatched(document)) continue;
    const own = groups.find(({ name }) => name === document.group);
    const port = own === undefined ? null : localPortOf(own, address);
    const member = port === null ? { arbiter: address } : { host: joinAddress(address, port) };
    await request((client) => requestAddMember(client, document.group, member));
  }
}

/** Waits until this host's servers are ready. Returns the monitors of the cluster, and what to tell the operator. */
export async function awaitMember({ io, progress }: Run, file: HostFile) {
  const { address, groups } = file.config;
  const ask = <T>(send: (client: MonitorClient) => Promise<T>) =>
    retry(io, { codes: ['E_UNREACHABLE', 'E_STARTING'], timeoutMs: ADD_TIMEOUT_MS }, () => withPeer(io, file, send));
  const all = await ask((client) => fetchGroups(client, undefined));
  // The file still lists a group that has been released.
  const led = groups.filter(({ name }) => all.some((each) => each.group === name && !isWatched(each)));
  for (const group of led.filter((each) => localPortOf(each, address) !== null))
    await progress.awaitServer(localMonitorOf(file), { group: group.name, address });
  await retirePatroni({ io, progress }, file);
  const { hosts } = await ask(fetchMembers);
  const ts = io.programName ?? 'ts';
  const summary = hosts.length === 1 ? ALONE : `${address} has joined. ${adviceFor(hosts.length, ts)}`;
  return { hosts, lines: [summary, ...watchedAdvice(all, address, ts)] };
}

const ALONE = 'The cluster is running. It needs three hosts to fail over.';

/** The operator prepares the servers of watched groups, so a join does not add them. */
function watchedAdvice(groups: readonly GroupDocument[], self: string, ts: string): readonly string[] {
  return groups
    .filter((group) => isWatched(group) && !group.servers.some(({ host }) => host === self))
    .map(
      ({ group }) =>
        `${group} has no server on this host. To add one, start it and run: ${ts} add host ${self} --group ${group}`,
    );
}

function adviceFor(hosts: number, ts: string): string {
  if (hosts === 2)
    return 'With two hosts, the loss of either stops all writes. Join a third now; it may be an --arbiter.';
  const even = hosts % 2 === 0 && hosts < MAX_MEMBERS ? `, which tolerate no more failures than ${hosts - 1}` : '';
  return `The cluster has ${hosts} hosts${even}. See: ${ts} status`;
}

/** The monitor of a joining host cannot speak for the cluster yet. That of a member can, while it has a quorum. */
async function withPeer<T>(io: Io, file: HostFile, send: (client: MonitorClient) => Promise<T>): Promise<T> {
  const [{ peers, httpPort }, local] = [file.config, localMonitorOf(file)];
  if (peers.length === 0) return withMonitor(io, local, send);
  const monitor = peers.map((peer) => joinAddress(splitAddress(peer).host, httpPort));
  return withMonitor(io, { ...local, monitor }, send).catch(async (error: unknown) => {
    if (!(error instanceof AppError) || error.code !== 'E_UNREACHABLE') throw error;
    if ((await withMonitor(io, local, fetchConfig).catch(() => null))?.has_quorum !== true) throw error;
    return withMonitor(io, local, send);
  });
}
