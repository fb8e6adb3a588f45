// The commands that change the membership of a group.

import { AppError } from '../../platform/errors.js';
import { parseAddress, joinAddress, splitAddress } from '../../platform/endpoint/host-port.js';
import type { Io } from '../terminal/io.js';
import type { ChangeOptions } from '../client/session.js';
import { requestAddMember, requestRemoveMember, fetchGroup } from '../client/requests.js';
import type { GroupDocument } from '../../api/group.js';
import { pause, systemTimers, type Timers } from '../../platform/timers.js';
import type { MonitorClient } from '../client/monitor-client.js';
import { defineCommand, DRY_RUN, GROUP, JSON_OUTPUT, TIMEOUT, type Entry } from './definition.js';
import { changeGroup, requireQuorum } from './group-change.js';

export const MEMBER_COMMANDS: readonly Entry[] = [
  {
    name: 'add',
    summary: 'add a host or an arbiter to a group',
    commands: [
      defineCommand({
        name: 'add host',
        args: '<address>',
        summary: 'add a voting monitor and its replica',
        example: 'add host 10.0.0.8',
        options: { ...GROUP, ...DRY_RUN, ...JSON_OUTPUT },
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
    ],
  },
  {
    name: 'remove',
    summary: 'remove a host from a group',
    commands: [
      defineCommand({
        name: 'remove host',
        args: '<address>',
        summary: 'remove a host or an arbiter from a group',
        example: 'remove host 10.0.0.7',
        options: { ...GROUP, ...DRY_RUN, ...JSON_OUTPUT },
        isChange: true,
        completes: 'servers',
        run: removeHost,
      }),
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
  return changeGroup(io, options, {
    describe(group) {
      requireQuorum(group);
      return `add ${kind} ${address} to ${group.group}${isMember(group, host) ? ', of which it is already a member' : ''}`;
    },
    send: (client, group) => requestAddMember(client, group, { [kind]: address }),
  });
}

function removeHost(io: Io, options: ChangeOptions, address: string): Promise<number> {
  const { host } = parseAddress(address);
  return changeGroup(io, options, {
    describe(group) {
      requireQuorum(group);
      refuseMaster(group, host);
      return `remove ${address} from ${group.group}${isMember(group, host) ? '' : ', of which it is not a member'}`;
    },
    send: (client, group) => requestRemoveMember(client, group, address),
  });
}

/** Skips completed steps, so that an interrupted replacement can be repeated. */
function replaceHost(
  io: Io,
  options: ChangeOptions & { readonly timeout: string | undefined },
  former: string,
  next: string,
): Promise<number> {
  const [oldHost, newHost] = [parseAddress(former).host, parseAddress(next).host];
  if (oldHost === newHost)
    throw new AppError('E_USAGE', 'a host cannot replace itself', { hint: 'Specify two different hosts.' });
  const timeoutMs = readTimeoutMs(options.timeout);
  const timers = io.timers ?? systemTimers;
  return changeGroup(io, options, {
    describe(group) {
      const addition = planReplacement(group, oldHost, next);
      requireQuorum(group);
      if (addition === null) return `complete the removal of ${former} from ${group.group}, without adding a host`;
      return 'arbiter' in addition
        ? `add arbiter ${next} to ${group.group}, then remove ${former}`
        : `add host ${next} to ${group.group} and, once it has synced, remove ${former}`;
    },
    async send(client, name) {
      const untilMs = timers.nowMs() + timeoutMs;
      const addition = planReplacement(await fetchGroup(client, name), oldHost, next);
      if (addition !== null) await requestAddMember(client, name, addition);
      await waitForSync({ client, name, timers, untilMs }, newHost);
      return requestRemoveMember(client, name, former);
    },
  });
}

const POLL_INTERVAL_MS = 500;

interface Step {
  readonly client: MonitorClient;
  readonly name: string;
  readonly timers: Timers;
  readonly untilMs: number;
}

function refuseMaster({ group, servers }: GroupDocument, host: string): void {
  if (!servers.some((server) => server.host === host && server.role === 'master')) return;
  throw new AppError('E_IS_MASTER', `${host} is the master; nothing was changed`, {
    hint: `Switch over first: ts switchover --group ${group}`,
  });
}

/** An arbiter replaces an arbiter; a server takes its predecessor's rank in the order. */
function planReplacement(group: GroupDocument, oldHost: string, newAddress: string): Record<string, string> | null {
  refuseMaster(group, oldHost);
  const { group: name, servers, monitors, former } = group;
  const server = servers.find(({ host }) => host === oldHost);
  if (server !== undefined) return { host: newAddress, before: joinAddress(server.host, server.port) };
  if (isMember(group, oldHost)) return { arbiter: newAddress };
  const isGone = former.some(({ monitor, server: gone }) => isOn(oldHost, monitor) || isOn(oldHost, gone));
  if (!isGone) {
    throw new AppError('E_UNKNOWN_SERVER', `${oldHost} is not a member of ${name}`, {
      hint: `Its monitors are ${monitors.map(({ monitor }) => monitor).join(', ')}.`,
    });
  }
  // The old host was already removed by an earlier attempt, which had added the new one.
  return null;
}

async function waitForSync(step: Step, host: string): Promise<void> {
  for (;;) {
    const server = (await fetchGroup(step.client, step.name)).servers.find((each) => each.host === host);
    if (server === undefined || server.is_ok) return;
    if (step.timers.nowMs() >= step.untilMs) {
      throw new AppError('E_TIMEOUT', `${host} is a member now, but not ready: ${server.status.text}`, {
        hint: 'Nothing was removed. Repeat the command to continue.',
      });
    }
    await pause(step.timers, POLL_INTERVAL_MS);
  }
}

function isMember({ servers, monitors }: GroupDocument, host: string): boolean {
  return servers.some((server) => server.host === host) || monitors.some(({ monitor }) => isOn(host, monitor));
}

function isOn(host: string, id: string | null): boolean {
  return id !== null && splitAddress(id).host === host;
}

function readTimeoutMs(text = '600'): number {
  const seconds = Number(text);
  if (/^\d+$/.test(text) && Number.isSafeInteger(seconds * 1000)) return seconds * 1000;
  throw new AppError('E_USAGE', `--timeout must be a whole number of seconds, not "${text}"`, {
    hint: 'The default is 600.',
  });
}
