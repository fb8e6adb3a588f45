// Dispatches the agent's jobs.

import { sizeText } from '../../../../platform/values/measure-text.js';
import type { Job, JobOf, JobResult } from '../../../contract/jobs.js';
import { Repository } from '../pgbackrest/repository.js';
import type { JobContext } from './context.js';
import { prepareRestore, preparedRestore, removeScratch, verifyBackup } from './recovery.js';
import { archiveData, checkOwnData, loadOwnData, loadRestore, reinitialize, saveData } from './replace-data.js';
import { restartServer } from './restart.js';

/** Rejects with the reason for a failure. */
export async function runJob(context: JobContext, job: Job): Promise<JobResult> {
  const repository = () => new Repository(context.site, context);
  context.signal.throwIfAborted();
  switch (job.kind) {
    case 'list':
      return context.listing.list(job, context);
    case 'backup':
      return { text: await backUp(context, repository(), job) };
    case 'expire':
      await repository().expire(job.backups);
      return { text: '' };
    case 'configuration':
      return { text: (await repository().describe(job.backup)).configuration };
    case 'verify':
      return { text: await verifyBackup(context, job.backup) };
    case 'prepare':
      return { text: await prepare(context, job) };
    case 'archive':
      return { text: await archiveData(context, job) };
    case 'save':
      await saveData(context);
      return { text: '' };
    case 'load':
      return {
        text: await (job.backup === null ? loadOwnData(context).then(() => '') : loadRestore(context, job.backup)),
      };
    case 'discard':
      await removeScratch(context.site);
      return { text: '' };
    case 'reinit':
      return { text: await reinitialize(context, job.master) };
    case 'restart':
      return restartServer(context, job.isMaster);
  }
}

async function backUp(
  { site, sessions, groupName }: JobContext,
  repository: Repository,
  job: JobOf<'backup'>,
): Promise<string> {
  await repository.backUp(groupName, job, (await sessions.facts()).is_standby);
  const { id, bytes = 0 } = (await repository.catalog()).backups.at(-1) ?? {};
  return `Backup ${id} of ${site.server} (${sizeText(bytes)}) is in the pgBackRest repository.`;
}

async function prepare(context: JobContext, { backup, isResumed, master }: JobOf<'prepare'>): Promise<string> {
  if (backup === null) return checkOwnData(context).then(() => '');
  return (
    (isResumed ? preparedRestore(context, backup)?.text : undefined) ?? prepareRestore(context, backup, master ?? null)
  );
}
