// Restart and reinit. A restart takes the replicas one at a time, and then the master by a switchover, which restarts it
// as a replica. A limit that standbys must match can be lowered only by a restart of the master itself, after which the
// replicas follow.

import * as z from 'zod/mini';
import type { MonitorId } from '../../../../sentinel/index.js';
import { AppError } from '../../../platform/errors.js';
import { serverSchema } from '../../../platform/values/schemas.js';
import { previewText } from '../../../texts/forecast-text.js';
import { answerOf, textOf } from '../../../texts/refusals.js';
import { lossesIn, switchoverLosses } from '../../cluster/consequences.js';
import { BRIEF_MS, defineKind, UNCHANGED, type Step, type Work } from './kind.js';
import { selectGroup, selectServer, type Services } from './parts.js';
import {
  awaitLocalServer,
  awaitReplicas,
  change,
  placeOf,
  placeSchema,
  requireUndrained,
  runJob,
  type Context,
  type Place,
} from './actions.js';
import { PLANNED, switchAway } from './switchover.js';

export const REINIT = defineKind({
  role: 'admin',
  fields: ['group', 'host', 'force'],
  args: z.object({ group: z.string(), place: placeSchema, force: z.boolean() }),
  async plan({ group: name, host, force = false }, services) {
    const { group, server } = selectServer(services, name, host);
    const args = { group: group.group, place: placeOf(services, server), force };
    await services.remote.checkJob(args.place.monitor, { group: args.group, kind: 'reinit', force });
    const loss = `The data of ${server.server} will be discarded, with any writes that only it has, and copied from ${server.master}.`;
    return { title: `reinit ${server.server}`, group: args.group, args, lines: [], losses: [loss] };
  },
  steps: ({ group, place: { server, monitor }, force }) => [
    {
      title: `Reinitializing ${server}`,
      hosts: [monitor],
      patienceMs: BRIEF_MS,
      run: (context) => runJob(context, group, { kind: 'reinit', force }),
      leaves: `${server} may have lost its data already. See ts show server.`,
    },
    {
      title: `Copying the data to ${server}`,
      hosts: [monitor],
      run: (context) =>
        awaitLocalServer(context, group, server).then(() => context.say(`${server} is a healthy replica again.`)),
      leaves: 'The copy continues.',
    },
  ],
});

const argsSchema = z.object({
  group: z.string(),
  replicas: z.readonly(z.array(placeSchema)),
  /** Null unless it is to be restarted. */
  master: z.nullable(placeSchema),
  canSwitch: z.boolean(),
  force: z.boolean(),
  /** The replicas whose settings wait for the master. */
  waiting: z.readonly(z.array(serverSchema)),
});
type Args = z.output<typeof argsSchema>;

const PAUSE = { forMs: 300_000, reason: 'restart of the master' };
/** How long failovers stay paused for a master whose host does not respond. */
const ABSENCE_MS = 5000;
const STOPPED = 'No further server was restarted. Correct the cause, and repeat the command.';

export const RESTART = defineKind<Args>({
  role: 'operate',
  fields: ['group', 'host', 'force', 'in_place'],
  args: argsSchema,
  async plan({ group: name, host, force = false, in_place: isInPlace = false }, services) {
    const only = host === undefined ? null : selectServer(services, name, host);
    const document = only?.group ?? selectGroup(services, name);
    const [{ group }, selected] = [document, only === null ? document.servers : [only.server]];
    const places = (isMaster: boolean) =>
      selected.filter(({ role }) => (role === 'master') === isMaster).map((server) => placeOf(services, server));
    const [[master = null], replicas] = [places(true), places(false)];
    for (const { monitor } of [...places(true), ...replicas]) await checkRestart(services, monitor, { group, force });
    const forecast = master === null || isInPlace ? null : forecastSwitchover(services, group);
    if (forecast !== null) requireUndrained(services, group, PLANNED);
    const inPlace =
      master === null ? [] : await lossesIn(services.supervisor, group, { from: null, to: master.server });
    const losses = forecast === null ? inPlace : await switchoverLosses(services.supervisor, group, PLANNED);
    const how =
      forecast === null
        ? 'in place, which stops writes.'
        : `by a switchover, or in place if a limit such as max_connections was lowered. ${forecast}`;
    const lines = [
      ...replicas.map(({ server }) => `${server} will be restarted.`),
      ...(master === null ? [] : [`The master ${master.server} will be restarted ${how}`]),
      ...(losses.length > inPlace.length
        ? ['To keep the slots and the archive whole, and stop writes for the restart instead, add --in-place.']
        : []),
    ];
    const args = {
      group,
      replicas,
      master,
      canSwitch: forecast !== null,
      force,
      waiting: [],
    };
    return { title: `restart ${only?.server.server ?? group}`, group, args, lines, losses };
  },
  steps(args) {
    const { group, replicas, master, waiting } = args;
    const again = replicas.map((place) => ({
      ...replicaStep(args, place),
      isSkipped: master === null || !waiting.includes(place.server),
    }));
    const summary = async ({ say }: Context): Promise<void> => {
      for (const server of waiting)
        say(
          `warning: ${server} runs with a higher limit than it is configured for, because the master does. Lower it on all servers, and run ts restart.`,
        );
      say(
        `Restarted ${[master ?? [], replicas]
          .flat()
          .map(({ server }) => server)
          .join(', ')}.`,
      );
    };
    return [
      ...replicas.map((place) => replicaStep(args, place)),
      ...(master === null ? [] : masterSteps(args, master)),
      ...again,
      { title: `Finishing the restart of ${group}`, run: summary, leaves: 'All servers were restarted.' },
    ];
  },
});

async function checkRestart({ remote }: Services, monitor: MonitorId, job: Pick<Args, 'group' | 'force'>) {
  await remote.checkJob(monitor, { ...job, kind: 'restart' }).catch((cause: unknown) => {
    if (!(cause instanceof AppError) || cause.code !== 'E_UNREACHABLE') throw cause;
    throw new AppError(cause.code, cause.message, {
      hint: `${UNCHANGED} To restart another server: ts restart ADDRESS`,
    });
  });
}

/** Null if there is no successor. */
function forecastSwitchover({ supervisor }: Services, group: string): string | null {
  const preview = supervisor.preview(group, PLANNED);
  if (preview.kind !== 'answered') return previewText(preview, [{ text: '', isLoss: true }]).trim();
  const answer = answerOf(preview.outcome);
  return !answer.isDone && answer.code === 'E_NO_REPLICA' ? null : textOf(answer);
}

function replicaStep({ group, force, waiting }: Args, { server, monitor }: Place): Step<Args> {
  return {
    title: `Restarting ${server}`,
    hosts: [monitor],
    async run(context) {
      const { awaits_master: isWaiting } = await runJob(
        context,
        group,
        { kind: 'restart', force },
        { unlessMaster: server },
      );
      context.amend({ waiting: [...waiting.filter((each) => each !== server), ...(isWaiting ? [server] : [])] });
      await awaitLocalServer(context, group, server);
    },
    leaves: STOPPED,
  };
}

/** An operator's own pause is left as it is. */
function masterSteps({ group, replicas, canSwitch, force, waiting }: Args, master: Place): readonly Step<Args>[] {
  const isInPlace = !canSwitch || waiting.length > 0;
  const pauseIn = ({ snapshotOf }: Context) => snapshotOf(group).notes.find((note) => note.kind === 'paused');
  const resume: Work<Args> = {
    title: `Resuming the failovers of ${group}`,
    hosts: { votersOf: group },
    run: (context) =>
      context.retry(
        async () => pauseIn(context)?.reason === PAUSE.reason && change(context, group, { kind: 'pause', pause: null }),
      ),
  };
  const restart = async (context: Context): Promise<void> => {
    const pause = { ...PAUSE, untilUnixMs: context.nowUnixMs() + PAUSE.forMs };
    await context.retry(async () => pauseIn(context) ?? change(context, group, { kind: 'pause', pause }), BRIEF_MS);
    await runJob(context, group, { kind: 'restart', force });
    await awaitLocalServer(context, group, master.server, PAUSE.forMs);
  };
  const common = { hosts: [master.monitor], leaves: STOPPED };
  const inPlace = { ...common, isSkipped: !isInPlace, undo: resume };
  return [
    {
      ...common,
      title: `Switching over from ${master.server}`,
      isSkipped: isInPlace,
      run: (context) =>
        switchAway(context, group, master.server).then(() => awaitLocalServer(context, group, master.server)),
    },
    { ...inPlace, title: `Restarting ${master.server}`, run: restart, patienceMs: ABSENCE_MS },
    { ...inPlace, ...resume },
    {
      title: `Waiting for the replicas of ${group}`,
      hosts: { votersOf: group },
      run: (context) => awaitReplicas(context, group, replicas),
      leaves: STOPPED,
    },
  ];
}
