// A request to release groups, and how far each of their servers has got.

import * as z from 'zod/mini';
import { boolean, documentSchema, string, stringOrNull, type Infer } from './schema.js';

export const releaseDocumentSchema = documentSchema(() => ({
  /** Whether every server of these groups is released. False for a dry run that would release any. */
  done: boolean,
  /** The selected groups, including those that were released in the last seven days. */
  groups: z.array(releasedGroupSchema),
  /** The risks that `force` has accepted. */
  warnings: z.array(string),
}));
export type ReleaseDocument = Infer<typeof releaseDocumentSchema>;

const releasedGroupSchema = documentSchema(() => ({
  /** The name of the group. */
  group: string,
  /** What this request does to it, as sentences. Empty if an earlier request has removed it. */
  effects: z.array(string),
  /** The servers that Quorate had prepared. Empty in a dry run, unless the group has been removed. */
  servers: z.array(releasedServerSchema),
}));

const releasedServerSchema = documentSchema(() => ({
  /** The server. */
  server: string,
  /** If false, its monitor keeps trying for seven days. */
  is_released: boolean,
  /** Why it is not released, or what remains for the operator; null if there is nothing to say. */
  problem: stringOrNull,
}));
export type ReleasedServer = Infer<typeof releasedServerSchema>;

export interface ReleaseRequest {
  /** Null for all groups. */
  readonly group: string | null;
  readonly by: string;
  readonly reason: string;
  readonly isForced: boolean;
  readonly isDryRun: boolean;
}
