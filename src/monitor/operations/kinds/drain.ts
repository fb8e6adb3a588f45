// Drain and undrain: take a host out of service for maintenance, and return it afterwards. The host's own monitor does
// the work, and keeps the mark on its disk.

import * as z from 'zod/mini';
import { hostOf, monitorId, type MonitorId, type PreviewedChange } from '../../../../sentinel/index.js';
import { hasNoBlocker, verdictOf, type HostDocument } from '../../../api/host.js';
import type { OperationRequest } from '../../../api/operation.js';
import { orderWithMaster, placementOf } from '../../drain/placement.js';
import { AppError, errorMessage } from '../../../platform/errors.js';
import { mapInParallel } from '../../../platform/parallel.js';
import { pause } from '../../../platform/timers.js';
import { monitorSchema } from '../../../platform/values/schemas.js';
import { abridged, drainText } from '../../../texts/maintenance-text.js';
import { textOf } from '../../../texts/refusals.js';
import { switchoverLosses } from '../../cluster/consequences.js';
import { countsText, planDrain, type Moves } from '../../drain/spread-plan.js';
import { BRIEF_MS, defineKind, type Step } from './kind.js';
import { selectHost, type Services } from './parts.js';
import type { Context } from './actions.js';
import { DEFAULT_PARALLEL, spreadStep } from './rebalance.js';
import { orderWith, PLANNED } from './switchover.js';

/** How the hosts are drained. */
export const mannerSchema = z.object({
  claim: z.object({ owner: z.string(), reason: z.string(), isForced: z.boolean() }),
  /** How many groups change at a time. */
  parallel: z.int(),
  spreads: z.boolean(),
});
export type Manner = z.output<typeof mannerSchema>;

/** How long to tolerate transient faults before the drain, and in each group. */
const PATIENCE_MS = { before: 2000, group: 10_000 };

export const DRAIN = defineKind({
  role: 'operate',
  fields: ['host', 'owner', 'reason', 'parallel', 'spread'],
  args: z.extend(mannerSchema, { monitor: monitorSchema, wasDrained: z.boolean() }),
  async plan(request, services) {
    const [monitor, manner] = [await selectHost(services, request.host), mannerOf(request)];
    const [host, found] = [hostOf(monitor), await requireDrainable(services, monitor)];
    requireOwner(host, found, manner);
    const groups = found.groups.filter(({ needs_drain }) => needs_drain).map(({ group }) => group);
    const placement = manner.spreads ? placementOf(services.supervisor) : null;
    const moves = planDrain(placement ?? [], host);
    const lines = [
      ...abridged(groups.map((group) => `${group} will move to ${moves.get(group) ?? 'another host'}.`)),
      ...(placement === null ? [] : [countsText(placement, moves, 'will be')]),
      found.drain === null ? `${host} will be drained.` : `${host} is already ${drainText(found.drain)}.`,
    ];
    const [args, losses] = [
      { ...manner, monitor, wasDrained: found.is_drained },
      await lossesOf(services, groups, moves),
    ];
    return { title: `drain ${host}`, groups, args, lines, losses };
  },
  steps({ monitor, wasDrained, ...manner }) {
    const step = drainStep(monitor, manner, wasDrained);
    const report = ({ host, say }: Context) => verdictOf(hostOf(monitor), host.check()).forEach((line) => say(line));
    return [{ ...step, run: (context) => step.run(context).then(() => report(context)) }];
  },
});

export const UNDRAIN = defineKind({
  role: 'operate',
  fields: ['host', 'owner', 'force', 'parallel', 'spread'],
  args: z.extend(mannerSchema, { monitor: monitorSchema }),
  async plan(request, services) {
    const [monitor, manner] = [await selectHost(services, request.host), mannerOf(request)];
    const [host, found] = [hostOf(monitor), await services.remote.checkHost(monitor, null)];
    requireOwner(host, found, manner);
    const lines = [
      found.is_drained ? `${host} will return to service.` : `${host} is not drained.`,
      ...(manner.spreads ? ['The masters will be evened out.'] : []),
    ];
    const groups = manner.spreads ? services.supervisor.groupNames() : [];
    return { title: `undrain ${host}`, args: { ...manner, monitor }, lines, losses: await lossesOf(services, groups) };
  },
  steps: ({ monitor, ...manner }) => [
    {
      title: `Returning ${hostOf(monitor)} to service`,
      hosts: [monitor],
      patienceMs: BRIEF_MS,
      run: (context) => undrainHost(context, manner),
      leaves: `${hostOf(monitor)} is still drained. Fix that and run ts undrain ${hostOf(monitor)} again, or skip these steps with --force.`,
    },
    // The other hosts may not know yet that this one is back.
    { ...spreadStep(manner.parallel), hosts: [monitor], isSkipped: !manner.spreads },
  ],
});

export function mannerOf(request: OperationRequest): Manner {
  const { owner = 'api', reason = '', force = false, parallel = DEFAULT_PARALLEL, spread = false } = request;
  return { claim: { owner, reason, isForced: force }, parallel, spreads: spread };
}

/** What the switchovers of these groups would lose. A group without a move goes to its best replica. */
export async function lossesOf(services: Services, groups: readonly string[], moves: Moves = new Map()) {
  const changeOf = (group: string): PreviewedChange => {
    const to = moves.get(group);
    return to === undefined ? PLANNED : orderWith(services, group, to);
  };
  const losses = await mapInParallel(groups, DEFAULT_PARALLEL, (group) =>
    switchoverLosses(services.supervisor, group, changeOf(group)),
  );
  return losses.flat();
}

export async function requireDrainable({ remote, timers }: Services, monitor: MonitorId): Promise<HostDocument> {
  const untilMs = timers.nowMs() + PATIENCE_MS.before;
  for (;;) {
    const found = await remote.checkHost(monitor, null);
    if (hasNoBlocker(found)) return found;
    if (timers.nowMs() >= untilMs) throw unsafe(found);
    // Each check costs the monitor time for every group.
    await pause(timers, Math.max(100, found.groups.length));
  }
}

function unsafe(found: HostDocument): AppError {
  const lines = verdictOf(hostOf(monitorId(found.monitor)), found);
  return new AppError('E_UNSAFE', lines.slice(0, -1).join('\n'), { hint: lines.at(-1) ?? '' });
}

function requireOwner(host: string, { drain }: HostDocument, { claim }: Manner): void {
  if (drain === null || claim.isForced || drain.owner === claim.owner) return;
  throw new AppError('E_NOT_OWNER', `${host} is ${drainText(drain)}`, {
    hint: `Only the owner can end a drain. If the maintenance is finished, run: ts undrain ${host} --force`,
  });
}

/** A drain that does not make the host safe to restart is undone, unless the host was drained before. */
export function drainStep(monitor: MonitorId, manner: Manner, wasDrained: boolean): Step<object> {
  const host = hostOf(monitor);
  const undo = async (context: Context): Promise<void> => {
    if (context.host.drainOwner() === manner.claim.owner) await undrainHost(context, manner);
  };
  return {
    title: `Draining ${host}`,
    hosts: [monitor],
    patienceMs: BRIEF_MS,
    run: (context) => drainHost(context, manner),
    undo: wasDrained ? undefined : { title: `Undraining ${host}`, hosts: [monitor], run: undo },
    leaves: `${host} is NOT safe to restart, and is ${wasDrained ? 'still' : 'not'} drained. Masters that have moved stay where they are.`,
  };
}

async function drainHost(context: Context, { claim, parallel, spreads }: Manner): Promise<void> {
  const { host, supervisor, timers, retry, say } = context;
  const { groups } = await retry(() => requireState(host.check(), hasNoBlocker));
  await host.mark(true, claim);
  const moves = planDrain(spreads ? placementOf(supervisor) : [], hostOf(supervisor.monitor));
  let finished = 0;
  await mapInParallel(groups, parallel, async ({ group, engine }) => {
    // Only the first attempt names a successor: leaving the host matters more than an even spread.
    const [targets, startedAtMs] = [[moves.get(group)], timers.nowMs()];
    const attempt = async (): Promise<string | null> => {
      const to = targets.shift();
      const order = to === undefined ? null : orderWithMaster(supervisor, context.snapshotOf(group), to);
      const answer = await host.drain(group, claim, order, context.judge);
      return answer && textOf(answer);
    };
    const text = await retry(attempt, PATIENCE_MS.group).catch((cause: unknown) => {
      if (!(cause instanceof AppError)) throw cause;
      throw new AppError(cause.code, `${group} is not drained: ${cause.message}`, { cause, hint: cause.hint });
    });
    finished += 1;
    const tookMs = Math.round(timers.nowMs() - startedAtMs);
    if (text === null) return;
    context.noteRequest(group, 'a drain', startedAtMs);
    say(`[${finished}/${groups.length}] ${group} (${engine}): ${text} (${tookMs} ms)`);
  });
  await retry(() => requireState(host.check(), ({ is_safe }) => is_safe));
  if (spreads) say(countsText(placementOf(supervisor), new Map(), 'are'));
}

function requireState(found: HostDocument, isWanted: (found: HostDocument) => boolean): HostDocument {
  if (isWanted(found)) return found;
  throw unsafe(found);
}

async function undrainHost(context: Context, manner: Manner): Promise<void> {
  await undrainGroups(context, manner).catch((error: unknown) => {
    if (!manner.claim.isForced) throw error;
    context.say(`warning: ${errorMessage(error)}`);
  });
  await context.host.mark(false, manner.claim);
  context.say(`${hostOf(context.supervisor.monitor)} is back in service.`);
}

/** Reverts each group, but leaves the mark. Rejects with E_ENGINE_OPERATION if a group refuses. */
export async function undrainGroups(
  { host, supervisor, retry, say, judge }: Context,
  { claim, parallel }: Manner,
): Promise<void> {
  const failures: string[] = [];
  await mapInParallel(supervisor.groupNames(), parallel, async (group) => {
    const attempt = async (): Promise<void> => {
      const answer = await host.undrain(group, claim, judge);
      if (answer !== null) say(`${group}: ${textOf(answer)}`);
    };
    await retry(attempt, PATIENCE_MS.group).catch((error: unknown) => {
      if (!(error instanceof AppError) || ['E_NOT_OWNER', 'E_CANCELLED', 'E_UNCONFIRMED'].includes(error.code))
        throw error;
      failures.push(error.message);
    });
  });
  if (failures.length > 0) throw new AppError('E_ENGINE_OPERATION', abridged(failures).join('; '));
}
