// The jobs of a model server: backups in a repository that all hosts share, the steps of a restore, reinit and restart.
// Each takes virtual time, and ends where it is if its monitor exits.

import type { ServerId } from '../../../sentinel/index.js';
import type { Job, JobResult } from '../../../src/engines/contract/jobs.js';
import { pause } from '../../../src/platform/timers.js';
import type { ModelServer } from '../model/model-server.js';
import type { ConnectionOptions } from './server-connection.js';

export const MODEL_JOBS: readonly Job['kind'][] = ['list', 'backup', 'prepare', 'save', 'load', 'reinit', 'restart'];

export async function runModelJob(job: Job, id: ServerId, host: Omit<ConnectionOptions, 'server'>): Promise<JobResult> {
  const { owner, servers, clock } = host;
  const port = id.slice(id.indexOf(':'));
  if (job.kind === 'list')
    return { text: '', backups: servers.backups.flatMap((each) => (each.of.endsWith(port) ? each.backup : [])) };
  const phase = async (work: (server: ModelServer) => void): Promise<void> => {
    await pause(owner, servers.jobPhaseMs);
    servers.replicate();
    const server = servers.find(id);
    if (server?.isRunning !== true) throw new Error(`${id} is not running`);
    work(server);
  };
  await phase((server) => {
    if (job.kind === 'backup' || job.kind === 'save') {
      const [type, nowUnixMs] = [job.kind === 'save' ? 'saved' : 'full', clock.nowUnixMs()] as const;
      const times = { startedUnixMs: nowUnixMs, finishedUnixMs: nowUnixMs };
      const backup = { id: `b${servers.backups.length + 1}`, type, ...times, bytes: 1000, problem: null };
      servers.backups.push({ of: id, backup, stream: server.data });
    }
    if (job.kind === 'reinit') Object.assign(server, { hasSynced: false }).follow(job.master);
    if (job.kind === 'restart') servers.restart(server);
    // A load discards the present data before it has the new.
    if (job.kind === 'load' && job.backup !== null) server.replaceData(`${id}/partial${clock.nowMs()}`, 0);
  });
  if (job.kind === 'load' && job.backup !== null)
    await phase((server) => server.replaceData(`${id}/${RESTORED}${clock.nowMs()}`, 1000));
  return { text: '' };
}

/** Part of the first lineage of restored data. */
export const RESTORED = 'restored';
