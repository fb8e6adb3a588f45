// Reads the rows that given transactions wrote to a table, and formats them as CSV and SQL.

import * as z from 'zod/mini';
import { identifier, type Session } from '../../sql/session.js';
import type { ChangedRelation } from './read-wal.js';

const tableSchema = z.nullable(
  z.object({
    name: z.string(),
    is_catalog: z.boolean(),
    is_table: z.boolean(),
    is_locked: z.boolean(),
    columns: z.array(z.string()),
    max_rows: z.number(),
    serials: z.array(z.object({ column: z.string(), sequence: z.string() })),
  }),
);

/** `name` is quoted for SQL. `columns` excludes generated columns. */
export type Table = NonNullable<z.output<typeof tableSchema>>;

/** One row; null is NULL. */
export type Values = readonly (string | null)[];

/**
 * Null if the relation's file no longer exists. `is_table` is false for TOAST tables, which are read with their rows.
 */
export function describeTable(session: Session, { tablespace, filenode }: ChangedRelation): Promise<Table | null> {
  return session.json(
    `select json_build_object('name', c.oid::regclass::text, 'is_catalog', relnamespace = 'pg_catalog'::regnamespace,
       'is_table', relkind = 'r',
       'is_locked', exists (select from pg_locks where mode = 'AccessExclusiveLock'
                            and (relation in (c.oid, reltoastrelid)
                                 or relation in (select indexrelid from pg_index where indrelid in (c.oid, reltoastrelid)))
                            and database = (select oid from pg_database where datname = current_database())),
       'max_rows', current_setting('block_size')::int / 28,
       'columns', array(select attname from pg_attribute where attrelid = c.oid and attnum > 0 and not attisdropped
                        and attgenerated = '' order by attnum),
       'serials', array(select json_build_object('column', attname, 'sequence', seqrelid::regclass::text)
                        from pg_attribute, pg_sequence where attrelid = c.oid and seqincrement > 0
                        and atttypid in ('int2'::regtype, 'int4'::regtype, 'int8'::regtype)
                        and seqrelid = case when attnum > 0 and not attisdropped then
                          pg_get_serial_sequence(coalesce(pg_partition_root(c.oid), c.oid)::regclass::text, attname)::regclass end))
     from pg_class c where c.oid = pg_filenode_relation(${tablespace}, ${filenode})`,
    tableSchema,
  );
}

const BLOCKS_PER_BATCH = 32;

/** Yields the transactions' live rows in batches. Reads only the changed pages. */
export async function* rowsOf(
  session: Session,
  table: Table,
  { blocks }: ChangedRelation,
  xids: ReadonlySet<number>,
): AsyncGenerator<readonly Values[]> {
  const columns = table.columns.map((column, index) => `, ${identifier(column)} as c${index}`).join('');
  const all = [...blocks].toSorted((a, b) => a - b);
  for (let first = 0; first < all.length; first += BLOCKS_PER_BATCH) {
    const tids = `select format('(%s,%s)', block, line)::tid
      from unnest('{${all.slice(first, first + BLOCKS_PER_BATCH).join(',')}}'::bigint[]) block, generate_series(1, ${table.max_rows}) line`;
    const rows = await session.query(`select xmin${columns} from only ${table.name} where ctid = any (array(${tids}))`);
    yield rows
      .filter((row) => xids.has(Number(row['xmin'])))
      .map((row) => table.columns.map((_, index) => row[`c${index}`] ?? null));
  }
}

/** Follows `COPY ... CSV`: NULL is an empty field, and an empty string is quoted. */
export function csvLine(values: Values): string {
  const field = (value: string): string =>
    /^$|^\\\.$|[",\r\n]/.test(value) ? `"${value.replaceAll('"', '""')}"` : value;
  return `${values.map((value) => (value === null ? '' : field(value))).join(',')}\n`;
}

/**
 * The header of an SQL file. A database's owner chooses its name and a superuser runs the file, so psql must not
 * interpret the name as a connection string or as another command.
 */
export function connectLines(database: string): string {
  const conninfo = `dbname='${database.replace(/['\\]/g, '\\$&')}'`;
  const argument = identifier(conninfo).replace(/['\\]/g, '$&$&').replaceAll('\n', '\\n').replaceAll('\r', '\\r');
  return `\\connect -reuse-previous=on '${argument}'\nSET client_encoding = 'UTF8';\nSET standard_conforming_strings = on;\n`;
}

/** Skips the row on a key conflict, because the existing row may be newer. */
export function insertLine({ name, columns }: Pick<Table, 'name' | 'columns'>, values: Values): string {
  const constants = values.map((value) => (value === null ? 'NULL' : `'${value.replaceAll("'", "''")}'`));
  return `INSERT INTO ${name} (${columns.map(identifier).join(', ')}) OVERRIDING SYSTEM VALUE VALUES (${constants.join(', ')}) ON CONFLICT DO NOTHING;\n`;
}

/** Advances the table's sequences past its highest keys, so that later inserts succeed. Never moves them back. */
export function sequenceLines({ name, serials }: Table): string {
  const lines = serials.map(({ column, sequence }) => {
    const [key, named] = [`max(${identifier(column)})`, `'${sequence.replaceAll("'", "''")}'`];
    return `SELECT setval(${named}, ${key}) FROM ${name} HAVING ${key} > coalesce(pg_sequence_last_value(${named}), 0);\n`;
  });
  return lines.join('');
}
