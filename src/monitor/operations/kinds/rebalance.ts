// Evens out the masters of the led groups over the hosts by switchovers, or has a watched cluster spread its leaders.

import * as z from 'zod/mini';
import type { ServerId } from '../../../../sentinel/index.js';
import { orderWithMaster, placementOf } from '../../drain/placement.js';
import { AppError } from '../../../platform/errors.js';
import { mapInParallel } from '../../../platform/parallel.js';
import { abridged } from '../../../texts/maintenance-text.js';
import { textOf } from '../../../texts/refusals.js';
import { switchoverLosses } from '../../cluster/consequences.js';
import { countsText, planRebalance } from '../../drain/spread-plan.js';
import { BRIEF_MS, defineKind, type Step } from './kind.js';
import { selectGroup } from './parts.js';
import { switchOver, type Context } from './actions.js';
import { orderWith } from './switchover.js';

export const DEFAULT_PARALLEL = 16;

export const REBALANCE = defineKind({
  role: 'operate',
  fields: ['group', 'spread', 'parallel'],
  /** `group` is null for the masters of all groups. */
  args: z.object({ group: z.nullable(z.string()), parallel: z.int() }),
  async plan({ group: name, spread, parallel = DEFAULT_PARALLEL }, services) {
    if (spread !== true) {
      const { group, engine } = selectGroup(services, name);
      if (engine !== 'rabbitmq') throw new AppError('E_ENGINE_OPERATION', `${group} has no queue leaders to rebalance`);
      const lines = [`The queue leaders of ${group} will be rebalanced.`];
      return { title: `rebalance ${group}`, group, args: { group, parallel }, lines };
    }
    if (name !== undefined) {
      const hint = 'It covers all groups. To move one master, use ts switchover.';
      throw new AppError('E_USAGE', '--masters cannot be used with --group', { hint });
    }
    const placement = placementOf(services.supervisor);
    const moves = planRebalance(placement);
    if (moves.size === 0) return `Nothing to change. ${countsText(placement, moves, 'are')}`;
    const losses = await mapInParallel([...moves], parallel, ([group, to]) =>
      switchoverLosses(services.supervisor, group, orderWith(services, group, to)),
    );
    const lines = [
      ...abridged([...moves].map(([group, to]) => `${group} will move to ${to}.`)),
      countsText(placement, moves, 'will be'),
    ];
    return {
      title: 'even out the masters',
      groups: [...moves.keys()],
      args: { group: null, parallel },
      lines,
      losses: losses.flat(),
    };
  },
  steps: ({ group, parallel }) => [
    group === null
      ? spreadStep(parallel)
      : {
          title: `Rebalancing the queue leaders of ${group}`,
          run: ({ host, retry, say }) => retry(async () => say(textOf(await host.rebalance(group))), BRIEF_MS),
          leaves: 'Some leaders may have moved.',
        },
  ],
});

export function spreadStep(parallel: number): Step<object> {
  return {
    title: 'Evening out the masters',
    run: (context) => spreadMasters(context, parallel),
    leaves: 'Masters that have moved stay where they are. To try again: ts rebalance --masters',
  };
}

/** A refused switchover leaves its master in place, and does not stop the others. */
async function spreadMasters(context: Context, parallel: number): Promise<void> {
  const { supervisor, retry, say } = context;
  const placement = placementOf(supervisor);
  const [moves, moved] = [planRebalance(placement), new Map<string, ServerId>()];
  let finished = 0;
  await mapInParallel([...moves], parallel, async ([group, to]) => {
    const text = await retry(() => moveMaster(context, group, to), 0).then(
      (done) => (moved.set(group, to), done),
      (error: unknown) => {
        if (!(error instanceof AppError) || error.code === 'E_CANCELLED') throw error;
        return `${error.message} [${error.code}]`;
      },
    );
    say(`[${(finished += 1)}/${moves.size}] ${group}: ${text}`);
  });
  say(countsText(placement, moved, 'are'));
  if (moved.size < moves.size)
    throw new AppError('E_ROLLED_BACK', `${moves.size - moved.size} of ${moves.size} switchovers failed`);
}

function moveMaster(context: Context, group: string, to: ServerId): Promise<string> {
  const order = orderWithMaster(context.supervisor, context.snapshotOf(group), to);
  if (order === null) throw new AppError('E_NOT_ELIGIBLE', `${to} is not a candidate now`);
  return switchOver(context, group, { kind: 'order', order });
}
