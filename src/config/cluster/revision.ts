// One revision of the cluster configuration, with the history that led to it, and its encoding for the voting core.

import { deflateSync, inflateSync } from 'node:zlib';
import * as z from 'zod/mini';
import { MAX_VALUE_LENGTH, type Value } from '../../../sentinel/index.js';
import { AppError } from '../../platform/errors.js';
import { parseJson } from '../../platform/json.js';
import { LEVELS } from '../../platform/version.js';
import { permitSchema, type Permit } from '../permits.js';
import { accessPolicySchema, changePolicy, DEFAULT_POLICY, type AccessChange, type AccessPolicy } from './access.js';
import { NO_ORIGINS, originsSchema, withCommand, type Origins } from './applied-files.js';
import { differences, undo, type Difference } from './changes.js';
import { sharedPartOf, type ClusterDocument } from '../file/document.js';
import { historyEntrySchema } from './history-schema.js';
import { MAX_OPERATIONS_LENGTH } from './register.js';
import { credentialChanges, stillNeeded, storedCredentialSchema, type StoredCredential } from './stored-credentials.js';

/** The part of a revision from which each host derives what it runs. */
export interface Content {
  readonly document: ClusterDocument;
  readonly credentials: readonly StoredCredential[];
  readonly permits: readonly Permit[];
}

/** Keys that are not shared are dropped. */
export const contentSchema = z.object({
  document: z.pipe(z.unknown(), z.transform(sharedPartOf)),
  credentials: z.array(storedCredentialSchema),
  permits: z.array(permitSchema),
});

export interface Revision extends Content {
  /** 0 until the cluster has stored its first revision; this host's file applies until then. */
  readonly number: number;
  /** Which keys of the document come from which file. */
  readonly origins: Origins;
  /** Not part of the document, so that no edit or rollback changes it. */
  readonly access: AccessPolicy;
  /** The feature level. Not part of the document either. */
  readonly level: number;
  /** The revision that added each group, except for those that the first one has from a file. */
  readonly added: ReadonlyMap<string, number>;
  /** Oldest first. Old entries are dropped. */
  readonly history: readonly HistoryEntry[];
}

export interface HistoryEntry {
  readonly revision: number;
  /** ISO 8601, by the clock of the monitor that received the request. */
  readonly at: string;
  readonly by: string;
  /** Empty if none was given. */
  readonly reason: string;
  readonly changes: readonly Difference[];
}

const MAX_HISTORY = 100;

export function revisionOfFile(data: unknown): Revision {
  const content = { document: sharedPartOf(data), credentials: [], permits: [], origins: NO_ORIGINS };
  return { ...content, number: 0, access: DEFAULT_POLICY, level: LEVELS.oldest, added: new Map(), history: [] };
}

/** Without `origins`, the changes count as those of a command. */
export function nextRevision(
  base: Revision,
  next: Pick<Revision, 'document'> & Partial<Pick<Revision, keyof Content | 'origins'>>,
  author: Pick<HistoryEntry, 'at' | 'by' | 'reason'>,
): Revision {
  const { document, credentials = base.credentials, permits = base.permits } = next;
  const number = base.number + 1;
  const known = new Set(base.document.groups.map(({ name }) => name));
  const added = document.groups.flatMap(({ name }) => {
    const revision = known.has(name) ? base.added.get(name) : number;
    return revision === undefined ? [] : [[name, revision] as const];
  });
  const ofDocument = differences(base.document, document);
  const changes = [...ofDocument, ...credentialChanges(base.credentials, credentials)];
  const history = [...base.history, { revision: number, ...author, changes }].slice(-MAX_HISTORY);
  const origins = next.origins ?? withCommand(base.origins, ofDocument);
  const content = { document, credentials: stillNeeded(credentials, document, history), permits };
  return { ...base, ...content, number, origins, added: new Map(added), history };
}

/** Throws like `changePolicy`. */
export function nextAccessRevision(
  base: Revision,
  change: AccessChange,
  author: Pick<HistoryEntry, 'at' | 'by' | 'reason'>,
): Revision {
  const number = base.number + 1;
  const { access, changes } = changePolicy(base.access, change);
  const history = [...base.history, { revision: number, ...author, changes }].slice(-MAX_HISTORY);
  return { ...base, number, access, history };
}

export function nextLevelRevision(
  base: Revision,
  level: number,
  author: Pick<HistoryEntry, 'at' | 'by' | 'reason'>,
): Revision {
  const number = base.number + 1;
  const changes = [{ path: ['feature_level'], before: base.level, after: level }];
  return {
    ...base,
    number,
    level,
    history: [...base.history, { revision: number, ...author, changes }].slice(-MAX_HISTORY),
  };
}

/**
 * Identifies a group in the state file and between monitors. A group that is removed and added again gets a new key, so
 * a host that missed both changes cannot bring back the old group state.
 */
export function groupKey({ added }: Pick<Revision, 'added'>, name: string): string {
  return added.has(name) ? `${name}@${added.get(name)}` : name;
}

export function groupNameOf(key: string): string {
  return key.replace(/@\d+$/, '');
}

/** The document of each revision that the history reaches, newest first. */
export function earlierDocuments({
  number,
  document,
  history,
}: Pick<Revision, 'number' | 'document' | 'history'>): ReadonlyMap<number, ClusterDocument> {
  const documents = new Map([[number, document]]);
  let earlier = document;
  for (const { revision, changes } of history.toReversed()) {
    if (revision <= 1) break;
    earlier = undo(earlier, changes);
    documents.set(revision - 1, earlier);
  }
  return documents;
}

/** The size of a revision as JSON. The document is sent to each host for validation, so it must fit into a frame. */
export const MAX_REVISION_BYTES = 1_000_000;
/** A longer text is compressed, because votes and writes carry it on the links that also renew the leases. */
const MAX_PLAIN_BYTES = 32_768;

/**
 * Drops as much old history as the size limits require.
 * @throws AppError E_CONFIG if the document alone is too large
 */
export function encodeRevision({ number, level, added, history, ...rest }: Revision): Value {
  const sizeOf = (value: unknown): number => Buffer.byteLength(JSON.stringify(value));
  const content = { ...rest, added: [...added] };
  let bytes = sizeOf({ ...content, history });
  for (let dropped = 0; dropped <= history.length; dropped++) {
    if (bytes <= MAX_REVISION_BYTES) {
      const json = JSON.stringify({ ...content, history: history.slice(dropped) });
      const text = bytes <= MAX_PLAIN_BYTES ? json : deflateSync(json).toString('base64');
      if (text.length < MAX_VALUE_LENGTH - MAX_OPERATIONS_LENGTH - 100) return { revision: number, level, text };
    }
    bytes -= sizeOf(history[dropped] ?? '');
  }
  throw new AppError('E_CONFIG', 'the cluster configuration is too large: its limit is 1 MB, or 250 KB compressed', {
    hint: 'Omit the settings that have their default value, or move some groups to another cluster.',
  });
}

const encodedSchema = z.extend(contentSchema, {
  origins: originsSchema,
  access: accessPolicySchema,
  added: z.array(z.tuple([z.string(), z.int()])),
  history: z.array(historyEntrySchema),
});

/** Null if the text is malformed. */
export function decodeRevision({ revision, level, text }: Value): Revision | null {
  const { data } = encodedSchema.safeParse(parseJson(expanded(text)));
  if (data === undefined) return null;
  return { ...data, number: revision, level, added: new Map(data.added) };
}

/** Empty if it cannot be decompressed. */
function expanded(text: string): string {
  if (text.startsWith('{')) return text;
  try {
    return inflateSync(Buffer.from(text, 'base64'), { maxOutputLength: MAX_REVISION_BYTES }).toString();
  } catch {
    return '';
  }
}
