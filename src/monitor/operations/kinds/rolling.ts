// Rolling maintenance: drains each host in turn, waits while the client runs the operator's command for it, and returns
// it to service. In a full stop all hosts are stopped first, for versions that cannot run side by side.

import * as z from 'zod/mini';
import { hostOf, type MonitorId } from '../../../../sentinel/index.js';
import type { FactDocument } from '../../../api/fact.js';
import { isWatched, type GroupDocument } from '../../../api/group.js';
import type { OperationCommand } from '../../../api/operation.js';
import { AppError } from '../../../platform/errors.js';
import { mapInSlices, pause } from '../../../platform/timers.js';
import { drainText } from '../../../texts/maintenance-text.js';
import { defineKind, type Step, type Submitted } from './kind.js';
import type { Services } from './parts.js';
import { monitorsSchema, type Context } from './actions.js';
import { drainStep, lossesOf, mannerOf, mannerSchema, requireDrainable, undrainGroups } from './drain.js';
import { spreadStep } from './rebalance.js';

const argsSchema = z.extend(mannerSchema, {
  hosts: monitorsSchema,
  isFullStop: z.boolean(),
  /** Whether an earlier run has left the first host drained. */
  isTakeover: z.boolean(),
});
type Args = z.output<typeof argsSchema>;

const STEPS_PER_HOST = 3;
const HEALTH_TIMEOUT_MS = 5000;
const RESUME = 'To continue, repeat the command with --resume.';

export const ROLLING = defineKind<Args>({
  role: 'operate',
  fields: ['parallel', 'spread', 'resume', 'full_stop'],
  args: argsSchema,
  async plan(request, services) {
    const [groups, isFullStop] = [await documentsOf(services), request.full_stop === true];
    const earlier = request.resume === true ? unfinishedIn(request, services) : null;
    const hosts = earlier !== null && !isFullStop ? earlier.hosts : byMasters(services, groups);
    const owner = earlier?.owner ?? `operation ${(request.earlier.at(-1)?.id ?? 0) + 1} (${request.by})`.slice(0, 128);
    const isTakeover = await mayTakeOver(services, groups, owner);
    if (isFullStop) requirePaused(groups);
    // The host where the earlier run stopped may be unhealthy, and the command may be what repairs it.
    if (!isTakeover) await requireHealthy(services, isFullStop);
    for (const host of isTakeover || isFullStop ? [] : hosts.slice(0, 1)) await requireDrainable(services, host);
    const manner = mannerOf({ ...request, owner, reason: 'rolling maintenance' });
    const names = services.supervisor.groupNames();
    return {
      title: isFullStop ? 'maintain all hosts in a full stop' : 'maintain each host in turn',
      groups: names,
      args: { ...manner, hosts, isFullStop, isTakeover },
      lines: hosts.map((host, index) => `Host ${index + 1} of ${hosts.length}: ${hostOf(host)}`),
      losses: isFullStop ? [] : await lossesOf(services, names),
    };
  },
  steps(args) {
    const { hosts, spreads, parallel } = args;
    const text = `All ${hosts.length} hosts are done, and all groups are healthy.`;
    return [
      ...(args.isFullStop ? fullStopSteps(args) : hosts.flatMap((host) => hostSteps(args, host))),
      {
        ...spreadStep(parallel),
        // The other hosts may not know yet that the last one is back.
        hosts: hosts.slice(-1),
        isSkipped: !spreads,
        warning: ({ message }) => `cannot even out the masters: ${message}. To try again: ts rebalance --masters`,
      },
      { title: 'Finishing the maintenance', run: async ({ say }) => say(text), leaves: text },
    ];
  },
});

/** The drain is released last, so that nobody drains another host before all groups have recovered. */
function hostSteps(args: Args, monitor: MonitorId): readonly Step<Args>[] {
  const [host, drain] = [hostOf(monitor), drainStep(monitor, args, args.isTakeover && monitor === args.hosts[0])];
  const untouched = `The remaining hosts are untouched. ${RESUME}`;
  const leaves = `${host} is still drained. ${untouched} To abort: ts undrain ${host} --force`;
  const restore = async (context: Context): Promise<void> => {
    await context.waitFor(() => undrainGroups(context, args).then(() => null, reasonToWait));
    await awaitHealth(context, { drained: [monitor], isPaused: false });
    await awaitVote(context);
    await context.host.mark(false, args.claim);
    context.say(`${host} is back in service.`);
  };
  return [
    {
      ...drain,
      run: (context) => awaitVote(context).then(() => drain.run(context)),
      leaves: `${drain.leaves} ${untouched}`,
    },
    commandStep({ host, phase: 'maintain' }, leaves),
    { title: `Returning ${host} to service`, hosts: [monitor], run: restore, leaves },
  ];
}

/** A service that is still starting refuses to end its maintenance. */
function reasonToWait(error: unknown): string {
  if (error instanceof AppError && error.code === 'E_ENGINE_OPERATION') return error.message;
  throw error;
}

/** The host that stops last starts first: it has the most masters, and RabbitMQ's other nodes wait for it. */
function fullStopSteps({ hosts, claim }: Args): readonly Step<Args>[] {
  const leaves = `The hosts may still be drained and stopped. To start over, repeat the command with --resume. To abort, start the services, and run for each host: ts undrain HOST --force`;
  const mark = (isDrained: boolean) =>
    hosts.map((monitor) => ({
      title: `${isDrained ? 'Draining' : 'Undraining'} ${hostOf(monitor)}`,
      hosts: [monitor],
      run: ({ host }: Context) => host.mark(isDrained, claim),
      leaves,
    }));
  return [
    ...mark(true),
    ...hosts.map((host) => commandStep({ host: hostOf(host), phase: 'stop' }, leaves)),
    ...hosts.toReversed().map((host) => commandStep({ host: hostOf(host), phase: 'start' }, leaves)),
    {
      title: 'Waiting for the services',
      run: (context) => awaitHealth(context, { drained: hosts, isPaused: true }),
      leaves,
    },
    ...mark(false),
  ];
}

function commandStep(command: OperationCommand, leaves: string): Step<Args> {
  return { title: `Waiting for the command for ${command.host}`, command, run: () => Promise.resolve(), leaves };
}

/** The owner of the drains of the latest run, and the hosts that it has not finished. */
function unfinishedIn({ earlier }: Submitted, { hosts }: Services) {
  const record = earlier.findLast(({ kind }) => kind === 'rolling');
  const { data } = argsSchema.safeParse(record?.args);
  if (record === undefined || data === undefined) {
    const hint = 'Repeat the command without --resume. See ts operation list.';
    throw new AppError('E_USAGE', 'there is no unfinished ts rolling to resume', { hint });
  }
  const left = data.hosts.slice(data.isFullStop ? 0 : Math.floor(record.step / STEPS_PER_HOST));
  return { owner: data.claim.owner, hosts: left.filter((host) => hosts().includes(host)) };
}

/** In ascending order of their number of masters, and then of their addresses. */
function byMasters({ hosts }: Services, groups: readonly GroupDocument[]): readonly MonitorId[] {
  const masters = groups.flatMap(({ master, servers }) => servers.filter(({ server }) => server === master));
  const countOn = (monitor: MonitorId): number => masters.filter(({ host }) => host === hostOf(monitor)).length;
  return hosts().toSorted((a, b) => countOn(a) - countOn(b) || a.localeCompare(b, 'en', { numeric: true }));
}

/** Whether a host is drained by this owner. Throws E_NOT_OWNER for any other drain. */
async function mayTakeOver({ hosts, remote }: Services, groups: readonly GroupDocument[], owner: string) {
  const notes = groups.flatMap((group) => group.notes).filter(({ kind }) => kind === 'host-drained');
  const drained = hosts().filter((host) => notes.some(({ monitor }) => monitor === host));
  const drains = await Promise.all(
    drained.map(async (host) => [hostOf(host), (await remote.checkHost(host, null)).drain] as const),
  );
  for (const [host, drain] of drains) {
    if (drain === null || drain.owner === owner) continue;
    const hint = `To continue a ts rolling that has stopped, add --resume. If that maintenance is finished: ts undrain ${host} --force`;
    throw new AppError('E_NOT_OWNER', `${host} is ${drainText(drain)}`, { hint });
  }
  return drains.some(([, drain]) => drain !== null);
}

function requirePaused(groups: readonly GroupDocument[]): void {
  const led = groups.find((group) => !isWatched(group) && !group.notes.some(({ kind }) => kind === 'paused'));
  if (led === undefined) return;
  const hint = "First run: ts pause --for 1h --reason 'full stop'";
  throw new AppError('E_UNSAFE', `${led.group} would fail over during a full stop`, { hint });
}

/** What the maintenance itself causes, and is therefore no fault. */
interface Expected {
  readonly drained: readonly string[];
  readonly isPaused: boolean;
}

async function requireHealthy(services: Services, isPaused: boolean): Promise<void> {
  const [{ timers }, firstFault] = [services, watchFaults(services, { drained: [], isPaused })];
  for (const untilMs = timers.nowMs() + HEALTH_TIMEOUT_MS; ; await pause(timers, 250)) {
    const fault = await firstFault();
    if (fault === null) return;
    const hint = 'Fix the problems that ts show server reports first.';
    if (timers.nowMs() >= untilMs) throw new AppError('E_UNSAFE', `the cluster is not healthy: ${fault}`, { hint });
  }
}

function awaitHealth(context: Context, expected: Expected): Promise<void> {
  return context.waitFor(watchFaults(context, expected));
}

/** The result returns the first fault, or null. While the last faulty group has not recovered, it reads only that one. */
function watchFaults(services: Services, expected: Expected): () => Promise<string | null> {
  let suspect: GroupDocument | undefined;
  return async () => {
    const isFaulty = (group: GroupDocument): boolean => faultOf(group, expected) !== null;
    const known =
      suspect && services.supervisor.groupNames().includes(suspect.group) ? [services.documentOf(suspect.group)] : [];
    suspect = known.find(isFaulty) ?? (await documentsOf(services)).find(isFaulty);
    return suspect === undefined ? null : faultOf(suspect, expected);
  };
}

function faultOf(document: GroupDocument, expected: Expected): string | null {
  const { group, state, phase, servers, monitors } = document;
  // A failing notification channel does not endanger the service.
  const isHarmless = ({ kind, monitor }: FactDocument): boolean =>
    kind === 'channel-failing' ||
    kind === 'notice' ||
    (kind === 'paused' && expected.isPaused) ||
    (kind === 'host-drained' && expected.drained.includes(String(monitor)));
  const notes = document.notes.filter((note) => !isHarmless(note));
  const isOnlyNoted = state === 'degraded' && phase === 'stable' && notes.length === 0;
  const isAllUp = servers.every(({ status }) => status.kind === 'ok') && monitors.every((each) => each.is_live);
  if (state === 'ok' || (isOnlyNoted && isAllUp)) return null;
  const unhealthy = servers.filter(({ is_ok }) => !is_ok).map(({ server, status }) => `${server} ${status.text}`);
  return `${group}: ${unhealthy.length > 0 ? unhealthy.join(', ') : (notes[0]?.text ?? state)}`;
}

/** For the length of a lease, a restarted monitor can neither move its masters nor vote on the next host's. */
async function awaitVote(context: Context): Promise<void> {
  const { supervisor, timers, waitFor } = context;
  const leftMs = Math.max(0, ...(await documentsOf(context)).map(({ lease }) => lease.abstains_ms));
  const untilMs = timers.nowMs() + leftMs;
  const reason = `the monitor on ${hostOf(supervisor.monitor)} has restarted, and votes again in ${Math.ceil(leftMs / 1000)} s`;
  await waitFor(() => (timers.nowMs() >= untilMs ? null : reason), Number.POSITIVE_INFINITY);
}

function documentsOf({ supervisor, timers, documentOf }: Services): Promise<readonly GroupDocument[]> {
  return mapInSlices(timers, supervisor.groupNames(), documentOf);
}
