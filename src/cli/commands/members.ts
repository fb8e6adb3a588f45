// The commands that change the hosts of the cluster: in all groups, or in the selected one. Each skips the steps that
// are complete, so that it can be repeated after an interruption.

import { AppError } from '../../platform/errors.js';
import { parseAddress, joinAddress, splitAddress } from '../../platform/endpoint/host-port.js';
import type { Io } from '../terminal/io.js';
import type { MonitorClient } from '../client/monitor-client.js';
import { withMonitor, type ChangeOptions } from '../client/session.js';
import { checkRemoval, fetchGroup, requestAddMember, requestRemoveMember, requireQuorum } from '../client/requests.js';
import { isWatched, type GroupDocument } from '../../api/group.js';
import { awaitSync } from './await-sync.js';
import { defineCommand, DRY_RUN, GROUP, JSON_OUTPUT, TIMEOUT, type Entry } from './definition.js';
import { fetchConfig, requestHosts } from '../client/cluster-config.js';
import { ADDITIONS, REMOVALS } from './config.js';
import { readTimeoutMs } from '../terminal/timeout.js';
import { changeCluster, type GroupChange } from './group-change.js';
import { WatchedMembers } from './watched-members.js';

export const MEMBER_COMMANDS: readonly Entry[] = [
  {
    name: 'add',
    summary: 'add a host, a group, an address or a receiver',
    commands: [
      defineCommand({
        name: 'add host',
        args: '<address>',
        summary: 'add a voting monitor and its replicas',
        example: 'add host 10.0.0.8',
        options: { ...GROUP, ...TIMEOUT, ...DRY_RUN, ...JSON_OUTPUT },
        isChange: true,
        run: (io, options, address) => addMember(io, 'host', address, options),
      }),
      defineCommand({
        name: 'add arbiter',
        args: '<address>',
        summary: 'add a voting monitor without a server',
        example: 'add arbiter 10.0.0.9',
        options: { ...GROUP, ...DRY_RUN, ...JSON_OUTPUT },
        isChange: true,
        run: (io, options, address) => addMember(io, 'arbiter', address, options),
      }),
      ...ADDITIONS,
    ],
  },
  {
    name: 'remove',
    summary: 'remove a host, a group, an address or a receiver',
    commands: [
      defineCommand({
        name: 'remove host',
        args: '<address>',
        summary: 'remove a host or an arbiter',
        example: 'remove host 10.0.0.7',
        options: { ...GROUP, '--force': 'accept that a guarantee ends', ...DRY_RUN, ...JSON_OUTPUT },
        isChange: true,
        completes: 'servers',
        run: removeHost,
      }),
      ...REMOVALS,
    ],
  },
  {
    name: 'replace',
    summary: 'replace a host with a new one',
    commands: [
      defineCommand({
        name: 'replace host',
        args: '<old> <new>',
        summary: 'add a host, let it sync, and remove the old one',
        example: 'replace host 10.0.0.7 10.0.0.8',
        options: { ...GROUP, ...TIMEOUT, ...DRY_RUN, ...JSON_OUTPUT },
        isChange: true,
        completes: 'servers',
        run: replaceHost,
      }),
    ],
  },
];

function addMember(io: Io, kind: 'host' | 'arbiter', address: string, options: ChangeOptions): Promise<number> {
  const { host } = parseAddress(address);
  const watched = new WatchedMembers(io, options);
  const led: GroupChange = {
    describe(group) {
      requireQuorum(group);
      return `add ${kind} ${address} to ${group.group}${isMember(group, host) ? ', of which it is already a member' : ''}`;
    },
    send: (client, group) => requestAddMember(client, group, { [kind]: address }),
  };
  return changeCluster(io, options, {
    check: () => refusePort(address),
    changeOf(group) {
      if (!isWatched(group)) return led;
      const isOnHosts = group.servers.some((server) =>
        group.monitors.some(({ monitor }) => isOn(server.host, monitor)),
      );
      if (kind === 'arbiter' || (!isOnHosts && options.group === undefined)) return SAME_SERVERS;
      // An arbitrator has no role, and another port than the servers.
      const model = group.servers.find(({ role }) => role !== null) ?? group.servers[0];
      return watched.change(group, { added: serverOf(address, model?.port) });
    },
    finish: (client) => requestHosts(client, 'add', host),
  });
}

async function removeHost(
  io: Io,
  options: ChangeOptions & { readonly force?: boolean | undefined },
  address: string,
): Promise<number> {
  const body = { host: address, force: options.force === true };
  const { host } = parseAddress(address);
  const isHost = await isInCluster(io, options, host);
  const watched = new WatchedMembers(io, options);
  const rehearse = async (client: MonitorClient, group: string) => {
    if (!body.force) await checkRemoval(client, group, address);
  };
  const led: GroupChange = {
    describe(group) {
      requireQuorum(group);
      refuseMaster(group, host);
      return `remove ${address} from ${group.group}${isMember(group, host) ? '' : ', of which it is not a member'}`;
    },
    send: (client, group) => requestRemoveMember(client, group, body),
    rehearse,
  };
  return changeCluster(io, options, {
    async check(groups) {
      checkDeparture(groups, address, isHost);
      await watched.checkDeparture(groups, host);
      const left = groups.filter((group) => !isWatched(group) && isMember(group, host));
      await withMonitor(io, options, async (client) => {
        for (const { group } of left) await rehearse(client, group);
      });
    },
    changeOf(group, isOnly) {
      if (!isWatched(group)) return isLeaving(group, host, { isOnly, isHost }) ? led : NOT_A_MEMBER;
      return hasServer(group, host) ? watched.change(group, { leaving: host }) : SAME_SERVERS;
    },
    finish: (client) => requestHosts(client, 'remove', host),
  });
}

async function replaceHost(
  io: Io,
  options: ChangeOptions & { readonly timeout: string | undefined },
  former: string,
  next: string,
): Promise<number> {
  const [oldHost, newHost] = [parseAddress(former).host, parseAddress(next).host];
  if (oldHost === newHost)
    throw new AppError('E_USAGE', 'a host cannot replace itself', { hint: 'Specify two different hosts.' });
  const timeoutMs = readTimeoutMs(options.timeout);
  const isHost = await isInCluster(io, options, oldHost);
  const led: GroupChange = {
    describe(group) {
      const addition = planReplacement(group, oldHost, next);
      requireQuorum(group);
      if (addition === null) return `complete the removal of ${former} from ${group.group}, without adding a host`;
      return 'arbiter' in addition
        ? `add arbiter ${next} to ${group.group}, then remove ${former}`
        : `add host ${next} to ${group.group} and, once it has synced, remove ${former}`;
    },
    async send(client, name) {
      const addition = planReplacement(await fetchGroup(client, name), oldHost, next);
      if (addition !== null) await requestAddMember(client, name, addition);
      await awaitSync({ io, client, name, timeoutMs }, ({ host }) => host === newHost);
      // The group ends as redundant as it began.
      return requestRemoveMember(client, name, { host: former, force: true });
    },
  };
  return changeCluster(io, options, {
    check(groups) {
      refusePort(next);
      checkDeparture(groups, former, isHost);
    },
    changeOf(group, isOnly) {
      if (!isWatched(group)) return isLeaving(group, oldHost, { isOnly, isHost }) ? led : NOT_A_MEMBER;
      // An earlier attempt may have removed a dead server without adding the new one.
      if (!hasServer(group, oldHost) && !hasServer(group, newHost)) return SAME_SERVERS;
      const added = serverOf(next, group.servers.find(({ host }) => host === oldHost)?.port);
      return new WatchedMembers(io, options).change(group, { added, leaving: oldHost });
    },
    async finish(client) {
      await requestHosts(client, 'add', newHost);
      return requestHosts(client, 'remove', oldHost);
    },
  });
}

const SAME_SERVERS = 'Its servers stay as they are.';
const NOT_A_MEMBER = 'The host is not a member of it.';

function serverOf(address: string, usualPort = 0): string {
  const { host, port } = parseAddress(address);
  return joinAddress(host, port ?? usualPort);
}

function refusePort(address: string): void {
  if (parseAddress(address).port === null) return;
  throw new AppError('E_USAGE', `${address} has a port, which can apply to only one group`, {
    hint: 'Omit the port, or add --group.',
  });
}

/** False if a group is selected, because the host then stays in the cluster. */
async function isInCluster(io: Io, options: ChangeOptions, host: string): Promise<boolean> {
  if (options.group !== undefined) return false;
  return (await withMonitor(io, options, fetchConfig)).configuration.hosts.some((monitor) => isOn(host, monitor));
}

/** The only group is asked even about a stranger, because it has the best explanation. */
function isLeaving(
  group: GroupDocument,
  host: string,
  { isOnly, isHost }: Record<'isOnly' | 'isHost', boolean>,
): boolean {
  return isMember(group, host) || (isOnly && (!isHost || wasMember(group, host)));
}

/** A host leaves all groups or none, as far as that can be known beforehand. */
function checkDeparture(groups: readonly GroupDocument[], address: string, isHost: boolean): void {
  refusePort(address);
  const { host } = parseAddress(address);
  if (!isHost && groups.length > 0 && !groups.some((group) => isMember(group, host) || wasMember(group, host)))
    throw new AppError('E_UNKNOWN_SERVER', `${host} is not a member of the cluster or of any group`, {
      hint: 'See ts status.',
    });
  const led = groups.filter((group) => !isWatched(group) && isMasterOn(group, host)).map(({ group }) => group);
  if (led.length === 0) return;
  throw new AppError('E_IS_MASTER', `${host} is the master of ${led.join(', ')}; nothing was changed`, {
    hint: `Move its masters to other hosts first: ts drain ${host}`,
  });
}

function isMasterOn({ servers }: GroupDocument, host: string): boolean {
  return servers.some((server) => server.host === host && server.role === 'master');
}

function refuseMaster(group: GroupDocument, host: string): void {
  if (!isMasterOn(group, host)) return;
  throw new AppError('E_IS_MASTER', `${host} is the master; nothing was changed`, {
    hint: `Switch over first: ts switchover --group ${group.group}`,
  });
}

/** An arbiter replaces an arbiter; a server takes its predecessor's rank in the order. */
function planReplacement(group: GroupDocument, oldHost: string, newAddress: string): Record<string, string> | null {
  refuseMaster(group, oldHost);
  const { group: name, servers, monitors } = group;
  const server = servers.find(({ host }) => host === oldHost);
  if (server !== undefined) return { host: newAddress, before: joinAddress(server.host, server.port) };
  if (isMember(group, oldHost)) return { arbiter: newAddress };
  if (!wasMember(group, oldHost)) {
    throw new AppError('E_UNKNOWN_SERVER', `${oldHost} is not a member of ${name}`, {
      hint: `Its monitors are ${monitors.map(({ monitor }) => monitor).join(', ')}.`,
    });
  }
  // The old host was already removed by an earlier attempt, which had added the new one.
  return null;
}

function isMember(group: GroupDocument, host: string): boolean {
  return hasServer(group, host) || group.monitors.some(({ monitor }) => isOn(host, monitor));
}

function hasServer({ servers }: GroupDocument, host: string): boolean {
  return servers.some((server) => server.host === host);
}

function wasMember({ former }: GroupDocument, host: string): boolean {
  return former.some(({ monitor, server }) => isOn(host, monitor) || isOn(host, server));
}

function isOn(host: string, id: string | null): boolean {
  return id !== null && splitAddress(id).host === host;
}
