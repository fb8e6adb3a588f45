// Jobs: work on one server or its backups that may take hours, and that no failover waits for. They run in another
// process than the monitor, which exchanges these documents with it, one per line. See ADR 0103.

import { addAbortSignal, type Readable } from 'node:stream';
import * as z from 'zod/mini';
import type { ActionResult, ServerId } from '../../../sentinel/index.js';
import type { Resolving } from '../../platform/endpoint/resolver.js';
import { linesOf } from '../../platform/lines.js';
import type { Timers } from '../../platform/timers.js';
import { serverSchema } from '../../platform/values/schemas.js';

/** The form of a backup's ID, of a time in ISO 8601, and of `latest`. It cannot leave a directory, or be an option. */
export const BACKUP_NAME = /^\w[\w:.-]{0,79}$/;
const backup = z.string().check(z.regex(BACKUP_NAME));

/** Whether a restore names a point in time instead of a backup. */
export function isTime(name: string): boolean {
  return name.includes(':');
}

export const jobSchema = z.discriminatedUnion('kind', [
  /** `isManaged`: the monitors take or expire the backups of a repository by themselves. */
  z.object({ kind: z.literal('list'), isManaged: z.optional(z.boolean()) }),
  /** `configuration` is stored with the backup. With `expires`, the repository's own retention does not apply. */
  z.object({ kind: z.literal('backup'), source: serverSchema, configuration: z.string(), expires: z.boolean() }),
  z.object({ kind: z.literal('expire'), backups: z.array(backup) }),
  z.object({ kind: z.literal('verify'), backup }),
  z.object({ kind: z.literal('configuration'), backup }),
  /** The steps of a restore. `prepare` changes no server. A null `backup` stands for the local server's own data. */
  z.object({
    kind: z.literal('prepare'),
    backup: z.nullable(backup),
    isResumed: z.boolean(),
    /** For a delta restore, which does overwrite the local server's data: the master that has the same. */
    master: z.optional(serverSchema),
  }),
  /** Gets all the master's data into the WAL archive. If writes have stopped, that takes the place of `save`. */
  z.object({ kind: z.literal('archive'), isFinal: z.boolean() }),
  z.object({ kind: z.literal('save'), source: serverSchema, configuration: z.string() }),
  z.object({ kind: z.literal('load'), backup: z.nullable(backup) }),
  /** Removes what `prepare` has left, after a restore that has ended or has never begun. */
  z.object({ kind: z.literal('discard') }),
  /** Discards the local server's data, and begins a copy of the master's. */
  z.object({ kind: z.literal('reinit'), master: serverSchema }),
  z.object({ kind: z.literal('restart'), isMaster: z.boolean() }),
]);
export type Job = z.output<typeof jobSchema>;
export type JobOf<Kind extends Job['kind']> = Extract<Job, { readonly kind: Kind }>;

export const backupSchema = z.object({
  id: backup,
  /** `saved`: the data that a restore has replaced. */
  type: z.enum(['full', 'diff', 'incr', 'saved']),
  startedUnixMs: z.number(),
  finishedUnixMs: z.number(),
  bytes: z.number(),
  /** Why it cannot be restored, as far as a listing shows. */
  problem: z.nullable(z.string()),
  /** On the newest backup: why the archive does not lead from it to the present. */
  gap: z.optional(z.string()),
  /** On the newest backup: why this host cannot tell whether it does. */
  unchecked: z.optional(z.string()),
});
export type Backup = z.output<typeof backupSchema>;

const resultSchema = z.object({
  /** Sentences for the operator; for `configuration`, what was stored; for `list`, why this host could take no backup. */
  text: z.string(),
  /** For `list`, oldest first. */
  backups: z.optional(z.array(backupSchema)),
  /** For `restart`: a setting takes effect only after the master has been restarted with it. */
  awaitsMaster: z.optional(z.boolean()),
});
export type JobResult = z.output<typeof resultSchema>;

export const JOB_RESPONSES = [
  z.object({ kind: z.literal('progress'), percent: z.number().check(z.gte(0)) }),
  z.object({ kind: z.literal('finished'), result: resultSchema }),
  z.object({ kind: z.literal('failed'), reason: z.string() }),
] as const;
const responseSchema = z.discriminatedUnion('kind', JOB_RESPONSES);
export type JobResponse = z.output<typeof responseSchema>;

export interface JobControl {
  readonly signal: AbortSignal;
  readonly onPercent: (percent: number) => void;
}

/** Rejects with the reason for a failure. Resolves with null if the stream ends without a result. */
export async function readJobResult(stream: Readable, { signal, onPercent }: JobControl): Promise<JobResult | null> {
  for await (const line of linesOf(addAbortSignal(signal, stream))) {
    const response = responseSchema.parse(JSON.parse(line));
    if (response.kind === 'failed') throw new Error(response.reason);
    if (response.kind === 'finished') return response.result;
    onPercent(response.percent);
  }
  return null;
}

/** Reports only whole percentages that have changed. */
export function progressReporter(send: (response: JobResponse) => unknown): JobControl['onPercent'] {
  let reported = -1;
  return (exact) => {
    const percent = Math.min(100, Math.floor(exact));
    if (percent >= 0 && percent !== reported) send({ kind: 'progress', percent: (reported = percent) });
  };
}

/** `runJob` for an engine whose only job is `reinit`. */
export async function reinitBy(job: Job, act: (master: ServerId) => Promise<ActionResult>): Promise<JobResult> {
  if (job.kind !== 'reinit') throw new Error(`its engine has no job ${job.kind}`);
  const result = await act(job.master);
  if (!result.isDone) throw new Error(result.reason);
  return { text: '' };
}

/** Makes and uses the files of a backup. Quorate keeps their directories and checksums. Methods reject on failure. */
export interface BackupTool {
  /** Resolves with the SHA-256 of those files for which it was computed on the way. */
  take(directory: string, job: JobOf<'backup' | 'save'>): Promise<ReadonlyMap<string, string>>;
  /** Restores into a scratch server. Resolves with what it found there, or rejects with `Unverifiable`. */
  verify(directory: string): Promise<string>;
  /** Replaces the data of the local server, and leaves it as a fenced master. */
  readonly load?: (directory: string) => Promise<void>;
}

/** This host lacks the means for a scratch server. That says nothing about the backup. */
export class Unverifiable extends Error {}

export interface BackupToolOptions extends JobControl, Resolving {
  /** Null on an arbiter. */
  readonly local: ServerId | null;
  /** In the format of PATH. */
  readonly searchPath: string;
  readonly timers: Timers;
}
