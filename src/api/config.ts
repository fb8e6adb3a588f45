// The cluster configuration as a resource, and the result of changing it.

import * as z from 'zod/mini';
import type { MonitorId } from '../../sentinel/index.js';
import type { AccessChange } from '../config/cluster/access.js';
import { differenceSchema, historyEntrySchema } from '../config/cluster/history-schema.js';
import type { Permit } from '../config/permits.js';
import type { Consent } from './consent.js';
import { boolean, documentSchema, number, numberOrNull, string, stringOrNull, type Infer } from './schema.js';

export const HOST_FINDING_KINDS = [
  'group-unusable',
  'receiver-unusable',
  'not-allowed',
  'limit-too-low',
  'name-unresolved',
  'file-invalid',
  'file-differs',
  'file-outdated',
  'reload-pending',
  'restart-pending',
  'rotation-unfinished',
  'release-unfinished',
  'certificate-expiring',
  'port-in-use',
  'kubernetes',
] as const;

export const configDocumentSchema = documentSchema(() => ({
  /** The responding monitor. */
  monitor: string,
  /** The revision in force there. It is 0 until the cluster has formed; the monitor's own file applies until then. */
  revision: number,
  /** Whether a majority of the hosts can vote. If not, the revision may be out of date, and cannot be changed. */
  has_quorum: boolean,
  /** The key for which `ts` encrypts a credential. It changes when the monitor restarts. */
  public_key: string,
  /** The shared settings, in the syntax of `quorate.yaml`. */
  configuration: z.object({
    /** The monitors of all hosts. */
    hosts: z.array(string),
    /** The shared keys of each group. */
    groups: z.array(z.looseObject({ name: string })),
    /** The shared keys of each notification receiver; absent if there are none. */
    notifications: z.optional(z.array(z.looseObject({ name: string }))),
  }),
  /** How far each host has applied it. */
  hosts: z.array(configHostSchema),
  /** The latest revisions, oldest first; at most 100. */
  history: z.array(historyEntrySchema),
}));
export type ConfigDocument = Infer<typeof configDocumentSchema>;

const configHostSchema = documentSchema(() => ({
  /** Its monitor. */
  monitor: string,
  /** The name of that monitor; null if it has not connected yet. */
  name: stringOrNull,
  /** Whether it is connected now. */
  is_live: boolean,
  /** The revision that it last reported; null if none. */
  revision: numberOrNull,
  /** Where its file, or what it runs, differs from the cluster configuration. */
  findings: z.array(hostFindingSchema),
}));

const hostFindingSchema = documentSchema(() => ({
  /** The difference, and the command that resolves it on that host. */
  text: string,
  /** See [the guide](../guides/configuration.md#the-file-on-each-host). */
  kind: z.enum(HOST_FINDING_KINDS),
}));
export type HostFinding = Infer<typeof hostFindingSchema>;

export const configChangeDocumentSchema = documentSchema(() => ({
  /** False for a dry run. */
  done: boolean,
  /** The revision that is in force afterwards. */
  revision: number,
  /** Empty if the configuration was as requested already. */
  changes: z.array(differenceSchema),
  /** The consequences that `force` and `yes` have accepted. A dry run also lists those that would need `yes`. */
  warnings: z.array(string),
  /** Only for a file: the changes that it asks for, but that would undo a command or remove a group. */
  kept: z.optional(z.array(differenceSchema)),
  /** A human-readable result. */
  text: string,
}));
export type ConfigChangeDocument = Infer<typeof configChangeDocumentSchema>;

/** A request to replace the cluster configuration. */
export interface ConfigRequest extends Consent {
  /** The revision from which `configuration` was derived. */
  readonly baseRevision: number;
  /** Not validated yet. */
  readonly configuration: unknown;
  /** Present if `configuration` is the text of a file, which is merged into the configuration in force. */
  readonly file?: { readonly name: string; readonly isPruning: boolean } | undefined;
  /** A `GivenCredential` as JSON, sealed for this monitor. */
  readonly credential?: string | undefined;
  readonly permit?: Permit | undefined;
  /** The entries that it adds have existed before, and get their credentials back. */
  readonly isRollback?: boolean;
  readonly by: string;
  readonly reason: string;
}

/** A request for a revision that leaves the document as it is. */
export type RevisionRequest = Pick<ConfigRequest, 'by' | 'reason' | 'isDryRun'>;

export interface AccessRequest extends RevisionRequest {
  readonly change: AccessChange;
}

export type HostChange = { readonly kind: 'add' | 'remove'; readonly monitor: MonitorId } | { readonly kind: 'reset' };
