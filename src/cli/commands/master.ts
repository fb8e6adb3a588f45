// The commands that change the master, or suspend automatic failover.

import { AppError, EXIT } from '../../platform/errors.js';
import { parseAddress } from '../../platform/endpoint/host-port.js';
import type { Io } from '../terminal/io.js';
import { renderDone, renderJson } from '../terminal/json-output.js';
import { withMonitor, type ChangeOptions } from '../client/session.js';
import {
  fetchGroups,
  groupPath,
  previewFailover,
  requestFailover,
  requestPause,
  requestResume,
  resolveGroup,
  type FailoverBody,
} from '../client/requests.js';
import { findServer } from '../../api/find-server.js';
import { readTime } from '../terminal/time.js';
import { withConsent } from '../terminal/confirm.js';
import { requireQuorum } from '../../api/group.js';
import { isoTime } from '../../platform/values/times.js';
import { printable } from '../../platform/values/printable.js';
import { retry } from '../client/retry.js';
import { doneDocumentSchema } from '../../api/change.js';
import { factDocumentSchema } from '../../api/fact.js';
import { defineCommand, DRY_RUN, GROUP, JSON_OUTPUT, TIMEOUT, YES, type Entry, type OptionsOf } from './definition.js';
import { changeLedGroups } from './group-change.js';
import { submit } from './operations.js';

const SWITCHOVER_OPTIONS = {
  ...GROUP,
  '--local': 'switch over every master on this host',
  '--at <time>': 'have the monitors switch over at this time, such as 03:00',
  ...YES,
  ...DRY_RUN,
  ...JSON_OUTPUT,
};
const FAILOVER_OPTIONS = {
  ...GROUP,
  '--accept-loss <bytes>': 'maximum amount of acknowledged writes to lose',
  '--force': 'promote the named server regardless of its data',
  ...YES,
  ...DRY_RUN,
  ...JSON_OUTPUT,
};
const PAUSE_OPTIONS = {
  ...GROUP,
  '--for <duration>': 'length of the pause, such as 30m (required)',
  '--reason <text>': 'reason, shown in the status output (required)',
  ...DRY_RUN,
  ...JSON_OUTPUT,
};

type SwitchoverOptions = Partial<OptionsOf<typeof SWITCHOVER_OPTIONS>>;
type FailoverOptions = Partial<OptionsOf<typeof FAILOVER_OPTIONS>>;

export const MASTER_COMMANDS: readonly Entry[] = [
  defineCommand({
    name: 'switchover',
    args: '[address]',
    summary: 'move a healthy master to a replica without losing writes',
    example: 'switchover 10.0.0.6 --at 03:00',
    options: SWITCHOVER_OPTIONS,
    isChange: true,
    completes: 'servers',
    run: switchover,
  }),
  defineCommand({
    name: 'failover',
    args: '[address]',
    summary: 'replace a lost master, or switch over if it is healthy',
    example: 'failover --dry-run',
    options: FAILOVER_OPTIONS,
    isChange: true,
    completes: 'servers',
    run: failover,
  }),
  defineCommand({
    name: 'add server',
    args: '<addresses...>',
    summary: 'set the servers; the first becomes master',
    example: 'add server 10.0.0.6 10.0.0.5 10.0.0.7',
    options: { ...GROUP, ...YES, ...TIMEOUT, ...DRY_RUN, ...JSON_OUTPUT },
    isChange: true,
    completes: 'servers',
    run: async (io, options, addresses) => (await import('./order.js')).setServers(io, options, addresses),
  }),
  defineCommand({
    name: 'pause',
    summary: 'suspend automatic failover for a limited time',
    example: "pause --for 30m --reason 'new disks'",
    options: PAUSE_OPTIONS,
    isChange: true,
    run: pauseFailovers,
  }),
  defineCommand({
    name: 'resume',
    summary: 'resume automatic failover',
    example: 'resume',
    options: { ...GROUP, ...DRY_RUN, ...JSON_OUTPUT },
    isChange: true,
    run: resumeFailovers,
  }),
  defineCommand({
    name: 'rejoin',
    summary: 'bring a failed master back and restore its role',
    example: 'rejoin',
    options: { ...GROUP, ...YES, ...TIMEOUT, ...DRY_RUN, ...JSON_OUTPUT },
    isChange: true,
    run: (io, options) => submit(io, options, { kind: 'rejoin' }),
  }),
];

/** The monitors refuse a switchover if the master is lost. A check made here could be stale by the time they act. */
export async function switchover(io: Io, options: SwitchoverOptions, address: string | undefined): Promise<number> {
  const { local, at } = options;
  if (local === true && (address ?? at) !== undefined) {
    throw new AppError('E_USAGE', '--local cannot be used with an address or with --at', {
      hint: 'It switches each master on this host over to the best replica, now.',
    });
  }
  if (local === true) return (await import('./step-down.js')).stepDown(io, options);
  if (at === undefined)
    return address === undefined ? promoteBest(io, options, { planned: true }) : switchTo(io, address, options);
  return submit(io, options, {
    kind: 'switchover',
    host: address,
    at: isoTime(readTime(at, (io.nowUnixMs ?? Date.now)())),
  });
}

export async function failover(io: Io, options: FailoverOptions, address: string | undefined): Promise<number> {
  if (options.force === true) return forcePromotion(io, address, options);
  if (address === undefined)
    return promoteBest(io, options, { accept_loss_bytes: readBytes(options.acceptLoss ?? '0') });
  if (options.acceptLoss === undefined) return switchTo(io, address, options);
  throw new AppError('E_USAGE', '--accept-loss cannot be used with an address', {
    hint: `A switchover loses nothing. To replace a lost master with this server: ts failover ${address} --force`,
  });
}

async function promoteBest(io: Io, options: SwitchoverOptions, body: FailoverBody): Promise<number> {
  const request = options.dryRun === true ? previewFailover : requestFailover;
  const done = await withConsent(io, options.yes, (yes) =>
    withMonitor(io, options, async (client) =>
      request(client, await resolveGroup(client, options.group), { ...body, yes }),
    ),
  );
  io.stdout.write(renderDone(done, options));
  return EXIT.ok;
}

/** Puts the server first and preserves the order of the others. */
async function switchTo(io: Io, address: string, options: SwitchoverOptions): Promise<number> {
  const { group, server } = await withMonitor(io, options, async (client) =>
    findServer(await fetchGroups(client, await resolveGroup(client, options.group)), address),
  );
  const order = [server.server, ...group.order.filter((name) => name !== server.server)];
  const { setOrder } = await import('./order.js');
  return setOrder(io, order, options).catch((cause: unknown) => {
    const isMasterDown = group.servers.some(({ role, status }) => role === 'master' && status.kind === 'down');
    if (!(cause instanceof AppError) || !isMasterDown || !['E_BUSY', 'E_NO_MASTER'].includes(cause.code)) throw cause;
    throw new AppError(cause.code, cause.message, {
      hint: `To promote the best replica: ts failover\nTo promote ${address} regardless of its data: ts failover ${address} --force`,
      cause,
    });
  });
}

function readBytes(text: string): number {
  const bytes = Number(text);
  if (/^\d+$/.test(text) && Number.isSafeInteger(bytes)) return bytes;
  throw new AppError('E_USAGE', `--accept-loss must be a whole number of bytes, not "${text}"`, {
    hint: 'Omit it to accept no additional loss.',
  });
}

/** After a power failure, monitors do not vote until all leases have expired, which can outlast one request. */
const RETRY_POLICY = { codes: ['E_BUSY', 'E_TIMEOUT'], timeoutMs: 60_000 } as const;

/** Shows what may be lost and, with `--yes`, promotes the server regardless of its data. */
async function forcePromotion(io: Io, address: string | undefined, options: FailoverOptions): Promise<number> {
  if (address === undefined || options.acceptLoss !== undefined) {
    throw new AppError('E_USAGE', '--force requires a server address and cannot be used with --accept-loss', {
      hint: 'For example: ts failover 10.0.0.6 --force',
    });
  }
  parseAddress(address);
  const path = groupPath(await withMonitor(io, options, (client) => resolveGroup(client, options.group)));
  const preview = await retry(io, RETRY_POLICY, () =>
    withMonitor(io, options, (client) =>
      client.get(`${path}/preview?force=${encodeURIComponent(address)}`, factDocumentSchema),
    ),
  );
  const finish = (done: boolean, text: string): number => {
    io.stdout.write(options.json === true ? renderJson({ done, text, preview }) : `${printable(text)}\n`);
    return EXIT.ok;
  };
  if (options.dryRun === true) return finish(false, preview.text);
  if (preview.kind === 'master-settled') return finish(true, preview.text);
  if (options.yes !== true) {
    throw new AppError('E_UNCONFIRMED', preview.text, { hint: 'To confirm, repeat the command with --yes.' });
  }
  if (options.json !== true) io.stdout.write(`${printable(preview.text)}\n`);
  const change = { body: { force: address }, read: doneDocumentSchema };
  const { text } = await retry(io, RETRY_POLICY, () =>
    withMonitor(io, options, (client) => client.change('POST', `${path}/failover`, change)),
  );
  return finish(true, text);
}

export async function pauseFailovers(io: Io, options: Partial<OptionsOf<typeof PAUSE_OPTIONS>>): Promise<number> {
  const { for: length, reason } = options;
  if (length === undefined || reason === undefined) {
    throw new AppError('E_USAGE', '--for and --reason are required', {
      hint: "For example: ts pause --for 30m --reason 'new disks'",
    });
  }
  if (options.dryRun === true) {
    const lengths = (await import('../../platform/values/quantity.js')).duration('1m', '7d');
    if (!('value' in lengths.read(length)))
      throw new AppError('E_USAGE', `--for must be ${lengths.form}`, { hint: 'For example: 30m' });
  }
  return changeLedGroups(io, options, {
    describe(group) {
      requireQuorum(group);
      return `pause automatic failovers of ${group.group} for ${length}: ${reason}`;
    },
    send: (client, group) => requestPause(client, group, { for: length, reason }),
  });
}

export function resumeFailovers(io: Io, options: ChangeOptions): Promise<number> {
  return changeLedGroups(io, options, {
    describe(group) {
      requireQuorum(group);
      const isPaused = group.notes.some(({ kind }) => kind === 'paused');
      return `resume automatic failovers of ${group.group}${isPaused ? '' : ', which are not paused'}`;
    },
    send: (client, group) => requestResume(client, group).catch(explainResumeRefusal),
  });
}

function explainResumeRefusal(cause: unknown): never {
  if (!(cause instanceof AppError) || cause.code !== 'E_NO_REPLICA') throw cause;
  throw new AppError(cause.code, `failovers remain paused because the master is down and ${cause.message}`, {
    hint: cause.hint,
    cause,
  });
}
