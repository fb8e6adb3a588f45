import * as z from 'zod/mini';
import type { LostTable } from '../../engines/contract/diverged-writes.js';
import { parseJson } from '../../platform/json.js';

/** Everything that is known of a kept history; the file `manifest.json` beside it. */
export interface Manifest {
  readonly format: 1;
  /** The name of its directory. */
  readonly id: string;
  readonly group: string;
  /** The server that had this lineage: `host:port`. */
  readonly server: string;
  /** The monitor that saved the lineage and stores it. */
  readonly kept_by: string;
  readonly taken_at: string;
  readonly expires_at: string;
  /** The position of the server; null when the server could not report it. */
  readonly position: ManifestPosition | null;
  /** The master that replaced the server, and the position of that master. */
  readonly master: { readonly server: string; readonly position: ManifestPosition | null };
  /** Where the server left the master's lineage; null when no common lineage is known. */
  readonly fork: { readonly lineage: string; readonly offset: number } | null;
  /** The data after the fork; each value is null when unknown. */
  readonly lost: { readonly bytes: number | null; readonly writes: number | null; readonly seconds: number | null };
  readonly files: readonly ManifestFile[];
  /** What else could not be kept. */
  readonly remarks: readonly string[];
  /** The lost rows by table; absent where the engine has no tables. */
  readonly tables?: readonly LostTable[] | undefined;
}

/** One file of the copy. */
export interface ManifestFile {
  readonly name: string;
  readonly bytes: number;
  readonly sha256: string;
}

/** A position of the core, with the field names of this file. */
export interface ManifestPosition {
  readonly lineage: string;
  readonly offset: number;
  readonly parent: { readonly lineage: string; readonly fork_offset: number } | null;
}

const count = z.number().check(z.gte(0));
const position = z.object({
  lineage: z.string(),
  offset: count,
  parent: z.nullable(z.object({ lineage: z.string(), fork_offset: count })),
});
const table = z.object({
  database: z.string(),
  table: z.string(),
  rows: count,
  deleted: count,
  csv: z.string(),
  sql: z.string(),
});

const shape: z.ZodMiniType<Manifest> = z.object({
  format: z.literal(1),
  id: z.string(),
  group: z.string(),
  server: z.string(),
  kept_by: z.string(),
  taken_at: z.string(),
  expires_at: z.string(),
  position: z.nullable(position),
  master: z.object({ server: z.string(), position: z.nullable(position) }),
  fork: z.nullable(z.object({ lineage: z.string(), offset: count })),
  lost: z.object({ bytes: z.nullable(count), writes: z.nullable(count), seconds: z.nullable(count) }),
  files: z.array(z.object({ name: z.string(), bytes: count, sha256: z.string() })),
  remarks: z.array(z.string()),
  tables: z.optional(z.array(table)),
});

/** For people, too: one field a line. */
export function formatManifest(manifest: Manifest): string {
  return `${JSON.stringify(manifest, null, 2)}\n`;
}

/** Null when the text is no manifest of this format. */
export function parseManifest(text: string): Manifest | null {
  const known = shape.safeParse(parseJson(text));
  return known.success && !Number.isNaN(Date.parse(known.data.expires_at)) ? known.data : null;
}

/** Bytes of all its files. */
export function sizeOf({ files }: Manifest): number {
  return files.reduce((sum, { bytes }) => sum + bytes, 0);
}
