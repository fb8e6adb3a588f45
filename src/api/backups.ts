// The backups that a host can reach, and their summary over all hosts.

import * as z from 'zod/mini';
import { documentSchema, number, string, numberOrNull, orNull, stringOrNull, type Infer } from './schema.js';

export const backupsDocumentSchema = documentSchema(() => ({
  /** The name of the group. */
  group: string,
  /** `files`: on the host that took them. `repository`: in pgBackRest. `command`: files from `backup.command`. Null if the group has no method. */
  method: orNull(z.enum(['files', 'repository', 'command'])),
  /** The host that would take a backup now; null if no server is healthy. */
  next_host: stringOrNull,
  /** The backups that the responding monitor can reach, oldest first. */
  backups: z.array(backupDocumentSchema),
}));
export type BackupsDocument = Infer<typeof backupsDocumentSchema>;

const backupDocumentSchema = documentSchema(() => ({
  /** For `ts restore`. */
  id: string,
  /** `full`, `diff`, `incr`, or `saved` for the data that a restore has replaced. */
  type: string,
  /** When it began. */
  started_at: string,
  /** When it was complete. */
  finished_at: string,
  /** The size of its files; with pgBackRest, that of the database. */
  bytes: number,
  /** Why it cannot be restored, as far as a listing shows. */
  problem: stringOrNull,
  /** On the newest backup: why the WAL archive does not lead from it to the present. */
  archive_gap: stringOrNull,
  /** On the newest backup: why the responding host cannot tell whether it does. */
  archive_unchecked: stringOrNull,
  /** When a scratch server last tried to restore it; null if never. */
  verified_at: stringOrNull,
  /** Why that failed. */
  verification_problem: stringOrNull,
}));
export type BackupDocument = Infer<typeof backupDocumentSchema>;

export const backupSummarySchema = documentSchema(() => ({
  /** When the newest backup without a known problem began; null if there is none. */
  last_good_at: stringOrNull,
  /** The same for the newest that a scratch server has restored. Null unless the WAL archive, if any, is known to lead to the present. */
  last_verified_at: stringOrNull,
  /** `backup.interval`; null without a schedule. */
  interval_seconds: numberOrNull,
  /** A failed or overdue backup, a failed verification, or a WAL archive that has a gap or cannot be checked, as a sentence. */
  problem: stringOrNull,
}));
export type BackupSummary = Infer<typeof backupSummarySchema>;
