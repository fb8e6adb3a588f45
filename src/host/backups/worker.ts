// The jobs of `quorate-backup`: those about backups that are files, made by the engine or by a command of the operator.

import { basename, dirname } from 'node:path';
import {
  Unverifiable,
  type BackupTool,
  type JobControl,
  type JobOf,
  type JobResult,
} from '../../engines/contract/jobs.js';
import { likelyEngine } from '../../engines/registry.js';
import { splitAddress } from '../../platform/endpoint/host-port.js';
import { errorMessage } from '../../platform/errors.js';
import { whileSpaceLasts } from '../../platform/disk/space.js';
import { runToEnd } from '../../platform/processes/run-command.js';
import type { Timers } from '../../platform/timers.js';
import { sizeText } from '../../platform/values/measure-text.js';
import { BackupDirectory } from './backup-directory.js';
import type { WorkerRequest } from './worker-link.js';

interface Context extends WorkerRequest, JobControl {
  readonly searchPath: string;
  readonly timers: Timers;
}

/** Rejects with the reason for a failure. */
export async function runBackupJob(context: Context): Promise<JobResult> {
  const { job } = context;
  const store = new BackupDirectory(context);
  switch (job.kind) {
    case 'list':
      return { text: '', backups: await store.list() };
    case 'backup':
    case 'save':
      return { text: await backUp(context, store, job) };
    case 'expire':
      for (const id of job.backups) await store.expire(id);
      return { text: '' };
    case 'configuration':
      return { text: await store.configurationOf(job.backup) };
    case 'verify':
      return { text: await verify(context, store, job.backup) };
    case 'prepare':
      return { text: job.backup === null ? '' : await prepare(context, store, job.backup) };
    case 'load':
      if (job.backup !== null) await (await loaderOf(context))(store.pathOf(job.backup));
      return { text: '' };
    default:
      throw new Error(`quorate-backup cannot ${job.kind} a server`);
  }
}

async function backUp(context: Context, store: BackupDirectory, job: JobOf<'backup' | 'save'>): Promise<string> {
  const { id, bytes } = await store.create(job, (directory) =>
    whileSpaceLasts(context, async (signal) => (await toolOf({ ...context, signal })).take(directory, job)),
  );
  const [directory, { upload_command }] = [store.pathOf(id), context.settings];
  if (job.kind === 'backup' && upload_command.length > 0)
    await run(context, upload_command, { directory, id }).catch((cause: unknown) => {
      throw new Error(`${id} was taken, but backup.upload_command failed: ${errorMessage(cause)}`, { cause });
    });
  return `Backup ${id} of ${job.source} (${sizeText(bytes)}) is in ${dirname(directory)} on ${context.self.address}.`;
}

async function verify(context: Context, store: BackupDirectory, id: string): Promise<string> {
  await store.check(id);
  return `Backup ${id} can be restored: ${await (await toolOf(context)).verify(store.pathOf(id))}.`;
}

/** A host without the memory for a second server must still be able to restore. */
async function prepare(context: Context, store: BackupDirectory, id: string): Promise<string> {
  await loaderOf(context);
  return verify(context, store, id).catch((error: unknown) => {
    if (error instanceof Unverifiable) return `The checksums of ${id} are right, but ${error.message}.`;
    throw error;
  });
}

async function loaderOf(context: Context): Promise<NonNullable<BackupTool['load']>> {
  const { load } = await toolOf(context);
  if (load === undefined) throw new Error('a backup from backup.command must be restored with the tool that made it');
  return load;
}

async function toolOf(context: Context): Promise<BackupTool> {
  const { settings, self, localAddress, address } = context;
  const kind = likelyEngine(context.engine);
  const isByCommand = settings.command.length > 0 && context.job.kind !== 'save';
  if (isByCommand || kind.elects === 'servers' || kind.backupTool === undefined) return commandTool(context);
  const resolver = { self, localAddress: () => localAddress, addressesOf: () => [], find: async () => address };
  return kind.backupTool(context, { ...context, resolver });
}

function commandTool(context: Context): BackupTool {
  const { command, verify_command } = context.settings;
  return {
    take: async (directory, { source }) => {
      await run(context, command, { directory, ...splitAddress(source) });
      return new Map();
    },
    verify: async (directory) => {
      await run(context, verify_command, { directory, id: basename(directory) });
      return 'backup.verify_command has succeeded';
    },
  };
}

async function run(
  { group, settings, signal, timers }: Context,
  template: readonly string[],
  values: Readonly<Record<string, string | number>>,
): Promise<void> {
  const known = new Map(Object.entries({ ...values, group }));
  const command = template.map((word) =>
    word.replace(/{(\w+)}/g, (whole, name: string) => String(known.get(name) ?? whole)),
  );
  const { problem } = await runToEnd({ command, timeoutMs: settings.timeout, signal, timers, leftovers: 'kill' });
  if (problem !== null) throw new Error(problem);
}
