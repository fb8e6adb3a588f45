// Exports a diverged server's writes for lost and found: rows as CSV and SQL, and the raw WAL.

import { createReadStream } from 'node:fs';
import { basename } from 'node:path';
import { createGzip } from 'node:zlib';
import type { Fork } from '../../../../../sentinel/index.js';
import type { LostTable } from '../../../contract/diverged-writes.js';
import type { AgentResponse } from '../../agent-link/protocol.js';
import { openLocal, using } from '../../host/connect.js';
import type { Site } from '../../host/site.js';
import { firstValue, type Session } from '../../sql/session.js';
import { positionOf, type WalLocation } from '../../sql/timeline.js';
import { readCommitted, type ChangedRelation, type Committed } from './read-wal.js';
import { connectLines, csvLine, describeTable, insertLine, rowsOf, sequenceLines, type Table } from './table-rows.js';

export interface LostRowsRequest {
  readonly site: Site;
  readonly local: WalLocation;
  readonly fork: Fork;
  readonly signal: AbortSignal;
  /** Resolves when the monitor is ready for more. */
  readonly send: (response: AgentResponse) => Promise<void>;
  readonly onPercent: (percent: number) => void;
}

/** Bounds the size of the manifest. Rows of further tables are only in the WAL. */
const MAX_TABLES = 1000;
const CHUNK_BYTES = 256 * 1024;

/** Sends everything committed after the fork, and returns the final response. */
export async function copyLostRows(request: LostRowsRequest): Promise<AgentResponse> {
  const { site, local, fork, signal, onPercent } = request;
  const position = positionOf(local);
  const committed = fork.bytes === 0 ? null : await readCommitted(site, local, fork.offset, signal);
  if (committed === null || committed.commits === 0)
    return { kind: 'nothing', why: 'nothing was committed after the fork', position };
  const found: Found = { tables: [], remarks: new Set() };
  const databases = [...new Set(committed.relations.map(({ database }) => database))];
  for (const [index, database] of databases.entries()) {
    onPercent(10 + Math.floor((80 * index) / databases.length));
    await copyDatabase(request, { committed, database, found });
  }
  onPercent(90);
  for (const file of committed.files) await sendWal(request, file);
  if (!committed.isComplete)
    found.remarks.add('A transaction may have started in WAL that was already recycled. Its earlier rows are missing.');
  return {
    kind: 'copied',
    found: { position, fork, writes: committed.commits, remarks: [...found.remarks], tables: found.tables },
  };
}

interface Found {
  readonly tables: LostTable[];
  readonly remarks: Set<string>;
}

const CATALOG =
  'The catalog has changed, for example by CREATE, ALTER, DROP, TRUNCATE or ANALYZE. These changes are only in the WAL.';
const GONE =
  'A changed table was later dropped or rewritten, for example by VACUUM FULL. Its rows may be only in the WAL.';

async function copyDatabase(
  request: LostRowsRequest,
  { committed, database: oid, found }: { committed: Committed; database: number; found: Found },
): Promise<void> {
  const { site } = request;
  const names = await using(openLocal(site), (session) =>
    session.query(`select datname from pg_database where oid = ${oid} and datallowconn`),
  );
  const database = firstValue(names);
  if (database === null) return void found.remarks.add(CATALOG);
  await using(openLocal(site, { database }), async (session) => {
    await session.query(
      'set extra_float_digits = 3; set datestyle = iso; set intervalstyle = postgres; set enable_seqscan = off; set jit = off; set lock_timeout = 5000',
    );
    for (const relation of committed.relations.filter((each) => each.database === oid)) {
      const table = await describeTable(session, relation);
      if (table?.is_table === false) continue;
      if (table === null) found.remarks.add(GONE);
      else if (table.is_catalog) found.remarks.add(CATALOG);
      else if (table.is_locked)
        found.remarks.add(`An unfinished transaction locks ${table.name}. Its rows are only in the WAL.`);
      else if (found.tables.length >= MAX_TABLES)
        found.remarks.add(`Only ${MAX_TABLES} tables are listed. The rows of the others are only in the WAL.`);
      else
        found.tables.push(
          await copyTable(request, {
            session,
            database,
            table,
            relation,
            xids: committed.xids,
            number: found.tables.length + 1,
          }),
        );
    }
  });
}

interface TableRequest {
  readonly session: Session;
  readonly database: string;
  readonly table: Table;
  readonly relation: ChangedRelation;
  readonly xids: ReadonlySet<number>;
  /** Makes the file names unique. */
  readonly number: number;
}

async function copyTable(
  request: LostRowsRequest,
  { session, database, table, relation, xids, number }: TableRequest,
): Promise<LostTable> {
  const name = `${number}-${`${database}.${table.name}`.replace(/[^\w.]+/g, '_').slice(0, 100)}`;
  const [csv, sql] = [`${name}.csv`, `${name}.sql`];
  await sendBytes(request, csv, Buffer.from(csvLine(table.columns)));
  await sendBytes(request, sql, Buffer.from(connectLines(database)));
  let rows = 0;
  for await (const chunk of rowsOf(session, table, relation, xids)) {
    rows += chunk.length;
    await sendBytes(request, csv, Buffer.from(chunk.map(csvLine).join('')));
    await sendBytes(request, sql, Buffer.from(chunk.map((values) => insertLine(table, values)).join('')));
  }
  await sendBytes(request, sql, Buffer.from(sequenceLines(table)));
  for (const file of [csv, sql]) await request.send({ kind: 'bytes', file, base64: '' });
  return { database, table: table.name, rows, deleted: relation.deleted, csv, sql };
}

async function sendWal(request: LostRowsRequest, path: string): Promise<void> {
  const file = `${basename(path)}.gz`;
  const packed = createGzip({ level: 1, chunkSize: CHUNK_BYTES });
  createReadStream(path)
    .on('error', (error) => packed.destroy(error))
    .pipe(packed);
  for await (const chunk of packed as AsyncIterable<Buffer>) await sendBytes(request, file, chunk);
  await request.send({ kind: 'bytes', file, base64: '' });
}

async function sendBytes({ send }: LostRowsRequest, file: string, bytes: Buffer): Promise<void> {
  for (let at = 0; at < bytes.length; at += CHUNK_BYTES) {
    await send({ kind: 'bytes', file, base64: bytes.toString('base64', at, at + CHUNK_BYTES) });
  }
}
