// Turns an operator's request into a job for this host, or refuses it. The group state, not the request, says which
// data a restore may replace.

import { hostOf, type GroupSnapshot, type ServerId, type ServerSnapshot } from '../../../sentinel/index.js';
import type { BackupsDocument } from '../../api/backups.js';
import { isServing } from '../../api/group-status.js';
import { serversBlocker } from '../../api/host.js';
import type { JobRequest } from '../../api/job.js';
import { findLocalServer, isRunning } from '../../api/probe.js';
import type { GroupConfig } from '../../config/config.js';
import { minServers } from '../../config/min-servers.js';
import type { Job } from '../../engines/contract/jobs.js';
import type { EngineKind } from '../../engines/contract/engine-kind.js';
import { AppError } from '../../platform/errors.js';
import { canVerify, expires, restoreIn, sourcesIn, type BackupFacts } from './backup-policy.js';

/** The settings of a group, and its engine. */
export interface JobConfig extends GroupConfig {
  readonly kind: EngineKind;
}

export interface JobSituation {
  readonly config: JobConfig;
  readonly snapshot: GroupSnapshot;
  readonly facts: BackupFacts;
  /** The cluster configuration, to be stored with a backup. */
  readonly configuration: () => string;
}

/** The jobs that the group's local server runs. `quorate-backup` runs all others. */
export function serverJobsOf({ kind, engineKeys, isWatched, backup }: JobConfig): readonly Job['kind'][] {
  const jobs = kind.elects === 'servers' || isWatched ? [] : (kind.jobs?.(engineKeys) ?? []);
  return (backup?.command.length ?? 0) === 0 ? jobs : jobs.filter((job) => !ABOUT_BACKUPS.includes(job));
}

const ABOUT_BACKUPS: readonly Job['kind'][] = ['list', 'backup', 'expire', 'verify', 'configuration'];

export function backupMethodOf(config: JobConfig): BackupsDocument['method'] {
  if ((config.backup?.command.length ?? 0) > 0) return 'command';
  if (serverJobsOf(config).includes('backup')) return 'repository';
  return 'backupTool' in config.kind ? 'files' : null;
}

/** Throws like `JobRunner.start`. */
export function jobFor(request: JobRequest, situation: JobSituation): Job {
  const { kind, backup = null } = request;
  if (kind === 'archive' || request.delta === true) return deltaJob(request, situation);
  if (kind === 'prepare' || kind === 'save' || kind === 'load') return restoreJob(kind, backup, situation);
  if (kind === 'reinit' || kind === 'restart') return serverJob(request, situation);
  const { snapshot, facts, configuration } = situation;
  requireMethod(situation);
  if (kind !== 'configuration' && restoreIn(snapshot) !== undefined) throw restoreInProgress();
  if (kind === 'backup') {
    const sources = sourcesIn(snapshot).map(({ server }) => server);
    const source = sources.find((server) => hostOf(server) === hostOf(snapshot.self)) ?? sources[0];
    if (source === undefined) throw new AppError('E_NO_MASTER', `${facts.group} has no healthy server to back up`);
    return { kind, source, configuration: configuration(), expires: expires(facts) };
  }
  if (backup === null) throw new AppError('E_USAGE', '"backup" is missing', { hint: 'See ts backup list.' });
  if (kind === 'verify' && !canVerify(facts))
    throw unsupported('backup.verify_command is not set', 'backups.md#other-engines');
  return { kind, backup };
}

function requireMethod({ config, facts }: JobSituation): void {
  const key = config.engine === 'postgres' && !config.isWatched ? 'postgres.pgbackrest' : 'backup.command';
  if (facts.method === null) throw unsupported(`backups of ${config.name} need ${key} in quorate.yaml`, 'backups.md');
}

function restoreJob(kind: 'prepare' | 'save' | 'load', backup: string | null, situation: JobSituation): Job {
  const { config, snapshot, facts, configuration } = situation;
  const isOfEngine = serverJobsOf(config).includes('load') || 'backupTool' in config.kind;
  if (config.isWatched || !isOfEngine || (backup !== null && facts.method === 'command'))
    throw unsupported(`the data of ${config.name} must be restored with its own tools`, 'backups.md#other-engines');
  if (backup !== null) requireMethod(situation);
  const [{ server }, restore] = [localServerIn(snapshot), restoreIn(snapshot)];
  if (kind === 'prepare') {
    if (restore !== undefined && restore.backup !== backup) throw restoreInProgress();
    if (restore === undefined && !serverJobsOf(config).includes('load')) requireRunning(snapshot, server, backup);
    return { kind, backup, isResumed: restore !== undefined };
  }
  const isDue = kind === 'save' ? restore?.step === 'saving' : restore?.step === 'loading' && restore.server === server;
  if (!isDue || !snapshot.hasQuorum) throw new AppError('E_BUSY', `no restore is waiting for this step on ${server}`);
  if (!snapshot.servers.some((each) => each.server === snapshot.master && each.isOdown))
    throw new AppError('E_BUSY', 'the master is not fenced yet');
  return kind === 'save'
    ? { kind, source: server, configuration: configuration() }
    : { kind, backup: restore?.backup ?? null };
}

/** A replica may be overwritten if it could be reinitialized. The master has the best copy until the restore has begun. */
function deltaJob(request: JobRequest, situation: JobSituation): Job {
  const [{ kind, backup = null, force }, { config, snapshot }] = [request, situation];
  if (!serverJobsOf(config).includes('archive'))
    throw unsupported('--delta needs PostgreSQL with pgBackRest', 'backups.md#postgresql');
  const isFinal = restoreIn(snapshot) !== undefined;
  if (kind === 'archive') {
    if (isFinal) restoreJob('save', null, situation);
    if (localServerIn(snapshot).server !== snapshot.master) throw new AppError('E_UNSAFE', 'it is not the master');
    return { kind, isFinal };
  }
  if (!isFinal) serverJob({ kind: 'reinit', force }, situation);
  restoreJob('prepare', backup, situation);
  return { kind: 'prepare', backup, isResumed: isFinal, master: snapshot.master ?? undefined };
}

/** A server without an agent must load the data itself. */
function requireRunning(snapshot: GroupSnapshot, server: ServerId, backup: string | null): void {
  const local = findLocalServer(snapshot);
  if (local !== null && isRunning(local)) return;
  const otherwise = backup === null ? '' : ", or copy the backup's directory to the same place on another host";
  throw new AppError('E_ENGINE_OPERATION', `${server} is not running`, { hint: `Start it${otherwise}.` });
}

function serverJob({ kind, force = false, dry_run = false }: JobRequest, { config, snapshot }: JobSituation): Job {
  if (!serverJobsOf(config).includes(kind)) {
    const hint =
      kind === 'restart'
        ? 'Use your own command, as in: ts rolling -- ssh {host} systemctl restart redis-server'
        : 'That needs Redis, PostgreSQL, or command.reinit.';
    throw new AppError('E_ENGINE_OPERATION', `Quorate cannot ${kind} the servers of ${config.name}`, { hint });
  }
  const [local, restore] = [localServerIn(snapshot), restoreIn(snapshot)];
  if (restore !== undefined && (kind !== 'reinit' || restore.step !== 'rebuilding')) throw restoreInProgress();
  const master = snapshot.servers.find(({ server }) => server === snapshot.master);
  if (master === undefined || master.isSdown || snapshot.phase !== 'stable' || !snapshot.hasQuorum)
    throw new AppError('E_BUSY', `${config.name} has no healthy master`, { hint: 'See ts show server.' });
  if (local === master) {
    if (kind === 'restart' && (dry_run || snapshot.notes.some((note) => note.kind === 'paused')))
      return { kind, isMaster: true };
    throw new AppError('E_IS_MASTER', `${local.server} is the master`, { hint: 'Run ts switchover first.' });
  }
  // A restart is the remedy for some concerns, and the servers that have one still take part in commits.
  const concerned = snapshot.servers.filter(
    ({ status, role, isLinked }) =>
      kind === 'restart' && status.kind === 'concern' && status.stopsWrites !== true && (role === 'master' || isLinked),
  );
  const needed = minServers(config, snapshot) - concerned.length;
  const blocker = force || !isServing(local) ? null : serversBlocker(snapshot, needed);
  if (blocker !== null)
    throw new AppError('E_UNSAFE', `without ${local.server}, ${blocker}`, {
      hint: 'To accept that writes may stop, add --force.',
    });
  return kind === 'restart' ? { kind, isMaster: false } : { kind: 'reinit', master: master.server };
}

function localServerIn(snapshot: GroupSnapshot): ServerSnapshot {
  const local = findLocalServer(snapshot);
  if (local !== null) return local.server;
  throw new AppError(
    'E_ENGINE_OPERATION',
    `${hostOf(snapshot.self)} does not have exactly one server of ${snapshot.group}`,
  );
}

function unsupported(message: string, guide: string): AppError {
  return new AppError('E_ENGINE_OPERATION', message, { hint: `See docs/guides/${guide}.` });
}

function restoreInProgress(): AppError {
  return new AppError('E_CONFLICT', 'a restore is in progress', { hint: 'See ts operation show.' });
}
