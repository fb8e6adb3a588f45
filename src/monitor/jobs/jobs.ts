// Runs this host's jobs, for operators and for the backup schedule, and records what they did to the backups.

import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { hostOf, type Input, type GroupSnapshot, type MonitorId, type ServerId } from '../../../sentinel/index.js';
import type { BackupDocument, BackupSummary, BackupsDocument } from '../../api/backups.js';
import type { JobDocument, JobRequest } from '../../api/job.js';
import { findLocalServer } from '../../api/probe.js';
import type { JobRunner } from '../../api/supervisor.js';
import type { ClusterDocument } from '../../config/file/document.js';
import type { GroupConfig } from '../../config/config.js';
import { DEFAULT_BACKUP_SETTINGS } from '../../config/file/schema.js';
import type { Backup, Job, JobControl, JobResult } from '../../engines/contract/jobs.js';
import { runInWorker, type WorkerRequest } from '../../host/backups/worker-link.js';
import { splitAddress } from '../../platform/endpoint/host-port.js';
import type { Resolver } from '../../platform/endpoint/resolver.js';
import { AppError, errorMessage } from '../../platform/errors.js';
import { createMutex } from '../../platform/mutex.js';
import { mapInSlices, pause, within, type Cancel, type Timers } from '../../platform/timers.js';
import { durationText } from '../../platform/values/measure-text.js';
import { isoTime } from '../../platform/values/times.js';
import type { Environment } from '../host/environment.js';
import {
  backupSummary,
  dueJob,
  expiredBackups,
  expires,
  knownBackups,
  nextHost,
  restoreIn,
  type BackupFacts,
} from './backup-policy.js';
import {
  BackupReports,
  EMPTY_REPORT,
  type Attempt,
  type BackupReport,
  type BackupReportsOptions,
} from './backup-reports.js';
import { backupMethodOf, jobFor, serverJobsOf, type JobConfig } from './job-checks.js';

export interface JobsOptions extends Omit<BackupReportsOptions, 'file'>, Pick<Environment, 'engineOf'> {
  /** The monitor's `data_dir`. */
  readonly directory: string;
  readonly groups: {
    configs(): readonly GroupConfig[];
    settings(name: string): GroupConfig | undefined;
    get(name: string): JobGroup | undefined;
  };
  readonly hosts: () => readonly MonitorId[];
  readonly isLinked: (host: MonitorId) => boolean;
  readonly document: () => ClusterDocument;
  readonly resolver: Resolver;
  readonly runId: string;
  readonly timers: Timers;
  readonly nowUnixMs: () => number;
}

export interface JobGroup {
  /** The effects start before this returns, unless the monitor is busy or more input is likely to follow. */
  feed(input: Input): void;
  snapshot(): GroupSnapshot;
  /** Absent for a watched group, and undefined if the server runs no jobs. */
  runJob?(server: ServerId, job: Job, control: JobControl): Promise<JobResult> | undefined;
}

interface Started {
  readonly job: Job;
  readonly control: AbortController;
  readonly ended: Promise<void>;
  document: JobDocument;
}

const SCHEDULE_INTERVAL_MS = 2000;
/** Other programs may add and remove backups. */
const RELIST_MS = 3_600_000;
/** A listing of a repository also finds gaps in its archive. */
const RELIST_REPOSITORY_MS = 60_000;
const RELIST_TROUBLED_MS = 10_000;
const LIST_TIMEOUT_MS = 20_000;
/** The schedule stays out of the way of a command that consists of several jobs. */
const AFTER_REQUEST_MS = 60_000;
/** A backup that fails this soon after another is taken for a retry. */
const SAME_FAILURE_MS = 3_600_000;
const MAX_REMEMBERED = 100;
/** Of a larger configuration, a backup gets only its own group. It must fit into a command line. */
const MAX_CONFIGURATION_LENGTH = 24_000;

export class Jobs implements JobRunner {
  readonly reports: BackupReports;
  readonly #options: JobsOptions;
  readonly #byId = new Map<string, Started>();
  /** The following are by group. */
  readonly #running = new Map<string, Started>();
  readonly #listings = new Map<string, Promise<void>>();
  readonly #relistAtMs = new Map<string, number>();
  readonly #quietUntilMs = new Map<string, number>();
  /** The IDs that this host has last tried to remove. */
  readonly #expired = new Map<string, string>();
  /** For any other group, a `prepare` job of this or an earlier run may have left a copy of the data. */
  readonly #discarded = new Set<string>();
  readonly #startedAtMs: number;
  /** Anyone who may read can ask for a listing. */
  readonly #inListOrder = createMutex();
  readonly #closing = new AbortController();
  #cancelSchedule: Cancel = () => undefined;

  constructor(options: JobsOptions) {
    this.#options = options;
    this.#startedAtMs = options.timers.nowMs();
    this.reports = new BackupReports({ ...options, file: join(options.directory, 'backups.json') });
  }

  /** Scheduled jobs run one at a time, over all groups. */
  startSchedule(): void {
    const { timers, groups } = this.#options;
    if (this.#closing.signal.aborted) return;
    this.#cancelSchedule = timers.after(SCHEDULE_INTERVAL_MS, () => {
      const concerned = groups.configs().filter(({ name, backup }) => (backup ?? this.reports.of(name)) !== undefined);
      void mapInSlices(timers, concerned, ({ name }) => this.#attendTo(name)).then(() => this.startSchedule());
    });
  }

  start(group: string, request: JobRequest): JobDocument {
    const { timers } = this.#options;
    const job = this.#jobFor(group, request);
    const isReading = job.kind === 'configuration';
    const running = isReading ? undefined : this.#running.get(group);
    const isSame = isDeepStrictEqual(running?.job, job);
    if (request.dry_run === true && (running === undefined || isSame || isRoutine(running.job)))
      return { ...newDocument(job), state: 'done' };
    if (running !== undefined) {
      if (isSame) return running.document;
      if (isRoutine(running.job) && !isRoutine(job))
        running.control.abort(new Error(`cancelled for a ${job.kind} job`));
      throw new AppError('E_BUSY', `${hostOf(this.#options.self)} is running a ${running.job.kind} job for ${group}`);
    }
    if (job.kind === 'prepare') this.#discarded.delete(group);
    const { document, ended } = this.#begin(group, job, isReading);
    if (!isRoutine(job) && !isReading)
      void ended.then(() => this.#quietUntilMs.set(group, timers.nowMs() + AFTER_REQUEST_MS));
    return document;
  }

  /** Whether a job is replacing the data of the local server. It may outlast its operation. */
  isReplacingData(group: string): boolean {
    const kind = this.#running.get(group)?.job.kind;
    return kind === 'load' || kind === 'reinit';
  }

  async find(id: string): Promise<JobDocument | undefined> {
    const started = this.#byId.get(id);
    if (started !== undefined)
      await within({ timers: this.#options.timers, timeoutMs: 1000, work: started.ended, onTimeout: () => undefined });
    return started?.document;
  }

  /** Waits for the end of a job that has just been started. Rejects with AppError E_ENGINE_OPERATION if it fails. */
  async finish({ id }: JobDocument, { signal, onPercent }: Partial<JobControl> = {}): Promise<JobDocument> {
    const started = this.#byId.get(id);
    for (let job = await this.find(id); ; job = await this.find(id)) {
      if (job?.state === 'done') return job;
      if (job?.state !== 'running')
        throw new AppError('E_ENGINE_OPERATION', `the ${job?.kind} job has failed: ${job?.text}`);
      if (job.percent !== null) onPercent?.(job.percent);
      if (signal?.aborted === true) started?.control.abort(new Error('its operation was cancelled'));
    }
  }

  async backups(group: string): Promise<BackupsDocument> {
    await this.#list(group).catch((cause: unknown) => {
      throw new AppError('E_ENGINE_OPERATION', `cannot list the backups of ${group}: ${errorMessage(cause)}`, {
        cause,
      });
    });
    const facts = this.#factsOf(this.#configOf(group));
    const verifications = new Map(facts.backups.map(({ id, verification }) => [id, verification]));
    const backups = (this.reports.of(group)?.backups ?? []).map((backup) =>
      backupDocument(backup, verifications.get(backup.id)),
    );
    const host = nextHost(facts, this.#snapshotOf(group));
    return { group, method: facts.method, next_host: host === undefined ? null : splitAddress(host).host, backups };
  }

  summary(group: string): BackupSummary | undefined {
    const { groups, hosts } = this.#options;
    const config = groups.settings(group);
    const isConcerned =
      config?.backup !== undefined || hosts().some((host) => this.reports.of(group, host) !== undefined);
    return config !== undefined && isConcerned ? backupSummary(this.#factsOf(this.#configOf(group))) : undefined;
  }

  close(): Promise<void> {
    this.#closing.abort();
    this.#cancelSchedule();
    return this.reports.close();
  }

  /** Never rejects. */
  async #attendTo(group: string): Promise<void> {
    const { timers, groups } = this.#options;
    if (this.reports.of(group) === undefined || timers.nowMs() >= (this.#relistAtMs.get(group) ?? 0)) {
      await this.#list(group).catch(() => undefined);
      // The others wait for a first report.
      if (this.reports.of(group) === undefined) this.#report(group, {});
    }
    const config = groups.settings(group) && this.#configOf(group);
    if (config === undefined || this.#running.has(group) || timers.nowMs() < (this.#quietUntilMs.get(group) ?? 0))
      return;
    try {
      const request = dueJob(this.#factsOf(config), () => this.#snapshotOf(group));
      const job = request === null ? (this.#discard(config) ?? this.#expiry(config)) : this.#jobFor(group, request);
      if (job !== null) await this.#begin(group, job).ended;
    } catch (error) {
      this.#recordBackup(group, errorMessage(error));
    }
  }

  #discard(config: JobConfig): Job | null {
    const { name } = config;
    if (this.#discarded.has(name) || this.#options.timers.nowMs() - this.#startedAtMs < AFTER_REQUEST_MS) return null;
    const snapshot = this.#snapshotOf(name);
    if (!snapshot.hasQuorum || restoreIn(snapshot) !== undefined) return null;
    this.#discarded.add(name);
    return serverJobsOf(config).includes('discard') && findLocalServer(snapshot) !== null ? { kind: 'discard' } : null;
  }

  /** The backups of an unreachable host may be lost, so they do not count. A repository is left to its last writer. */
  #expiry(config: JobConfig): Job | null {
    const { self, hosts, isLinked } = this.#options;
    const reachable = hosts().filter((host) => host === self || isLinked(host));
    const [facts, own = EMPTY_REPORT] = [this.#factsOf(config, reachable), this.reports.of(config.name)];
    const isLater = ({ attempt }: BackupReport): boolean => (attempt?.atUnixMs ?? 0) > (own.attempt?.atUnixMs ?? -1);
    if ([...facts.reports.values()].some((each) => each.isBusy || (facts.method === 'repository' && isLater(each))))
      return null;
    const backups = expiredBackups(facts).filter((id) => own.backups.some((backup) => backup.id === id));
    if (backups.length === 0 || backups.join() === this.#expired.get(config.name)) return null;
    if (restoreIn(this.#snapshotOf(config.name)) !== undefined) return null;
    this.#expired.set(config.name, backups.join());
    return { kind: 'expire', backups };
  }

  #jobFor(group: string, request: JobRequest): Job {
    const configuration = (): string => {
      const document = this.#options.document();
      const texts = [document, { groups: document.groups.filter(({ name }) => name === group) }].map((each) =>
        JSON.stringify(each),
      );
      return texts.find(({ length }) => length <= MAX_CONFIGURATION_LENGTH) ?? '';
    };
    const config = this.#configOf(group);
    return jobFor(request, { config, snapshot: this.#snapshotOf(group), facts: this.#factsOf(config), configuration });
  }

  #begin(group: string, job: Job, isConcurrent = false): Started {
    const control = new AbortController();
    const onPercent = (percent: number): void => void (started.document = { ...started.document, percent });
    const ended = this.#complete(group, job, { signal: control.signal, onPercent }).then((outcome) => {
      started.document = { ...started.document, ...outcome };
      if (!isConcurrent) this.#running.delete(group);
    });
    const started: Started = { job, control, ended, document: newDocument(job) };
    if (!isConcurrent) this.#running.set(group, started);
    this.#byId.set(started.document.id, started);
    for (const [id, { document }] of [...this.#byId].slice(0, -MAX_REMEMBERED))
      if (document.state !== 'running') this.#byId.delete(id);
    return started;
  }

  /** Never rejects. */
  async #complete(group: string, job: Job, control: JobControl): Promise<Partial<JobDocument>> {
    const { log } = this.#options;
    const isReported = isRoutine(job) || job.kind === 'prepare' || job.kind === 'save';
    if (isReported) this.#report(group, { isBusy: true });
    const result = await this.#execute(group, job, control).catch(errorMessage);
    const problem = typeof result === 'string' ? asClause(result) : null;
    if (problem === null) log.info({ group, job: job.kind }, 'job done');
    else log.warn({ group, job: job.kind, reason: problem }, 'job failed');
    // A replica stays without data until the files of a delta restore have been discarded.
    if (job.kind === 'discard' && problem !== null) {
      this.#discarded.delete(group);
      this.#quietUntilMs.set(group, this.#options.timers.nowMs() + AFTER_REQUEST_MS);
    }
    if (isReported) {
      await this.#list(group).catch(() => undefined);
      if (job.kind === 'backup' && !control.signal.aborted) this.#recordBackup(group, problem);
      if (job.kind === 'verify' && !control.signal.aborted) this.#recordVerification(group, job.backup, problem);
      this.#report(group, { isBusy: false });
    }
    return typeof result === 'string'
      ? { state: 'failed', text: result }
      : { state: 'done', text: result.text, awaits_master: result.awaitsMaster === true };
  }

  #recordBackup(group: string, problem: string | null): void {
    const [before, attempt] = [this.reports.of(group)?.attempt ?? null, this.#attempt(problem)];
    const isRetry = before !== null && before.problem !== null && attempt.atUnixMs - before.atUnixMs < SAME_FAILURE_MS;
    if (!isRetry) this.#maybeNotify(group, 'the backup', attempt);
    this.#report(group, { attempt });
  }

  #recordVerification(group: string, backup: string, problem: string | null): void {
    const { backups, verifications } = this.reports.of(group) ?? EMPTY_REPORT;
    const kept = Object.entries(verifications).filter(([id]) => backups.some((each) => each.id === id));
    const attempt = this.#attempt(problem);
    this.#maybeNotify(group, `the verification of backup ${backup}`, attempt);
    this.#report(group, { verifications: { ...Object.fromEntries(kept), [backup]: attempt } });
  }

  #maybeNotify(group: string, subject: string, { problem }: Attempt): void {
    if (problem === null || this.#closing.signal.aborted) return;
    this.#options.groups.get(group)?.feed({ kind: 'backupFailed', text: `${subject} failed: ${problem}` });
  }

  #attempt(problem: string | null): Attempt {
    const { self, nowUnixMs } = this.#options;
    return { atUnixMs: nowUnixMs(), problem: problem && `on ${hostOf(self)}, ${problem}` };
  }

  /** Callers share a listing that has not begun yet. */
  #list(group: string): Promise<void> {
    const { timers, nowUnixMs } = this.#options;
    const list = async (): Promise<void> => {
      await pause(timers, 0);
      this.#listings.delete(group);
      this.#relistAtMs.set(group, timers.nowMs() + RELIST_MS);
      const config = this.#configOf(group);
      if (!this.#mayHaveBackups(config)) return;
      const listedUnixMs = nowUnixMs();
      const control = { signal: new AbortController().signal, onPercent: () => undefined };
      const isManaged = config.backup?.interval !== undefined || expires(this.#factsOf(config));
      const listing = this.#execute(group, { kind: 'list', isManaged }, control);
      if (backupMethodOf(config) === 'repository') this.#recordArchive(group, await listing.catch(errorMessage));
      const { backups = [] } = await listing;
      if (!isDeepStrictEqual(backups, this.reports.of(group)?.backups)) this.#report(group, { backups, listedUnixMs });
    };
    const listing = this.#listings.get(group) ?? this.#inListOrder(list);
    this.#listings.set(group, listing);
    return listing;
  }

  /** `listed` is a string if the listing has failed. */
  #recordArchive(group: string, listed: JobResult | string): void {
    const { gap, unchecked } = (typeof listed === 'string' ? { unchecked: listed } : listed.backups?.at(-1)) ?? {};
    const problem = asClause(gap ?? unchecked ?? '') || null;
    const text = asClause(typeof listed === 'string' ? listed : listed.text);
    const obstacle = text === '' ? null : { text, isRepeated: (this.reports.of(group)?.obstacle ?? null) !== null };
    const delayMs = problem === null && obstacle?.isRepeated !== false ? RELIST_REPOSITORY_MS : RELIST_TROUBLED_MS;
    this.#relistAtMs.set(group, this.#options.timers.nowMs() + delayMs);
    this.#report(group, { archive: this.#attempt(problem), obstacle });
  }

  #mayHaveBackups(config: JobConfig): boolean {
    const method = backupMethodOf(config);
    if (method === 'repository') return findLocalServer(this.#snapshotOf(config.name)) !== null;
    const isKnown = config.backup?.directory !== undefined || (this.reports.of(config.name)?.backups.length ?? 0) > 0;
    return method !== null && (isKnown || existsSync(this.#directoryOf(config)));
  }

  async #execute(group: string, job: Job, { signal: cancelled, onPercent }: JobControl): Promise<JobResult> {
    const { groups, timers } = this.#options;
    const [config, local] = [this.#configOf(group), findLocalServer(this.#snapshotOf(group))?.server.server ?? null];
    const timeoutMs = job.kind === 'list' ? LIST_TIMEOUT_MS : (config.backup ?? DEFAULT_BACKUP_SETTINGS).timeout;
    const late = new AbortController();
    const cancel = timers.after(timeoutMs, () => late.abort(new Error(`timed out after ${durationText(timeoutMs)}`)));
    const control = { signal: AbortSignal.any([cancelled, late.signal, this.#closing.signal]), onPercent };
    try {
      if (!serverJobsOf(config).includes(job.kind))
        return await runInWorker(await this.#workerRequest(config, job, local), control);
      const result = local === null ? undefined : await groups.get(group)?.runJob?.(local, job, control);
      if (result === undefined) throw new Error(`this host has no server of ${group}`);
      return result;
    } catch (error) {
      control.signal.throwIfAborted();
      throw error;
    } finally {
      cancel();
    }
  }

  async #workerRequest(config: JobConfig, job: Job, local: ServerId | null): Promise<WorkerRequest> {
    const { resolver, runId } = this.#options;
    const { name: group, engine, engineKeys, auth, tls, backup: settings = DEFAULT_BACKUP_SETTINGS } = config;
    const server = 'source' in job ? job.source : local;
    return {
      job,
      group,
      engine,
      engineKeys,
      tls,
      settings,
      runId,
      local,
      directory: this.#directoryOf(config),
      auth: auth && { user: auth.user, password: auth.password },
      self: { address: resolver.self.address, listen: resolver.self.listen },
      localAddress: resolver.localAddress(),
      address: server === null ? null : await resolver.find(splitAddress(server).host),
    };
  }

  #directoryOf({ name, backup }: JobConfig): string {
    return resolve(backup?.directory ?? join(this.#options.directory, 'backups'), name);
  }

  #report(group: string, changes: Partial<BackupReport>): void {
    if (!this.#closing.signal.aborted) this.reports.update(group, changes);
  }

  #factsOf(config: JobConfig, hosts = this.#options.hosts()): BackupFacts {
    const [kind, method] = [config.kind, backupMethodOf(config)];
    const reports = new Map<MonitorId, BackupReport>();
    for (const host of hosts) {
      const report = this.reports.of(config.name, host);
      if (report !== undefined) reports.set(host, report);
    }
    return {
      group: config.name,
      settings: config.backup ?? DEFAULT_BACKUP_SETTINGS,
      method,
      needsMaster:
        method === 'repository' && kind.elects === 'monitors' && kind.backsUpReplicas?.(config.engineKeys) !== true,
      reports,
      backups: knownBackups(method, reports),
      nowUnixMs: this.#options.nowUnixMs(),
    };
  }

  #configOf(group: string): JobConfig {
    const config = this.#options.groups.settings(group) ?? stopped(group);
    return { ...config, kind: this.#options.engineOf(config.engine) };
  }

  #snapshotOf(group: string): GroupSnapshot {
    return this.#options.groups.get(group)?.snapshot() ?? stopped(group);
  }
}

/** These give way to the others, which an operator is waiting for. */
function isRoutine({ kind }: Job): boolean {
  return kind === 'backup' || kind === 'verify' || kind === 'expire' || kind === 'discard';
}

function asClause(reason: string): string {
  return reason.slice(0, 500).replace(/\.$/, '');
}

function newDocument({ kind }: Job): JobDocument {
  return { id: randomUUID(), kind, state: 'running', percent: null, text: '', awaits_master: false };
}

function backupDocument(
  { startedUnixMs, finishedUnixMs, gap, unchecked, ...backup }: Backup,
  verification: Attempt | undefined,
): BackupDocument {
  return {
    ...backup,
    started_at: isoTime(startedUnixMs),
    finished_at: isoTime(finishedUnixMs),
    archive_gap: gap ?? null,
    archive_unchecked: unchecked ?? null,
    verified_at: verification === undefined ? null : isoTime(verification.atUnixMs),
    verification_problem: verification?.problem ?? null,
  };
}

function stopped(group: string): never {
  throw new AppError('E_STARTING', `${group} is not running on this host`);
}
