// The file `manifest.json`, which describes one saved set of diverged writes.

import * as z from 'zod/mini';
import { parseJson } from '../../platform/json.js';

const count = z.number().check(z.gte(0));
const position = z.object({
  /** An unbroken sequence of writes: a replication ID in Redis, a timeline in PostgreSQL. */
  lineage: z.string(),
  /** The offset within the lineage. */
  offset: count,
  /** The lineage from which this one forked, if known. */
  parent: z.nullable(
    z.object({
      /** The parent lineage. */
      lineage: z.string(),
      /** The offset at which it forked. */
      fork_offset: count,
    }),
  ),
});
const table = z.object({
  /** The database of the table. */
  database: z.string(),
  /** The name of the table. */
  table: z.string(),
  /** The number of rows that were inserted or updated. */
  rows: count,
  /** The number of rows that were deleted. */
  deleted: count,
  /** The name of the CSV file. */
  csv: z.string(),
  /** The name of the SQL file. */
  sql: z.string(),
});

export const manifestSchema = z.object({
  /** The version of the manifest format. */
  format: z.literal(1),
  /** The name of its directory. */
  id: z.string(),
  /** The name of the group. */
  group: z.string(),
  /** The server that had these writes: `host:port`. */
  server: z.string(),
  /** The monitor that saved the writes and stores them. */
  saved_by: z.string(),
  /** When the writes were saved. */
  taken_at: z.string(),
  /** When they will be deleted. */
  expires_at: z.string(),
  /** The position of the server; null when the server could not report it. */
  position: z.nullable(position),
  /** The master that replaced the server. */
  master: z.object({
    /** Its `host:port`. */
    server: z.string(),
    /** Its position, if known. */
    position: z.nullable(position),
  }),
  /** Where the server left the master's lineage; null when no common lineage is known. */
  fork: z.nullable(
    z.object({
      /** An unbroken sequence of writes: a replication ID in Redis, a timeline in PostgreSQL. */
      lineage: z.string(),
      /** The offset within the lineage. */
      offset: count,
    }),
  ),
  /** The data after the fork; each value is null when unknown. */
  lost: z.object({
    /** The size of the diverged writes. */
    bytes: z.nullable(count),
    /** Their number. */
    writes: z.nullable(count),
    /** The time that they span. */
    seconds: z.nullable(count),
  }),
  /** The saved files. */
  files: z.readonly(
    z.array(
      z.object({
        /** The name of the file. */
        name: z.string(),
        /** Its size. */
        bytes: count,
        /** Its SHA-256 checksum. */
        sha256: z.string(),
      }),
    ),
  ),
  /** Describes anything that could not be saved. */
  remarks: z.readonly(z.array(z.string())),
  /** The lost rows by table; PostgreSQL only. */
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
