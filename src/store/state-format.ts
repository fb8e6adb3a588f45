// The state file format: human-readable JSON with a checksum. The feature level in force determines its schema, and
// that of its journal.

import { createHash } from 'node:crypto';
import * as z from 'zod/mini';
import { CLUSTER, levelsIn, supportsLevel, type DurableRecord } from '../../sentinel/index.js';
import { parseJson } from '../platform/json.js';
import { LEVELS } from '../platform/version.js';
import { stateSchema } from './state-schema.js';
import { foreignError, levelError, unreadableError } from './state-errors.js';

/** Persistent state, by group name. */
export type DurableRecords = ReadonlyMap<string, DurableRecord>;

export interface StoredState {
  readonly runId: string;
  /** Increases with every write, across this file and its journal. */
  readonly sequence: number;
  readonly records: DurableRecords;
}

const FORMAT = 'quorate-state';

/** The level at which the records are written. It is the oldest until the cluster has a configuration. */
export function levelOf(records: DurableRecords): number {
  return records.get(CLUSTER)?.groupState?.value?.level ?? LEVELS.oldest;
}

/** The highest level that a build must support to use the records: a proposed one counts, too. */
export function requiredLevelOf(records: DurableRecords): number {
  return Math.max(levelOf(records), ...levelsIn(records.get(CLUSTER)?.groupState ?? null));
}

export function formatState({ runId, sequence, records }: StoredState): string {
  const groups = Object.fromEntries(records);
  const content = { format: FORMAT, level: levelOf(records), run_id: runId, sequence, groups };
  return `${JSON.stringify({ ...content, checksum: checksumOf(content) }, null, 1)}\n`;
}

/**
 * @throws AppError E_STATE_UNREADABLE for a damaged file, E_STATE_FOREIGN for a file of another program, E_STATE_LEVEL
 * for an unsupported feature level.
 */
export function parseState(text: string, file: string): StoredState {
  const { checksum, ...content } = parseEnvelope(text, file);
  if (checksum !== checksumOf(content))
    throw unreadableError(file, 'its checksum does not match, so it was truncated or modified');
  const parsed = stateSchema.safeParse(content);
  if (!parsed.success) throw unreadableError(file, z.prettifyError(parsed.error).replaceAll('\n', ' '));
  const { run_id: runId, sequence, groups } = parsed.data;
  return { runId, sequence, records: new Map(groups) };
}

function parseEnvelope(text: string, file: string): Readonly<Record<string, unknown>> {
  const json = parseJson(text);
  if (json === undefined)
    throw unreadableError(
      file,
      text.trim() === '' ? 'it is empty' : 'it is not valid JSON, so it was truncated or modified',
    );
  const envelope = envelopeSchema.safeParse(json);
  if (!envelope.success || envelope.data.format !== FORMAT) {
    throw foreignError(file, `it does not contain "format": "${FORMAT}" and a "level"`);
  }
  if (supportsLevel(LEVELS, envelope.data.level)) return envelope.data;
  throw levelError(file, envelope.data.level);
}

const envelopeSchema = z.looseObject({ format: z.string(), level: z.int() });

function checksumOf(content: unknown): string {
  return createHash('sha256')
    .update(JSON.stringify(inKeyOrder(content)))
    .digest('hex');
}

/** Sorts the keys, to make the serialization canonical. */
function inKeyOrder(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(inKeyOrder);
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return entries.map(([key, inner]) => [key, inKeyOrder(inner)]);
}
