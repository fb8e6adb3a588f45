// A few numbered rows, for tests that compare a database with what it had at some time.

import { firstValue } from '../../../../src/engines/postgres/sql/session.js';
import { APP } from '../../../../tools/local-hosts/postgres/postgres-host.js';
import { waitFor } from '../../wait-for.js';
import type { Files } from './host-files.js';
import type { PostgresLab } from './postgres-lab.js';

export const ROWS = "select string_agg(value::text, ' ' order by value) from public.writes";

/** Resolves with a time after the commit, as PostgreSQL prints it. */
export async function addRow({ server }: Files, value: number): Promise<string> {
  await waitFor('a write', () =>
    server.sql(`insert into public.writes values ('test', ${value})`, APP).then(() => true),
  );
  // pgBackRest records the end of a backup in whole seconds.
  return firstValue(await server.sql('select clock_timestamp() from pg_sleep(1)')) ?? '';
}

/** Waits until the group is healthy, and returns the rows, which all its servers must have. */
export async function rowsIn(lab: PostgresLab): Promise<string | null> {
  const master = await lab.settle();
  await lab.awaitSameRows(master);
  return firstValue(await master.server.sql(ROWS, APP));
}
