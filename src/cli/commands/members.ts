// The commands that change the membership of a group.

import { EXIT, AppError } from '../../platform/errors.js';
import { parseAddress, joinAddress, splitAddress } from '../../platform/endpoint/host-port.js';
import type { Io } from '../terminal/io.js';
import { renderDone } from '../terminal/json-output.js';
import { withMonitor, type ShowOptions } from '../client/session.js';
import { requestAddMember, resolveGroup, requestRemoveMember, fetchGroups } from '../client/requests.js';
import type { GroupDocument } from '../../api/group.js';
import { pause, systemTimers, type Timers } from '../../platform/timers.js';
import type { MonitorClient } from '../client/monitor-client.js';
import { defineCommand, GROUP, JSON_OUTPUT, TIMEOUT, type Entry } from './definition.js';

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
        options: { ...GROUP, ...JSON_OUTPUT },
        isChange: true,
        run: (io, options, address) => addMember(io, 'host', address, options),
      }),
      defineCommand({
        name: 'add arbiter',
        args: '<address>',
        summary: 'add a voting monitor without a server',
        example: 'add arbiter 10.0.0.9',
        options: { ...GROUP, ...JSON_OUTPUT },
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
        options: { ...GROUP, ...JSON_OUTPUT },
        isChange: true,
        completes: 'servers',
        async run(io, options, address) {
          parseAddress(address);
          const text = await withMonitor(io, options, async (client) =>
            requestRemoveMember(client, await resolveGroup(client, options.group), address),
          );
          io.stdout.write(renderDone(text, options));
          return EXIT.ok;
        },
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
        options: { ...GROUP, ...TIMEOUT, ...JSON_OUTPUT },
        isChange: true,
        completes: 'servers',
        async run(io, options, former, next) {
          // Completed steps are skipped, so an interrupted replacement can be repeated.
          const [oldHost, newHost] = [parseAddress(former).host, parseAddress(next).host];
          if (oldHost === newHost)
            throw new AppError('E_USAGE', 'a host cannot replace itself', { hint: 'Specify two different hosts.' });
          const waitMs = readWait(options.timeout);
          const timers = io.timers ?? systemTimers;
          const text = await withMonitor(io, options, async (client) => {
            const name = await resolveGroup(client, options.group);
            const step = { client, name, timers, untilMs: timers.nowMs() + waitMs };
            const before = await fetchGroup(step);
            refuseMaster(before, oldHost);
            await addInItsPlace(step, before, { oldHost, newAddress: next });
            await waitForCopy(step, newHost);
            return requestRemoveMember(client, name, former);
          });
          io.stdout.write(renderDone(text, options));
          return EXIT.ok;
        },
      }),
    ],
  },
];

async function addMember(io: Io, kind: 'host' | 'arbiter', address: string, options: ShowOptions): Promise<number> {
  parseAddress(address);
  const text = await withMonitor(io, options, async (client) =>
    requestAddMember(client, await resolveGroup(client, options.group), { [kind]: address }),
  );
  io.stdout.write(renderDone(text, options));
  return EXIT.ok;
}

const LOOK_MS = 500;

const WAIT_MS = 600_000;

interface Step {
  readonly client: MonitorClient;
  readonly name: string;
  readonly timers: Timers;
  readonly untilMs: number;
}

function refuseMaster({ servers }: GroupDocument, host: string): void {
  const master = servers.find((server) => server.host === host && server.role === 'master');
  if (master === undefined) return;
  const others = servers.filter((server) => server !== master).map(({ server }) => server);
  throw new AppError('E_IS_MASTER', `${host} is the master; nothing was changed`, {
    hint: `Switch over first: ts add server ${[...others, master.server].join(' ')}`,
  });
}

/** An arbiter replaces an arbiter; a server takes its predecessor's rank in the order. */
async function addInItsPlace(
  { client, name }: Step,
  { servers, monitors, former }: GroupDocument,
  { oldHost, newAddress }: { readonly oldHost: string; readonly newAddress: string },
): Promise<void> {
  const server = servers.find(({ host }) => host === oldHost);
  const isArbiter = server === undefined && monitors.some(({ monitor }) => splitAddress(monitor).host === oldHost);
  const isGone = former.some(({ monitor, server: gone }) => isOn(oldHost, monitor) || isOn(oldHost, gone));
  if (server === undefined && !isArbiter && !isGone) {
    throw new AppError('E_UNKNOWN_SERVER', `${oldHost} is not a member of ${name}`, {
      hint: `Its monitors are ${monitors.map(({ monitor }) => monitor).join(', ')}.`,
    });
  }
  // The old host was already removed by an earlier attempt, which had added the new one.
  if (server === undefined && !isArbiter) return;
  const index = server === undefined ? {} : { before: joinAddress(server.host, server.port) };
  await requestAddMember(client, name, isArbiter ? { arbiter: newAddress } : { host: newAddress, ...index });
}

async function waitForCopy(step: Step, host: string): Promise<void> {
  for (;;) {
    const server = (await fetchGroup(step)).servers.find((each) => each.host === host);
    if (server === undefined || server.is_ok) return;
    if (step.timers.nowMs() >= step.untilMs) {
      throw new AppError('E_TIMEOUT', `${host} is a member now, but not ready: ${server.status.text}`, {
        hint: 'Nothing was removed. Repeat the command to continue.',
      });
    }
    await pause(step.timers, LOOK_MS);
  }
}

async function fetchGroup({ client, name }: Step): Promise<GroupDocument> {
  const [group] = await fetchGroups(client, name);
  if (group === undefined) throw new AppError('E_BAD_ANSWER', 'the monitor returned no group', {});
  return group;
}

function isOn(host: string, id: string | null): boolean {
  return id !== null && splitAddress(id).host === host;
}

function readWait(text: string | undefined): number {
  if (text === undefined) return WAIT_MS;
  const seconds = Number(text);
  if (/^\d+$/.test(text) && Number.isSafeInteger(seconds * 1000)) return seconds * 1000;
  throw new AppError('E_USAGE', `--timeout must be a whole number of seconds, not "${text}"`, {
    hint: 'The default is 600.',
  });
}
