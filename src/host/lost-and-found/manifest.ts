// The file `manifest.json`, which describes one saved set of diverged writes.

import * as z from 'zod/mini';
import { parseJson } from '../../platform/json.js';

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

export const manifestSchema = z.object({
  format: z.literal(1),
  /** The name of its directory. */
  id: z.string(),
  group: z.string(),
  /** The server that had these writes: `host:port`. */
  server: z.string(),
  /** The monitor that saved the writes and stores them. */
  saved_by: z.string(),
  taken_at: z.string(),
  expires_at: z.string(),
  /** The position of the server; null when the server could not report it. */
  position: z.nullable(position),
  /** The master that replaced the server, and the position of that master. */
  master: z.object({ server: z.string(), position: z.nullable(position) }),
  /** Where the server left the master's lineage; null when no common lineage is known. */
  fork: z.nullable(z.object({ lineage: z.string(), offset: count })),
  /** The data after the fork; each value is null when unknown. */
  lost: z.object({ bytes: z.nullable(count), writes: z.nullable(count), seconds: z.nullable(count) }),
  files: z.readonly(z.array(z.object({ name: z.string(), bytes: count, sha256: z.string() }))),
  /** Describes anything that could not be saved. */
  remarks: z.readonly(z.array(z.string())),
  /** The lost rows by table; absent where the engine has no tables. */
  tables: z.optional(z.readonly(z.array(table))),
});
export type Manifest = Readonly<z.output<typeof manifestSchema>>;
export type ManifestFile = Manifest['files'][number];
export type ManifestPosition = z.output<typeof position>;

/** Indented, because operators read the file. */
export function formatManifest(manifest: Manifest): string {
  return `${JSON.stringify(manifest, null, 2)}\n`;
}

/** Null if the text is not a valid manifest. */
export function parseManifest(text: string): Manifest | null {
  const known = manifestSchema.safeParse(parseJson(text));
  return known.success && !Number.isNaN(Date.parse(known.data.expires_at)) ? known.data : null;
}

/** Total size of the files, in bytes. */
export function sizeOf({ files }: Manifest): number {
  return files.reduce((sum, { bytes }) => sum + bytes, 0);
}
