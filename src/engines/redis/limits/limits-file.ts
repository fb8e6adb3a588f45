// Persists the write limits of all servers, so that a restarted monitor can restore those of the operator. The groups
// share the file, so that many failovers at once share its flushes.

import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { serverId, type ServerId } from '../../../../sentinel/index.js';
import type { WriteLimits } from './write-limits.js';
import { errorCode } from '../../../platform/errors.js';
import type { Log } from '../../../platform/log.js';
import { DurableFile } from '../../../platform/files/durable-file.js';
import type { FileSystem } from '../../../platform/files/file-system.js';
import { CoalescingWriter } from '../../../platform/files/coalescing-writer.js';
import * as z from 'zod/mini';

export interface LimitsFileOptions {
  readonly directory: string;
  readonly log: Log;
  readonly fs: FileSystem;
}

export interface LimitsFile {
  /** The operator's original limits, which a fence or the group's policy has overwritten. */
  readonly own: SavedLimits;
  /** The limits that Quorate last applied, which must not be mistaken for the operator's. */
  readonly given: SavedLimits;
  /** Waits for the writes in progress. */
  settled(): Promise<void>;
}

export interface SavedLimits {
  of(server: ServerId): WriteLimits | null;
  /** Resolves when the limits are on disk. Rejects with E_STATE_WRITE; `of` returns the new limits even then. */
  save(server: ServerId, limits: WriteLimits): Promise<void>;
}

/**
 * Reads `limits.json`, which is created on the first fence or unfence. An unreadable file is logged and replaced
 * on the next save; until then the configured limits apply.
 */
export async function createLimitsFile(options: LimitsFileOptions): Promise<LimitsFile> {
  const { directory, log, fs } = options;
  const file = join(directory, 'limits.json');
  const known = await readLimits(fs, file, log);
  let written = copyOf(known);
  let writing = written;
  const durable = new DurableFile({ fs, file });
  const writer = new CoalescingWriter(async (latest: AllLimits) => {
    await durable.prepare();
    const all = copyOf(latest);
    writing = all;
    await durable.replace(formatLimits(all));
    written = all;
  });
  const saved = (kind: keyof AllLimits): SavedLimits => ({
    of: (server) => known[kind].get(server) ?? null,
    save: async (server, limits) => {
      known[kind].set(server, limits);
      if ([written, writing].some((all) => !isDeepStrictEqual(all[kind].get(server), limits)))
        await writer.write(known);
    },
  });
  return { own: saved('own'), given: saved('given'), settled: () => writer.settled() };
}

function copyOf({ own, given }: AllLimits): AllLimits {
  return { own: new Map(own), given: new Map(given) };
}

const READ_LIMIT_BYTES = 64 * 1024 * 1024;

async function readLimits(fs: FileSystem, file: string, log: Log): Promise<AllLimits> {
  try {
    return parseLimits(await fs.readText(file, READ_LIMIT_BYTES));
  } catch (error) {
    if (errorCode(error) !== 'ENOENT') log.warn({ file, err: error }, 'cannot read the saved write limits');
    return { own: new Map(), given: new Map() };
  }
}

export interface AllLimits {
  readonly own: Map<ServerId, WriteLimits>;
  readonly given: Map<ServerId, WriteLimits>;
}

export function formatLimits({ own, given }: AllLimits): string {
  const content = { format: FORMAT, version: 1, servers: toRows(own), given: toRows(given) };
  return `${JSON.stringify(content, null, 1)}\n`;
}

/** Throws a descriptive error if the text is invalid. */
export function parseLimits(text: string): AllLimits {
  const content: unknown = JSON.parse(text);
  const parsed = schema.safeParse(content);
  if (!parsed.success) throw new Error(z.prettifyError(parsed.error).replaceAll('\n', ' '));
  return { own: fromRows(parsed.data.servers), given: fromRows(parsed.data.given) };
}

const FORMAT = 'quorate-limits';
/** Redis accepts no larger number. */
const LIMIT = z.int().check(z.nonnegative(), z.maximum(2_147_483_647));

const row = z.strictObject({
  server: z.string().check(z.regex(/^\S+:\d{1,5}$/)),
  min_replicas_to_write: LIMIT,
  min_replicas_max_lag: LIMIT,
});

const schema = z.strictObject({
  format: z.literal(FORMAT),
  version: z.literal(1),
  servers: z.array(row),
  given: z.array(row),
});

function toRows(limits: ReadonlyMap<ServerId, WriteLimits>) {
  return [...limits].map(([server, each]) => ({ server, ...each }));
}

function fromRows(rows: readonly z.infer<typeof row>[]): Map<ServerId, WriteLimits> {
  return new Map(rows.map(({ server, ...limits }) => [serverId(server), limits]));
}
