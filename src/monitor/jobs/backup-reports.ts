// What each host knows about a group's backups. The hosts tell each other, and each keeps its own report on disk.

import * as z from 'zod/mini';
import type { MonitorId } from '../../../sentinel/index.js';
import { backupSchema } from '../../engines/contract/jobs.js';
import type { PeerChannel, Reports } from '../../net/peers/channel.js';
import type { FileSystem } from '../../platform/files/file-system.js';
import { JsonFile } from '../../platform/files/json-file.js';
import type { Log } from '../../platform/log.js';

const attemptSchema = z.object({ atUnixMs: z.number(), problem: z.nullable(z.string()) });
export type Attempt = z.output<typeof attemptSchema>;

const reportSchema = z.object({
  /** Oldest first. */
  backups: z.array(backupSchema),
  listedUnixMs: z.number(),
  /** Those that this host has made, by the ID of the backup. */
  verifications: z.record(z.string(), attemptSchema),
  /** Its last attempt to take a backup. */
  attempt: z.nullable(attemptSchema),
  /** Its last listing of a repository. There is no problem if the archive has led to the present. */
  archive: z.nullable(attemptSchema),
  /** Why that listing has failed, or why a backup would. It counts if the listing before has found one too. */
  obstacle: z.nullable(z.object({ text: z.string(), isRepeated: z.boolean() })),
  isBusy: z.boolean(),
});
export type BackupReport = z.output<typeof reportSchema>;

export const EMPTY_REPORT: BackupReport = {
  backups: [],
  listedUnixMs: 0,
  verifications: {},
  attempt: null,
  archive: null,
  obstacle: null,
  isBusy: false,
};

/** More than `backup.keep` allows, and little enough for one message. */
const MAX_SENT = 600;

export interface BackupReportsOptions {
  readonly self: MonitorId;
  readonly file: string;
  readonly fs: FileSystem;
  readonly channel: Pick<PeerChannel, 'reports'>;
  readonly log: Log;
}

export class BackupReports {
  readonly #options: BackupReportsOptions;
  readonly #file: JsonFile<[string, BackupReport][]>;
  readonly #own: Map<string, BackupReport>;
  readonly #shared: Reports<BackupReport>;

  constructor(options: BackupReportsOptions) {
    this.#options = options;
    const onError = (err: unknown): void => options.log.warn({ err }, 'cannot save the list of backups');
    this.#file = new JsonFile({ ...options, schema: z.array(z.tuple([z.string(), reportSchema])), onError });
    this.#own = new Map(this.#file.read()?.map(([group, report]) => [group, { ...report, isBusy: false }]));
    this.#shared = options.channel.reports('backups', reportSchema, { forgetsOnLink: true });
    for (const [group, report] of this.#own) this.#publish(group, report);
  }

  /** Undefined if the host has had nothing to do with the group's backups. */
  of(group: string, host = this.#options.self): BackupReport | undefined {
    return host === this.#options.self ? this.#own.get(group) : this.#shared.of(host, group);
  }

  update(group: string, changes: Partial<BackupReport>): void {
    const report = { ...(this.of(group) ?? EMPTY_REPORT), ...changes };
    this.#own.set(group, report);
    this.#file.save([...this.#own]);
    this.#publish(group, report);
  }

  close(): Promise<void> {
    return this.#file.close();
  }

  #publish(group: string, report: BackupReport): void {
    const verifications = Object.fromEntries(Object.entries(report.verifications).slice(-MAX_SENT));
    this.#shared.publish({ ...report, backups: report.backups.slice(-MAX_SENT), verifications }, group);
  }
}
