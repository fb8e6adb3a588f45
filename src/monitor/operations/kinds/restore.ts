// Restore and adopt. The group state records the step too, because it must stop writes and failovers without the cluster's
// register (ADR 0102).

import * as z from 'zod/mini';
import { hostOf, type Restore } from '../../../../sentinel/index.js';
import { archiveProblem, catalogOf, chooseBackup } from '../../../api/backup-catalog.js';
import { requireQuorum, type GroupDocument } from '../../../api/group.js';
import type { JobRequest } from '../../../api/job.js';
import type { ServerDocument } from '../../../api/server.js';
import { isTime } from '../../../engines/contract/jobs.js';
import { AppError, errorMessage } from '../../../platform/errors.js';
import { sizeText } from '../../../platform/values/measure-text.js';
import { serverSchema } from '../../../platform/values/schemas.js';
import { zonedTime } from '../../../platform/values/times.js';
import { restoreIn } from '../../jobs/backup-policy.js';
import { BRIEF_MS, defineKind, UNCHANGED, type Plan, type Step, type Work } from './kind.js';
import { required, selectGroup, selectServer, type Services } from './parts.js';
import {
  awaitReplicas,
  change,
  idOf,
  isInService,
  placeOf,
  placeSchema,
  runJob,
  type Context,
  type Place,
} from './actions.js';
import { copiesSchema, saveUnlessCopied } from './former-data.js';
import { applySettings, settingsSchema, storedSettings } from './restored-settings.js';
import { orderWith } from './switchover.js';

const argsSchema = z.object({
  group: z.string(),
  /** Gets the new data, and becomes master. */
  target: placeSchema,
  /** Seems to have the best data, so it is saved first. */
  saved: placeSchema,
  /** Null if the target has the new data already. */
  backup: z.nullable(z.string()),
  replicas: z.readonly(z.array(placeSchema)),
  copies: copiesSchema,
  /** The servers whose present data is in a copy, so that it may be discarded. */
  secured: z.readonly(z.array(serverSchema)),
  /** The replicas that have begun to copy the new data. */
  copying: z.readonly(z.array(placeSchema)),
  force: z.boolean(),
  /** The backup is tried over the data of the target, which is a replica, and no copy of the files is kept. */
  delta: z.boolean(),
  settings: z.nullable(settingsSchema),
});
type Args = z.output<typeof argsSchema>;

/** How long writes stay stopped for a host that does not respond. */
const STOPPED_MS = 60_000;
/** How long a replica's monitor may take to learn of the new master. The group cannot fail over meanwhile. */
const NEWS_MS = 5000;

export const RESTORE = defineKind<Args>({
  role: 'admin',
  fields: ['group', 'backup', 'settings', 'delta', 'force'],
  args: argsSchema,
  async plan({ group: selected, backup: given, settings: hasSettings, delta = false, force = false }, services) {
    const [group, name] = [selectGroup(services, selected), required(given, 'backup')];
    const { backup, warnings } = await findBackup(services, group, name);
    const hasArchive = backup.method === 'repository';
    if (isTime(name) && !hasArchive) {
      const hint = `The last backup before that time is ${backup.id}.`;
      throw new AppError('E_USAGE', '--time needs PostgreSQL with pgBackRest', { hint });
    }
    if (delta && !hasArchive) throw new AppError('E_USAGE', '--delta needs PostgreSQL with pgBackRest');
    const holders = byPreference(group).filter(({ host }) => backup.hosts.includes(host));
    const target = delta ? replicaAmong(holders) : (holders.find(mayBeMaster) ?? holders[0]);
    if (target === undefined) {
      const hint = 'Copy its directory to the same place on such a host.';
      throw new AppError('E_NO_BACKUP', `backup ${backup.id} is on no host with a server`, { hint });
    }
    const stored = hasSettings === true ? await storedSettings(services, backup) : null;
    const point = isTime(name) ? zonedTime(Date.parse(name)) : 'what the WAL archive has now, without any later commit';
    const source =
      hasArchive && name !== backup.id ? point : `backup ${backup.id} of ${zonedTime(Date.parse(backup.started_at))}`;
    const wanted = { backup: hasArchive ? name : backup.id, force, delta, settings: stored?.settings ?? null };
    const { lines, ...plan } = await planOf(services, group, target, wanted);
    const loss = `${group.group} will be restored to ${source} (${sizeText(backup.bytes)}).`;
    const losses = [loss, ...(delta ? deltaLosses(plan.args) : [])];
    const title = `restore ${group.group} to ${wanted.backup}`;
    return { ...plan, title, lines: [...warnings, ...lines, ...(stored?.lines ?? [])], losses };
  },
  steps,
});

export const ADOPT = defineKind<Args>({
  role: 'admin',
  fields: ['group', 'host', 'force'],
  args: argsSchema,
  async plan({ group: selected, host, force = false }, services) {
    const { group, server } = selectServer(services, selected, host);
    const plan = await planOf(services, group, server, { backup: null, force, delta: false, settings: null });
    const loss = `The data of ${server.server} will become that of ${group.group}.`;
    return { ...plan, title: `adopt the data of ${server.server}`, losses: [loss] };
  },
  steps,
});

/** Only the monitors submit it. */
export const END_RESTORE = defineKind({
  role: 'admin',
  fields: [],
  args: z.object({ group: z.string() }),
  plan: async () => UNCHANGED,
  steps: (args) => [{ ...endingOf(args), leaves: 'The monitors will try again.' }],
});

async function findBackup(services: Services, document: GroupDocument, name: string) {
  const asked = services.snapshotOf(document.group).monitors.map(async ({ monitor }) => ({
    host: hostOf(monitor),
    response: await services.remote.listBackups(monitor, document.group).catch(errorMessage),
  }));
  const catalog = catalogOf(await Promise.all(asked));
  const backup = chooseBackup(catalog, { group: document.group, name, isForRestore: true });
  const problem = name === backup.id ? null : archiveProblem(backup);
  return { backup, warnings: catalog.warnings.concat(problem ?? []).map((warning) => `warning: ${warning}`) };
}

function replicaAmong(servers: readonly ServerDocument[]): ServerDocument {
  const replicas = servers.filter((each) => each.role === 'replica' && isInService(each) && mayBeMaster(each));
  const replica = replicas.find(({ status }) => status.kind === 'ok') ?? replicas[0];
  if (replica !== undefined) return replica;
  throw new AppError('E_UNSAFE', '--delta needs a healthy replica to overwrite, and a master that keeps the data', {
    hint: `${UNCHANGED} See ts show server. Otherwise make room for a second copy, and restore without --delta.`,
  });
}

function deltaLosses({ target, saved }: Args): readonly string[] {
  return [
    `The data of ${target.server} will be overwritten first, while ${saved.server} keeps working. If the backup turns out to be unusable, that replica is cloned again.`,
    'The present data will remain only in the WAL archive, until its backup expires, and without unlogged tables.',
  ];
}

async function planOf(
  services: Services,
  document: GroupDocument,
  server: ServerDocument,
  wanted: Pick<Args, 'backup' | 'force' | 'delta' | 'settings'>,
): Promise<Omit<Plan<Args>, 'title'>> {
  requireQuorum(document);
  if (!mayBeMaster(server)) {
    const copying = wanted.backup === null ? '' : ", or copy the backup's directory to the same place on another host";
    throw new AppError('E_UNSAFE', `${server.server} would become master, but its priority is 0`, {
      hint: `Nothing was changed. Run CONFIG SET replica-priority 100 on it for the time of this command${copying}.`,
    });
  }
  const [{ group }, { backup, delta }, target] = [document, wanted, placeOf(services, server)];
  await services.remote.checkJob(target.monitor, { group, ...preparing(wanted) });
  const others = document.servers.filter((each) => each !== server);
  const replicas = others.filter(({ local_monitor }) => local_monitor !== null).map((each) => placeOf(services, each));
  const saved = savedIn(services, document, { target, backup });
  const args = { ...wanted, group, target, saved, replicas, copies: [], secured: [], copying: [] };
  const lines = [
    'Writes stop, and clients are disconnected.',
    ...(savesData(args) ? [`The present data is ${delta ? 'archived' : 'saved'} from ${saved.server}.`] : []),
    `${target.server} ${backup === null ? '' : 'loads the backup, and '}becomes master.`,
    ...(others.length === 0 ? [] : [`The data of ${others.map(idOf).join(', ')} is replaced with a copy.`]),
    ...(movesMaster(args) ? [`A switchover makes ${saved.server} master.`] : []),
  ];
  return { group, args, lines };
}

function mayBeMaster({ priority, role }: ServerDocument): boolean {
  return priority !== 0 || role === 'master';
}

/** The servers whose monitors run: those in service, then those that respond, and among equals the most advanced. */
function byPreference({ servers, monitors }: GroupDocument): readonly ServerDocument[] {
  const isResponding = ({ status }: ServerDocument) => !['down', 'suspect', 'faulty', 'unknown'].includes(status.kind);
  const rank = (server: ServerDocument): number =>
    (isInService(server) || server.status.kind === 'writes-refused' ? 0 : isResponding(server) ? 2 : 4) +
    Number(server.role !== 'master');
  const isAttended = ({ local_monitor }: ServerDocument) =>
    monitors.some(({ monitor, is_live }) => is_live && monitor === local_monitor);
  return servers
    .filter(isAttended)
    .toSorted((a, b) => rank(a) - rank(b) || (b.position?.offset ?? 0) - (a.position?.offset ?? 0));
}

function savedIn(services: Services, group: GroupDocument, { target, backup }: Pick<Args, 'target' | 'backup'>): Place {
  const best = byPreference(group).find((server) => backup !== null || idOf(server) !== target.server);
  return best === undefined ? target : placeOf(services, best);
}

/** False if a server adopts its own data, and no other is there. */
function savesData({ target, saved, backup }: Args): boolean {
  return backup !== null || saved.server !== target.server;
}

/** Whether a server becomes master only because its host has the backup. It may be one that must not stay master. */
function movesMaster({ target, saved, backup }: Args): boolean {
  return backup !== null && saved.server !== target.server;
}

function endingOf({ group }: Pick<Args, 'group'>): Work<object> {
  return {
    title: `Ending the restore of ${group}`,
    hosts: { votersOf: group },
    run: (context) => context.retry(() => change(context, group, { kind: 'restore', restore: null })),
  };
}

function steps(args: Args): readonly Step<Args>[] {
  const { group, target, saved, backup, replicas, copies, secured, force, delta } = args;
  const recloning = delta ? ` If ${target.server} was overwritten, it is cloned again.` : '';
  const stopping = { undo: endingOf(args), patienceMs: STOPPED_MS };
  const intact = { ...stopping, leaves: `The restore has ended, and no data was replaced.${recloning}` };
  const doubtful = {
    ...stopping,
    leaves: `The restore has ended. The group continues with the best data that its servers have, which may be the former or the new: check it. The former data is ${delta ? 'still' : 'saved'} on ${hostOf(saved.monitor)}.`,
  };
  const securing = ({ server, monitor }: Place): Step<Args> => ({
    ...intact,
    title: `Checking that the data of ${server} is saved`,
    hosts: [monitor],
    isSkipped: server === saved.server,
    async run(context) {
      const mayArchive = delta && server === saved.server;
      const all = await saveUnlessCopied(context, group, copies, { mayArchive });
      context.amend({ copies: all, secured: [...secured, server] });
    },
    ...(force && { warning: (error: AppError) => `the present data was not saved: ${error.message}` }),
    leaves: `${intact.leaves} To restore without saving the present data, add --force.`,
  });
  return [
    ...trialSteps(args, delta ? `The group keeps its data.${recloning}` : UNCHANGED),
    {
      ...intact,
      title: `Stopping the writes of ${group}`,
      hosts: { votersOf: group },
      run: async (context) => context.amend({ saved: await context.retry(() => begin(context, args)) }),
    },
    { ...securing(saved), title: `Saving the present data of ${saved.server}`, isSkipped: !savesData(args) },
    // A replica that cannot be checked keeps its data, and does not hold up the restore.
    ...replicas.map((replica) => ({
      ...securing(replica),
      patienceMs: NEWS_MS,
      warning: ({ message }: AppError) => `the data of ${replica.server} was not checked: ${message}`,
    })),
    { ...securing(target), ...((backup === null || delta) && { isSkipped: true }) },
    {
      ...doubtful,
      title: `Loading the data on ${target.server}`,
      hosts: [target.monitor],
      run: (context) => load(context, args),
    },
    {
      ...doubtful,
      title: `Promoting ${target.server}`,
      hosts: { votersOf: group },
      run: (context) => promote(context, args),
    },
    ...laterSteps(args),
  ];
}

function trialSteps(args: Args, leaves: string): readonly Step<Args>[] {
  const { group, target, saved, backup, delta } = args;
  // A master that tries the backup itself does this as well.
  const archiving: Step<Args> = {
    title: `Archiving the last commits of ${saved.server}`,
    hosts: [saved.monitor],
    run: (context) => runJob(context, group, { kind: 'archive' }),
    warning: ({ message }) => `the archive may lack the last commits: ${message}`,
    leaves: UNCHANGED,
  };
  const title = backup === null ? `Checking ${target.server}` : `Trying the backup on ${hostOf(target.monitor)}`;
  return [
    ...(delta ? [archiving] : []),
    { title, hosts: [target.monitor], run: (context) => runJob(context, group, preparing(args)), leaves },
  ];
}

/** From here on the group keeps the new data. A replica that cannot be reached must not keep it from failing over again. */
function laterSteps(args: Args): readonly Step<Args>[] {
  const { group, target, saved, replicas, secured, copying, settings, force } = args;
  const hosts = { votersOf: group };
  const leaves = 'The group keeps the new data. If a replica does not rejoin by itself: ts reinit ADDRESS';
  const rebuild = (replica: Place): Step<Args> => ({
    title: `Reinitializing ${replica.server}`,
    hosts: [replica.monitor],
    patienceMs: 0,
    async run(context) {
      if (!force && !secured.includes(replica.server)) throw new AppError('E_UNSAFE', 'its data may have no copy');
      await runJob(context, group, { kind: 'reinit', force: true }, { patienceMs: NEWS_MS });
      context.amend({ copying: [...copying, replica] });
    },
    warning: ({ message }) =>
      `${replica.server} was not rebuilt, and may still have the former data (${message.replace(/\s+/g, ' ')}). If it does not rejoin by itself: ts reinit ${replica.server}`,
    undo: endingOf(args),
    leaves,
  });
  return [
    ...replicas.map(rebuild),
    { ...endingOf(args), undo: endingOf(args), leaves },
    {
      title: `Restoring the settings of ${group}`,
      isSkipped: settings === null,
      run: async (context) => settings && context.retry(() => applySettings(context, settings, false), BRIEF_MS),
      leaves: 'The group has the new data, but not the settings of the backup. To see them: ts backup config',
    },
    {
      title: 'Copying the new data to the replicas',
      hosts,
      run: (context) => awaitCopies(context, args),
      leaves: 'The restore has ended, and the replicas continue to copy the data of the master.',
    },
    {
      title: `Switching over to ${saved.server}`,
      hosts,
      isSkipped: !movesMaster(args),
      run: async (context) =>
        context.say(await context.retry(() => change(context, group, orderWith(context, group, saved.server)), 10_000)),
      warning: ({ message }) => `${target.server} stays master: ${message}`,
      leaves: 'The group has the new data.',
    },
  ];
}

function preparing({ backup, delta, force }: Pick<Args, 'backup' | 'delta' | 'force'>): JobRequest {
  return { kind: 'prepare', backup: backup ?? undefined, delta, force };
}

function record(context: Context, { group, target, saved, backup }: Args, step: Restore['step']): Promise<string> {
  return change(context, group, {
    kind: 'restore',
    restore: { server: target.server, saved: saved.server, backup, step },
  });
}

/** Returns the server whose data is to be saved. The master may have changed since the plan. */
async function begin(context: Context, args: Args): Promise<Place> {
  const document = context.documentOf(args.group);
  // The master of a restore that has begun counts as down, although it has the best data.
  const recorded = restoreIn(context.snapshotOf(args.group))?.saved;
  const chosen = document.servers.find((server) => idOf(server) === recorded);
  const saved = chosen === undefined ? savedIn(context, document, args) : placeOf(context, chosen);
  await record(context, { ...args, saved }, 'saving');
  return saved;
}

function stepIn({ snapshotOf }: Context, group: string): Restore['step'] | undefined {
  return restoreIn(snapshotOf(group))?.step;
}

async function load(context: Context, args: Args): Promise<void> {
  const isLoaded = (): boolean => stepIn(context, args.group) === 'loaded';
  await context.retry(async () => isLoaded() || record(context, args, 'loading'));
  if (isLoaded()) return;
  // An interrupted load may have used up what the first step has prepared.
  if (context.isRepeated) await runJob(context, args.group, preparing(args));
  await runJob(context, args.group, { kind: 'load' });
  await context.retry(() => record(context, args, 'loaded'));
}

async function promote(context: Context, { group, target: { server } }: Args): Promise<void> {
  await context.retry(async () => {
    const step = stepIn(context, group);
    // Without a restore, a forced promotion would disregard the data of the other servers.
    if (step === undefined) throw new AppError('E_CONFLICT', 'the restore was ended by another command');
    return step === 'rebuilding' || change(context, group, { kind: 'force', server });
  });
  await context.waitFor(() =>
    context.documentOf(group).lease.remaining_ms === null ? `${server} is being unfenced` : null,
  );
  context.say(`${server} is the master, with the new data.`);
}

/** A successor may be a replica that had not copied the new data yet. */
async function awaitCopies(context: Context, { group, target, copying }: Args): Promise<void> {
  await awaitReplicas(context, group, copying);
  await context.waitFor(() => (context.documentOf(group).state === 'no-master' ? `${group} has no master` : null));
  const { master } = context.snapshotOf(group);
  if (master === target.server) return context.say(`${group} runs on the new data.`);
  throw new AppError(
    'E_ROLLED_BACK',
    `${master} has replaced ${target.server} as master before the restore was complete`,
    {
      hint: 'It may have the former data or the new. Check the data, and repeat the command if necessary.',
    },
  );
}
