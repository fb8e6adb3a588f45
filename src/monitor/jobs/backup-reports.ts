// What each host knows about a group's backups. The hosts tell each other, and each keeps its own report on disk.

import * as z from 'zod/mini';
import type { MonitorId } from '../../../sentinel/index.js';
import { backupSchema } from '../../engines/contract/jobs.js';
import type { TopicMessage } from '../../net/peers/message-codec.js';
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
  isBusy: z.boolean(),
});
export type BackupReport = z.output<typeof reportSchema>;

export const EMPTY_REPORT: BackupReport = {
  backups: [],
  listedUnixMs: 0,
  verifications: {},
  attempt: null,
  isBusy: false,
};

const TOPIC = 'backups';
/** More than `backup.keep` allows, and little enough for one message. */
const MAX_SENT = 600;

export interface BackupReportsOptions {
  readonly self: MonitorId;
  readonly file: string;
  readonly fs: FileSystem;
  readonly send: (to: MonitorId | 'all', message: TopicMessage) => void;
  readonly log: Log;
}

export class BackupReports {
  readonly #options: BackupReportsOptions;
  readonly #file: JsonFile<[string, BackupReport][]>;
  readonly #own: Map<string, BackupReport>;
  readonly #ofPeers = new Map<MonitorId, Map<string, BackupReport>>();

  constructor(options: BackupReportsOptions) {
    this.#options = options;
    const onError = (err: unknown): void => options.log.warn({ err }, 'cannot save the list of backups');
    this.#file = new JsonFile({ ...options, schema: z.array(z.tuple([z.string(), reportSchema])), onError });
    this.#own = new Map(this.#file.read()?.map(([group, report]) => [group, { ...report, isBusy: false }]));
  }

  /** Undefined if the host has had nothing to do with the group's backups. */
  of(group: string, host = this.#options.self): BackupReport | undefined {
    return (host === this.#options.self ? this.#own : this.#ofPeers.get(host))?.get(group);
  }

  update(group: string, changes: Partial<BackupReport>): void {
    const report = { ...(this.of(group) ?? EMPTY_REPORT), ...changes };
    this.#own.set(group, report);
    this.#file.save([...this.#own]);
    this.#send('all', group, report);
  }

  greet(peer: MonitorId): void {
    // It may have lost its disk.
    this.#ofPeers.delete(peer);
    for (const [group, report] of this.#own) this.#send(peer, group, report);
  }

  /** Ignores messages of other topics. */
  receive(from: MonitorId, { group, topic, body }: TopicMessage): void {
    const report = topic === TOPIC ? reportSchema.safeParse(body).data : undefined;
    if (report !== undefined)
      this.#ofPeers.set(from, (this.#ofPeers.get(from) ?? new Map<string, BackupReport>()).set(group, report));
  }

  close(): Promise<void> {
    return this.#file.close();
  }

  #send(to: MonitorId | 'all', group: string, report: BackupReport): void {
    const verifications = Object.fromEntries(Object.entries(report.verifications).slice(-MAX_SENT));
    this.#options.send(to, {
      group,
      topic: TOPIC,
      body: { ...report, backups: report.backups.slice(-MAX_SENT), verifications },
    });
  }
}
