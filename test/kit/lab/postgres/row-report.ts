// Compares the writers' logs with the rows on the master and in lost and found.

import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { APP } from '../../../../tools/local-hosts/postgres/postgres-host.js';
import { setReport, type Lapse, type SetReport } from '../writes/set-report.js';
import type { Files } from './host-files.js';
import type { Writers } from './writers.js';

export interface RowReport extends SetReport {
  /** Rows that nobody wrote. */
  readonly phantoms: number;
}

export async function rowReport(
  { hosts, writers }: { readonly hosts: readonly Files[]; readonly writers: Writers },
  master: Files,
  lapses: readonly Lapse[],
): Promise<RowReport> {
  const [names, writes] = [writers.names(), writers.writes()];
  const rows = await master.server.sql('select client, value from public.writes', APP);
  const survivors = valuesOf(
    rows.map(({ client, value }) => `${client},${value}`),
    names,
  );
  // A client's last write may have been in flight when it was stopped.
  const phantoms = [...survivors].flatMap(([name, values]) => {
    const last = writes.filter(({ client }) => client === name).reduce((max, { value }) => Math.max(max, value), -1);
    return [...values].filter((value) => value > last + 1);
  }).length;
  return { ...setReport({ writes, survivors, kept: valuesOf(hosts.flatMap(savedRows), names), lapses }), phantoms };
}

function savedRows({ dir }: Files): readonly string[] {
  const top = join(dir, 'quorate', 'lost-and-found');
  const files = existsSync(top) ? readdirSync(top, { recursive: true, encoding: 'utf8' }) : [];
  return files
    .filter((file) => file.endsWith('.writes.csv'))
    .flatMap((file) => readFileSync(join(top, file), 'utf8').split('\n'));
}

/** The values of each writer among lines of the form `key,value`. */
function valuesOf(
  lines: readonly string[],
  names: ReadonlyMap<string, string>,
): ReadonlyMap<string, ReadonlySet<number>> {
  const values = new Map([...names.values()].map((name) => [name, new Set<number>()]));
  for (const [key = '', value] of lines.map((line) => line.split(',')))
    values.get(names.get(key) ?? '')?.add(Number(value));
  return values;
}
