// A switchover at a given time, and the return of a failed master in a group with `rejoin: manual`.

import * as z from 'zod/mini';
import type { PreviewedChange, ServerId } from '../../../../sentinel/index.js';
import { AppError } from '../../../platform/errors.js';
import { serverSchema } from '../../../platform/values/schemas.js';
import { zonedTime } from '../../../platform/values/times.js';
import { previewText } from '../../../texts/forecast-text.js';
import { answerOf, textOf } from '../../../texts/refusals.js';
import { lossesIn, switchoverLosses } from '../../cluster/consequences.js';
import { BRIEF_MS, defineKind, UNCHANGED } from './kind.js';
import { required, selectGroup, selectServer, type Services } from './parts.js';
import { idOf, serverIn, switchOver, type Context } from './actions.js';

export const PLANNED = { kind: 'failover', acceptLossBytes: 0, isPlanned: true } as const;

/** Does nothing if another server has become master already, so that a repetition does not move the master again. */
export function switchAway(context: Context, group: string, from: ServerId): Promise<void> {
  return context.retry(async () => {
    const { master, phase } = context.snapshotOf(group);
    if (phase !== 'stable') throw new AppError('E_BUSY', 'a change of master is in progress');
    if (master === from) context.say(await switchOver(context, group, PLANNED));
  }, BRIEF_MS);
}

/** Puts the server first, and keeps the order of the others. */
export function orderWith({ snapshotOf }: Services, group: string, first: ServerId): PreviewedChange {
  return { kind: 'order', order: [first, ...snapshotOf(group).order.filter((server) => server !== first)] };
}

/** What the change would do now. Throws if it would be refused. */
export function forecastOf(
  { supervisor }: Services,
  group: string,
  request: PreviewedChange,
  isLossless = true,
): string {
  const preview = supervisor.preview(group, request);
  if (preview.kind === 'answered') return textOf(answerOf(preview.outcome, supervisor.forecast(group)?.servers));
  return previewText(preview, [{ text: '', isLoss: !isLossless }]).trim();
}

export const SWITCHOVER = defineKind({
  role: 'operate',
  fields: ['group', 'host', 'at'],
  args: z.object({
    group: z.string(),
    /** Null for the best replica. */
    to: z.nullable(serverSchema),
    /** The master when the operation was submitted. */
    from: z.nullable(serverSchema),
  }),
  async plan({ group: name, host, at }, services) {
    const document = selectGroup(services, name);
    const { group } = document;
    if (required(at, 'at') <= services.nowUnixMs()) throw new AppError('E_USAGE', '"at" is in the past');
    const to = host === undefined ? null : idOf(selectServer(services, group, host).server);
    const request = to === null ? PLANNED : orderWith(services, group, to);
    const losses = await switchoverLosses(services.supervisor, group, request);
    const lines = [
      `At ${zonedTime(at ?? 0)}, if nothing changes: ${forecastOf(services, group, request, losses.length === 0)}`,
    ];
    const args = { group, to, from: services.snapshotOf(group).master };
    return { title: `switch ${group} over${to === null ? '' : ` to ${to}`}`, group, args, lines, losses };
  },
  steps: ({ group, to, from }) => [
    {
      title: `Checking ${group}`,
      hosts: { votersOf: group },
      async run(context) {
        const { notes, master } = context.documentOf(group);
        // Nobody watches this switchover, so it yields to what an operator has said since.
        const obstacle = notes.find(({ kind }) => kind === 'paused');
        if (obstacle !== undefined) throw new AppError('E_CONFLICT', obstacle.text);
        if (to === null && context.snapshotOf(group).master !== from)
          return context.say(`${master} has replaced ${from} already.`);
        await context.retry(
          () => forecastOf(context, group, to === null ? PLANNED : orderWith(context, group, to)),
          BRIEF_MS,
        );
      },
      leaves: UNCHANGED,
    },
    {
      title: `Switching ${group} over`,
      hosts: { votersOf: group },
      async run(context) {
        if (to !== null)
          context.say(await context.retry(() => switchOver(context, group, orderWith(context, group, to)), BRIEF_MS));
        else if (from !== null) await switchAway(context, group, from);
      },
      leaves: 'See ts show server for the present master.',
    },
  ],
});

/** Demotes the failed master to a replica, waits for it to catch up, and switches back to it. */
export const REJOIN = defineKind({
  role: 'operate',
  fields: ['group'],
  args: z.object({
    group: z.string(),
    failed: serverSchema,
    /** The order from before. Null if the group has no master, which a failover then gives it. */
    order: z.nullable(z.readonly(z.array(serverSchema))),
  }),
  async plan({ group: name }, services) {
    const document = selectGroup(services, name);
    const { group, master, state, servers } = document;
    const failed = servers.find(({ status }) => status.kind === 'failed');
    if (failed === undefined || master === null) return 'No server has failed: there is nothing to do.';
    const order = state === 'no-master' ? null : services.snapshotOf(group).order;
    const line =
      order === null
        ? forecastOf(services, group, FAILOVER)
        : `${failed.server} will become a replica, catch up, and take over from ${master}.`;
    const args = { group, failed: idOf(failed), order };
    // What depends on the failed server is judged once that server has caught up.
    const present = services.snapshotOf(group).master;
    const losses =
      order === null || present === null ? [] : await lossesIn(services.supervisor, group, { from: null, to: present });
    return { title: `rejoin ${failed.server}`, group, args, lines: [line], losses };
  },
  steps({ group, failed, order }) {
    const hosts = { votersOf: group };
    const ask = (request: (context: Context) => PreviewedChange | null) => (context: Context) =>
      context.retry(async () => {
        const wanted = request(context);
        if (wanted !== null) context.say(await switchOver(context, group, wanted));
      }, BRIEF_MS);
    if (order === null) {
      const run = ask(({ documentOf }) => (documentOf(group).state === 'no-master' ? FAILOVER : null));
      return [{ title: `Replacing the master of ${group}`, hosts, run, leaves: 'See ts show server.' }];
    }
    const leaves = `${failed} may be a replica. To make it the master: ts add server ${order.join(' ')}`;
    // Only the first server in the order needs an operator to rejoin.
    const demote = ask((context) => orderWith(context, group, context.snapshotOf(group).master ?? failed));
    const missing = (context: Context): string | null => {
      const server = serverIn(context, group, failed);
      return server?.is_ok === true ? null : `${failed} ${server?.status.text ?? 'was removed'}`;
    };
    return [
      { title: `Making ${failed} a replica`, hosts, run: demote, leaves },
      {
        title: `Waiting for ${failed} to catch up`,
        hosts,
        run: (context) => context.waitFor(() => missing(context)),
        leaves,
      },
      { title: `Switching over to ${failed}`, hosts, run: ask(() => ({ kind: 'order', order })), leaves },
    ];
  },
});

const FAILOVER = { kind: 'failover', acceptLossBytes: 0 } as const;
