// The state file format: versioned, human-readable JSON with a checksum.

import { createHash } from 'node:crypto';
import * as z from 'zod/mini';
import type { DurableRecord } from '../../sentinel/index.js';
import { parseJson } from '../platform/json.js';
import { stateSchema } from './state-schema.js';
import { foreignError, unreadableError, versionError } from './state-errors.js';

/** Persistent state, by group name. */
export type DurableRecords = ReadonlyMap<string, DurableRecord>;

export interface StoredState {
  readonly runId: string;
  /** Increases with every write, across this file and its journal. */
  readonly sequence: number;
  readonly records: DurableRecords;
}

const FORMAT = 'quorate-state';
const VERSION = 8;

export function formatState({ runId, sequence, records }: StoredState): string {
  const groups = Object.fromEntries(records);
  const content = { format: FORMAT, version: VERSION, run_id: runId, sequence, groups };
  return `${JSON.stringify({ ...content, checksum: checksumOf(content) }, null, 1)}\n`;
}

/**
 * @throws AppError E_STATE_UNREADABLE for a damaged file, E_STATE_FOREIGN for a file of another program or of another
 * version.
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
    throw foreignError(file, `it does not contain "format": "${FORMAT}"`);
  }
  const { version } = envelope.data;
  if (version === VERSION) return envelope.data;
  throw versionError(file, version, VERSION);
}

const envelopeSchema = z.looseObject({ format: z.string(), version: z.int() });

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
