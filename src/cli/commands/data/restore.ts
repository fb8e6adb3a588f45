// `ts restore` and `ts adopt`. The group state records each step, so that any `ts` can continue (ADR 0102).

import { serverId, type Restore } from '../../../../sentinel/index.js';
import type { GroupDocument } from '../../../api/group.js';
import type { ServerDocument } from '../../../api/server.js';
import { differenceText, withValue } from '../../../config/cluster/changes.js';
import { groupsIn } from '../../../config/file/document.js';
import { valueAt } from '../../../config/file/path.js';
import { joinAddress, splitAddress } from '../../../platform/endpoint/host-port.js';
import { AppError, errorCode, errorMessage } from '../../../platform/errors.js';
import { sizeText } from '../../../platform/values/measure-text.js';
import { restoreSchema } from '../../../platform/values/schemas.js';
import { isoTime, readIsoTime, zonedTime } from '../../../platform/values/times.js';
import { withGroup } from '../../../texts/advice.js';
import { editConfig, type ConfigEdit } from '../../client/cluster-config.js';
import { requireQuorum } from '../../client/requests.js';
import { withMonitor } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';
import { awaitAll } from '../drain/await-groups.js';
import { findBackup, storedConfiguration, type FoundBackup } from './catalog.js';
import { Operation, isInService, withAdvice, type OperationOptions } from './operation.js';

interface RestoreOptions extends OperationOptions {
  readonly time: string | undefined;
  readonly settings: boolean | undefined;
  readonly resume: boolean | undefined;
  readonly abort: boolean | undefined;
}

const INTERRUPTED =
  'To continue: ts restore --resume, with --settings again if you gave that. To give up: ts restore --abort.';

export async function restore(io: Io, options: RestoreOptions, id: string | undefined): Promise<number> {
  if (
    [id, options.time, options.resume, options.abort].filter((given) => given !== undefined).length !== 1 ||
    id?.includes(':') === true
  )
    throw new AppError('E_USAGE', 'give exactly one of: the ID of a backup, latest, --time, --resume, --abort', {
      hint: 'See ts backup list.',
    });
  const name = options.time === undefined ? id : readPastTime(options.time);
  const operation = await Operation.open(io, options);
  if (name === undefined) return continueOrAbort(operation, options);
  const backup = await findBackup(operation, name, { isForRestore: true });
  const hasArchive = backup.method === 'repository';
  if (options.time !== undefined && !hasArchive)
    throw new AppError('E_USAGE', '--time needs PostgreSQL with pgBackRest', {
      hint: `The last backup before that time is ${backup.id}.`,
    });
  const group = await operation.read();
  const server = byPreference(group).find(({ host }) => backup.hosts.includes(host));
  if (server === undefined)
    throw new AppError('E_NO_BACKUP', `backup ${backup.id} is on no host with a server`, {
      hint: 'Copy its directory to the same place on such a host.',
    });
  const settings = options.settings === true ? await settingsOf(operation, backup) : null;
  const point =
    options.time === undefined ? 'what the WAL archive has now, without any later commit' : zonedTime(Date.parse(name));
  const source =
    hasArchive && name !== backup.id ? point : `backup ${backup.id} of ${zonedTime(Date.parse(backup.started_at))}`;
  const plan = planOf(group, server, hasArchive ? name : backup.id);
  const headline = `${group.group} will be put back to ${source} (${sizeText(backup.bytes)}).`;
  const begun = await begin(operation, group, plan, [headline, ...(settings?.changes ?? [])]);
  return begun === null ? operation.finish(false) : complete(operation, begun, settings?.apply);
}

export async function adopt(io: Io, options: OperationOptions, address: string): Promise<number> {
  const [operation, server] = await Operation.at(io, options, address);
  const group = await operation.read();
  const headline = `The data of ${server.server} will become that of ${group.group}.`;
  const begun = await begin(operation, group, planOf(group, server, null), [headline]);
  return begun === null ? operation.finish(false) : complete(operation, begun);
}

/** Also accepts a time as PostgreSQL prints it. */
function readPastTime(text: string): string {
  const unixMs = readIsoTime(
    text
      .replace(' ', 'T')
      .replace(/ ?UTC$/, 'Z')
      .replace(/(T.*[+-]\d\d)$/, '$1:00'),
  );
  if (unixMs <= Date.now()) return isoTime(unixMs);
  throw new AppError('E_USAGE', `--time: "${text}" is ${Number.isNaN(unixMs) ? 'not a valid time' : 'in the future'}`, {
    hint: 'Use a format such as 2027-01-15T03:00:00 for the local time, or 2027-01-15T03:00:00Z.',
  });
}

/** The servers whose monitors run: those in service, then those that respond, and among equals the most advanced. */
function byPreference({ servers, monitors }: GroupDocument): readonly ServerDocument[] {
  const rank = (server: ServerDocument): number =>
    (isInService(server) || server.status.kind === 'writes-refused' ? 0 : isResponding(server) ? 2 : 4) +
    Number(server.role !== 'master');
  const isAttended = ({ local_monitor }: ServerDocument) =>
    monitors.some(({ monitor, is_live }) => is_live && monitor === local_monitor);
  return servers
    .filter(isAttended)
    .toSorted((a, b) => rank(a) - rank(b) || (b.position?.offset ?? 0) - (a.position?.offset ?? 0));
}

function isResponding({ status }: ServerDocument): boolean {
  return !['down', 'suspect', 'faulty', 'unknown'].includes(status.kind);
}

function planOf(group: GroupDocument, target: ServerDocument, backup: string | null): Restore {
  const idOf = ({ host, port }: ServerDocument) => serverId(joinAddress(host, port));
  const saved = byPreference(group).find(({ server }) => backup !== null || server !== target.server) ?? target;
  return { server: idOf(target), saved: idOf(saved), backup, step: 'saving' };
}

/** False if a server adopts its own data, and no other is there. */
function savesData({ server, saved, backup }: Restore): boolean {
  return backup !== null || saved !== server;
}

/** Whether a server becomes master only because its host has the backup. It may be one that must not stay master. */
function movesMaster({ server, saved, backup }: Restore): boolean {
  return backup !== null && saved !== server;
}

/** Returns the restore as it was recorded; null if the operator has not confirmed the plan. */
async function begin(
  operation: Operation,
  group: GroupDocument,
  plan: Restore,
  headlines: readonly string[],
): Promise<Restore | null> {
  if (restoreOf(group) !== undefined)
    throw new AppError('E_CONFLICT', 'a restore is in progress', { hint: INTERRUPTED });
  requireQuorum(group);
  await operation.check(hostIn(plan.server), { kind: 'prepare', backup: plan.backup ?? undefined });
  const others = group.servers.filter(({ host }) => host !== hostIn(plan.server)).map(({ server }) => server);
  const steps = [
    '  Writes stop, and clients are disconnected.',
    ...(savesData(plan) ? [`  The present data is saved from ${plan.saved}.`] : []),
    `  ${plan.server} ${plan.backup === null ? '' : 'loads the backup, and '}becomes master.`,
    ...(others.length === 0 ? [] : [`  The data of ${others.join(', ')} is replaced with a copy.`]),
    ...(movesMaster(plan) ? [`  A switchover makes ${plan.saved} master.`] : []),
  ];
  if (!(await operation.confirm([...headlines, ...steps]))) return null;
  await prepare(operation, plan).catch((error: unknown) => {
    throw withAdvice(error, 'Nothing was changed.');
  });
  // The master may have changed in the meantime.
  const now = await operation.read();
  const target = now.servers.find(({ host }) => host === hostIn(plan.server));
  const current = target === undefined ? plan : planOf(now, target, plan.backup);
  await operation.change('/restore/step', current);
  return current;
}

async function continueOrAbort(
  operation: Operation,
  { abort: isAbort = false, settings }: RestoreOptions,
): Promise<number> {
  const plan = restoreOf(await operation.read());
  if (plan === undefined) operation.say('No restore is in progress.');
  else if (operation.options.dryRun === true)
    operation.say(`The restore would ${isAbort ? 'end' : 'continue'} at the step "${plan.step}".`);
  else if (isAbort) {
    if (plan.step === 'loading' && operation.options.force !== true) await requireIdle(operation, plan);
    await operation.change('/restore/end', {});
    operation.say(
      `The restore has ended. ${plan.step === 'rebuilding' ? 'The group keeps the new data' : 'The group continues with the best data that its servers have'}: see ts show server.`,
    );
  } else {
    const stored =
      settings === true && plan.backup !== null
        ? await settingsOf(operation, await findBackup(operation, plan.backup))
        : null;
    if (needsLoad(plan)) await prepare(operation, plan);
    return complete(operation, plan, stored?.apply);
  }
  return operation.finish(operation.options.dryRun !== true);
}

/** A load would continue after the end of the restore. A host that is lost must not prevent that end. */
async function requireIdle(operation: Operation, { server, backup }: Restore): Promise<void> {
  try {
    await operation.check(hostIn(server), { kind: 'prepare', backup: backup ?? undefined });
  } catch (error) {
    if (errorCode(error) === 'E_BUSY') throw withAdvice(error, 'Wait until it has ended, or add --force.');
  }
}

function needsLoad({ step }: Restore): boolean {
  return step === 'saving' || step === 'loading';
}

function restoreOf({ notes }: GroupDocument): Restore | undefined {
  return restoreSchema.safeParse(notes.find(({ kind }) => kind === 'restoring')).data;
}

async function prepare(operation: Operation, { server, backup }: Restore): Promise<void> {
  const activity = backup === null ? `Checking ${server}` : `Trying the backup on ${hostIn(server)}`;
  operation.say((await operation.run(hostIn(server), { kind: 'prepare', backup: backup ?? undefined }, activity)).text);
}

/** Takes the remaining steps, and returns the exit code. */
async function complete(operation: Operation, plan: Restore, applySettings?: () => Promise<unknown>): Promise<number> {
  const { io, options } = operation;
  io.setInterruptMessage?.(`\nts: interrupted. ${withGroup(INTERRUPTED, options.group)}\n`);
  if (plan.step === 'saving' && savesData(plan)) await save(operation, plan);
  const replicas = await replaceData(operation, plan).catch((error: unknown) => {
    throw withAdvice(error, INTERRUPTED);
  });
  await applySettings?.();
  io.setInterruptMessage?.('\nts: interrupted. The replicas continue to copy the data.\n');
  await operation
    .awaitServers(replicas.length === 0 ? [] : [hostIn(plan.server), ...replicas])
    .catch((error: unknown) => {
      throw withAdvice(error, 'The master has the new data, and the replicas continue to copy it.');
    });
  if (movesMaster(plan)) {
    const warn = (error: unknown) => `warning: ${plan.server} stays master: ${errorMessage(error)}`;
    operation.say(await operation.switchTo(plan.saved).catch(warn));
  }
  operation.say(`${options.group} runs on the new data.`);
  return operation.finish(true);
}

/** Returns the hosts of the replicas that have begun to copy. */
async function replaceData(operation: Operation, plan: Restore): Promise<readonly string[]> {
  const { server, step } = plan;
  if (step === 'saving') await operation.change('/restore/step', { ...plan, step: 'loading' });
  if (needsLoad(plan)) {
    operation.say((await operation.run(hostIn(server), { kind: 'load' }, `Loading the data on ${server}`)).text);
    await operation.change('/restore/step', { ...plan, step: 'loaded' });
  }
  if (step !== 'rebuilding') await operation.change('/failover', { force: server }, ['E_NOT_ELIGIBLE', 'E_NO_REPLICA']);
  const fenced = async () =>
    (await operation.read()).lease.remaining_ms === null ? `${server} is being unfenced` : null;
  await awaitAll(operation.io, operation.options, fenced);
  operation.say(`${server} is the master, with the new data.`);
  const replicas = await rebuildReplicas(operation, server, step === 'rebuilding');
  await operation.change('/restore/end', {});
  return replicas;
}

/** Nothing has been replaced yet, so after a failure writes can resume. */
async function save(operation: Operation, { saved }: Restore): Promise<void> {
  try {
    operation.say((await operation.run(hostIn(saved), { kind: 'save' }, `Saving the present data of ${saved}`)).text);
  } catch (error) {
    if (operation.options.force === true) return operation.say(`warning: ${errorMessage(error)}`);
    await operation.change('/restore/end', {});
    throw withAdvice(
      error,
      'The restore was cancelled, and no data was replaced. To do without the present data, add --force.',
    );
  }
}

/** A replica that cannot be reached must not keep the group from failing over again. */
async function rebuildReplicas(operation: Operation, master: string, isResumed: boolean): Promise<readonly string[]> {
  const copying: string[] = [];
  const { servers } = await operation.read();
  const lineage = servers.find(({ host }) => host === hostIn(master))?.position?.lineage;
  const isRebuilt = (each: ServerDocument): boolean =>
    isResumed && isInService(each) && each.position?.lineage === lineage;
  for (const { server, host } of servers.filter((each) => each.host !== hostIn(master) && !isRebuilt(each))) {
    try {
      operation.say((await operation.run(host, { kind: 'reinit', force: true }, `Reinitializing ${server}`)).text);
      copying.push(host);
    } catch (error) {
      const advice = withGroup(`If it does not rejoin by itself: ts reinit ${server}`, operation.options.group);
      operation.say(
        `warning: ${server} still has the former data (${errorMessage(error).replace(/\s+/g, ' ')}). ${advice}`,
      );
    }
  }
  return copying;
}

/** They name the hosts or the network of the time of the backup. */
const PLACED_KEYS = [
  'servers',
  'never_promote',
  'never_read',
  'virtual_addresses',
  'reader_addresses',
  'address_mode',
  'backup.host',
  'postgres.never_synchronous',
];

/** Rejects now if the settings could not be applied later. */
async function settingsOf(operation: Operation, backup: FoundBackup) {
  const { io, options } = operation;
  const entryIn = (document: unknown) => groupsIn(document).find(({ name }) => name === options.group);
  const stored = entryIn(await storedConfiguration(operation, backup));
  if (stored === undefined) throw new AppError('E_NO_BACKUP', `backup ${backup.id} belongs to another group`);
  const edit: ConfigEdit = ({ configuration }) => ({
    configuration: PLACED_KEYS.map((key) => key.split('.')).reduce(
      (document, keys) =>
        withValue(document, ['groups', options.group, ...keys], valueAt(entryIn(configuration), keys)),
      withValue(configuration, ['groups', options.group], stored),
    ),
  });
  // While the replicas are being rebuilt, every change looks risky. The operator confirms them with the plan.
  const send = (dryRun: boolean) =>
    withMonitor(io, options, (client) =>
      editConfig(client, edit, { dryRun, force: true, yes: true, reason: `restored from ${backup.id}` }),
    );
  const { changes, warnings } = await send(true);
  return {
    changes: [...changes.map(differenceText), ...warnings].map((line) => `  ${line}`),
    apply: () => send(false),
  };
}

function hostIn(server: string): string {
  return splitAddress(server).host;
}
