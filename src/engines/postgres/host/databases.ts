// Queries that span the local server's databases.

import { listOf, type Session } from '../sql/session.js';
import { openLocal, using } from './connect.js';
import type { Site } from './site.js';

/** DROP DATABASE sets this mark and removes the files before it commits. */
const IS_INVALID = '(datconnlimit = -2)';

/** SQL for the names of those that accept connections. */
export const USABLE_DATABASES = `select datname from pg_database where datallowconn and not ${IS_INVALID} order by 1`;

/** Those whose DROP DATABASE has begun, but is not committed. */
export function invalidDatabases(session: Session): Promise<readonly string[]> {
  return listOf(session, `select datname from pg_database where ${IS_INVALID} order by 1`);
}

/** The query's distinct values across the first 100 databases. */
export async function listInDatabases(site: Site, session: Session, query: string): Promise<readonly string[]> {
  const found = new Set<string>();
  for (const database of await listOf(session, `${USABLE_DATABASES} limit 100`)) {
    for (const name of await using(openLocal(site, { database }), (each) => listOf(each, query))) found.add(name);
  }
  return [...found];
}

/** As `database.schema.table`, at most 100 per database. Also works on a standby, which has their catalog entries. */
export function unloggedTables(site: Site, session: Session): Promise<readonly string[]> {
  const query = `select current_database() || '.' || oid::regclass from pg_class
    where relpersistence = 'u' and relkind = 'r' order by 1 limit 100`;
  return listInDatabases(site, session, query);
}
