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

/** A table, with its name as SQL wants it. `columns` lacks those that are computed. */
export type Table = NonNullable<z.output<typeof tableSchema>>;

/** One row; null is NULL. */
export type Values = readonly (string | null)[];

/** Null if the file is gone. The storage of large values is no table: they come with their rows. */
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

const BLOCKS_AT_ONCE = 32;

/** The rows that these transactions have left in the table, in pieces. Only the changed pages are read. */
export async function* rowsOf(
  session: Session,
  table: Table,
  { blocks }: ChangedRelation,
  xids: ReadonlySet<number>,
): AsyncGenerator<readonly Values[]> {
  const columns = table.columns.map((column, place) => `, ${identifier(column)} as c${place}`).join('');
  const all = [...blocks].toSorted((a, b) => a - b);
  for (let first = 0; first < all.length; first += BLOCKS_AT_ONCE) {
    const places = `select format('(%s,%s)', block, line)::tid
      from unnest('{${all.slice(first, first + BLOCKS_AT_ONCE).join(',')}}'::bigint[]) block, generate_series(1, ${table.max_rows}) line`;
    const rows = await session.query(
      `select xmin${columns} from only ${table.name} where ctid = any (array(${places}))`,
    );
    yield rows
      .filter((row) => xids.has(Number(row['xmin'])))
      .map((row) => table.columns.map((_, place) => row[`c${place}`] ?? null));
  }
}

/** A line as `COPY ... CSV` writes it: NULL is nothing, and an empty text is in quotes. */
export function csvLine(values: Values): string {
  const field = (value: string): string =>
    /^$|^\\\.$|[",\r\n]/.test(value) ? `"${value.replaceAll('"', '""')}"` : value;
  return `${values.map((value) => (value === null ? '' : field(value))).join(',')}\n`;
}

/**
 * The first lines of a file of SQL. The owner of a database chooses its name, and a superuser runs the file: so psql must
 * take the name neither for a connection string nor for a second command.
 */
export function connectLines(database: string): string {
  const conninfo = `dbname='${database.replace(/['\\]/g, '\\$&')}'`;
  const argument = identifier(conninfo).replace(/['\\]/g, '$&$&').replaceAll('\n', '\\n').replaceAll('\r', '\\r');
  return `\\connect -reuse-previous=on '${argument}'\nSET client_encoding = 'UTF8';\nSET standard_conforming_strings = on;\n`;
}

/** A statement that adds the row, unless the table has one with its key: that one may be newer. */
export function insertLine({ name, columns }: Pick<Table, 'name' | 'columns'>, values: Values): string {
  const constants = values.map((value) => (value === null ? 'NULL' : `'${value.replaceAll("'", "''")}'`));
  return `INSERT INTO ${name} (${columns.map(identifier).join(', ')}) OVERRIDING SYSTEM VALUE VALUES (${constants.join(', ')}) ON CONFLICT DO NOTHING;\n`;
}

/** Statements that move the sequences of a table past its keys, and never back. Otherwise later inserts would fail. */
export function sequenceLines({ name, serials }: Table): string {
  const lines = serials.map(({ column, sequence }) => {
    const [key, named] = [`max(${identifier(column)})`, `'${sequence.replaceAll("'", "''")}'`];
    return `SELECT setval(${named}, ${key}) FROM ${name} HAVING ${key} > coalesce(pg_sequence_last_value(${named}), 0);\n`;
  });
  return lines.join('');
}
