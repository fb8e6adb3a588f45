// `ts join`: prepares this host, starts its monitor, and adds it to the cluster and to each group. Every part can be
// repeated. One of the token's places is reserved before the first, and counts as used only after the last.

import { existsSync } from 'node:fs';
import { MAX_MEMBERS } from '../../../../sentinel/index.js';
import { isWatched, type GroupDocument } from '../../../api/group.js';
import { membersDocumentSchema } from '../../../api/join.js';
import type { HostFile } from '../../../config/load.js';
import { joinAddress, splitAddress } from '../../../platform/endpoint/host-port.js';
import { AppError } from '../../../platform/errors.js';
import { requestHosts } from '../../client/cluster-config.js';
import { parseMonitorAddress } from '../../client/monitor-address.js';
import type { MonitorClient } from '../../client/monitor-client.js';
import { fetchGroups, requestAddMember } from '../../client/requests.js';
import { retry } from '../../client/retry.js';
import { withMonitor } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';
import { Host, localPortOf } from './host.js';
import { localMonitorOf } from './invite.js';
import { Inviter } from './inviter.js';
import { planJoin, requireCluster, type JoinOptions } from './join-plan.js';
import { Progress } from './progress.js';
import { joinTakeover } from './takeover.js';
import { readToken } from './token.js';
import { readValueFile } from '../../terminal/value-file.js';

/** Another host may be joining at the same time, and the monitors need a moment to connect. */
const TRANSIENT = ['E_BUSY', 'E_NOT_READY', 'E_NO_QUORUM', 'E_NO_MASTER', 'E_CONFLICT', 'E_TIMEOUT'] as const;
const ADD_TIMEOUT_MS = 60_000;

export async function join(io: Io, options: JoinOptions, address: string, given?: string): Promise<number> {
  const { tokenFile } = options;
  const text = given ?? (tokenFile === undefined ? io.env['QUORATE_TOKEN'] : readValueFile(tokenFile));
  const token = readToken(text?.trim() ?? '');
  const monitor = parseMonitorAddress(address);
  const host = new Host(io, options, 'join');
  const progress = new Progress(io, options, host.file);
  const inviter = new Inviter(io, monitor, token);
  if (token.clusterId !== null) requireCluster(host, token.clusterId);
  if (host.own?.config.peers.length === 0)
    throw new AppError('E_USAGE', 'this host has created the cluster', { hint: 'Run the command on another host.' });
  if (host.own?.config.address === monitor.host) {
    throw new AppError('E_USAGE', `${monitor.host} is the address of this host`, {
      hint: 'Run the command on the new host, with the address of the host that issued the token.',
    });
  }
  const replaced = await joinTakeover(io, options, { host, progress, inviter });
  if (replaced !== null) return replaced;
  // The monitor starts only after the last step.
  const isPrepared = host.own !== null && existsSync(host.own.config.stateFile) && (await isHost(io, host.own));
  const plan =
    isPrepared && host.own !== null
      ? { file: host.own, steps: [], later: [] }
      : await planJoin(host, options, inviter, monitor.host);
  const { file } = plan;
  const { address: self, groups } = file.config;
  const heading = isPrepared
    ? `${self} is a host of the cluster. This will:`
    : `To join the cluster as ${self}, this will:`;
  const reserve = async () => (isPrepared ? undefined : inviter.reserve(self));
  if (!(await progress.apply(heading, plan, reserve))) return progress.finish('Nothing was changed.');
  const local = localMonitorOf(file);
  await progress.startMonitor(local, groups[0]?.name ?? '');
  await addMembers(io, file, Math.min(progress.timeoutMs, ADD_TIMEOUT_MS), reserve);
  // The host has joined, whatever has become of the invitation.
  await retry(io, { codes: ['E_NOT_READY'], timeoutMs: 5000 }, () => inviter.finish(self)).catch(() => undefined);
  for (const group of groups.filter((each) => !each.isWatched && localPortOf(each, self) !== null))
    await progress.awaitServer(local, { group: group.name, address: self });
  const { hosts } = await withPeer(io, file, fetchMembers);
  const ts = io.programName ?? 'ts';
  const all = await withPeer(io, file, (client) => fetchGroups(client, undefined));
  const lines = [`${self} has joined. ${adviceFor(hosts.length, ts)}`, ...watchedAdvice(all, self, ts)];
  return progress.finish(`\n${lines.join('\n')}`, { hosts });
}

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

function fetchMembers(client: MonitorClient) {
  return client.get('/api/v1/members', membersDocumentSchema);
}

/** The monitor of this host cannot speak for the cluster yet. */
function withPeer<T>(io: Io, { path, config }: HostFile, run: (client: MonitorClient) => Promise<T>): Promise<T> {
  const monitor = config.peers.map((peer) => joinAddress(splitAddress(peer).host, config.httpPort));
  return withMonitor(io, { config: path, monitor }, run);
}

/** Whether an earlier run got as far as adding this host. It then needs the token no more. */
function isHost(io: Io, file: HostFile): Promise<boolean> {
  return withPeer(io, file, fetchMembers).then(
    ({ hosts }) => hosts.includes(file.config.monitor),
    () => false,
  );
}

async function addMembers(io: Io, file: HostFile, timeoutMs: number, reserve: () => Promise<void>): Promise<void> {
  const { address, groups } = file.config;
  const request = <T>(run: (client: MonitorClient) => Promise<T>) =>
    retry(io, { codes: TRANSIENT, timeoutMs }, () => withPeer(io, file, run)).catch((cause: unknown) => {
      if (!(cause instanceof AppError)) throw cause;
      const remedy =
        cause.code === 'E_TOKEN'
          ? 'Repeat the command with a new token from: ts invite'
          : 'Remove the cause, and repeat the command.';
      throw new AppError(cause.code, `this host is prepared, but has not joined: ${cause.message}`, {
        cause,
        hint: `Its monitor keeps running. ${remedy}`,
      });
    });
  // The reservation may have lapsed while this host was being prepared.
  await request((client) => reserve().then(() => requestHosts(client, 'add', address)));
  for (const document of await request((client) => fetchGroups(client, undefined))) {
    if (isWatched(document)) continue;
    const own = groups.find(({ name }) => name === document.group);
    const port = own === undefined ? null : localPortOf(own, address);
    const member = port === null ? { arbiter: address } : { host: joinAddress(address, port) };
    await request((client) => requestAddMember(client, document.group, member));
  }
}
