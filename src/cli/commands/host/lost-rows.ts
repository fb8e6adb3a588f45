// `ts lost show --sql` and `--csv`. Rows are read from the local disk; monitors never send them over the network.

import { createReadStream, existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { LostTable } from '../../../engines/contract/diverged-writes.js';
import { AppError, EXIT } from '../../../platform/errors.js';
import type { GroupOptions } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';
import { findDivergence } from '../../client/divergences.js';
import { readLocalConfig } from './local-config.js';

interface LostRowsOptions extends GroupOptions {
  readonly csv: string | undefined;
}

export async function printLostRows(io: Io, id: string, options: LostRowsOptions): Promise<number> {
  const { monitor, entry } = await findDivergence(io, options, id);
  const { tables } = entry;
  if (tables === undefined)
    throw new AppError('E_USAGE', `${id} has no tables`, { hint: `ts lost show ${id} lists its files.` });
  const names = options.csv === undefined ? tables.map(({ sql }) => sql) : [tableNamed(tables, options.csv).csv];
  const directory = join(
    readLocalConfig(io, options).lostAndFound.directory,
    encodeURIComponent(entry.group),
    basename(id),
  );
  if (!existsSync(directory))
    throw new AppError('E_NO_DIVERGED_WRITES', `the rows of ${id} cannot be read here`, {
      hint: `Run this command as root on ${monitor}.`,
    });
  for (const name of names) {
    for await (const piece of createReadStream(join(directory, basename(name)), 'utf8')) io.stdout.write(String(piece));
  }
  return EXIT.ok;
}

/** The database and schema qualifiers are optional. */
function tableNamed(tables: readonly LostTable[], name: string): LostTable {
  const wholeName = ({ database, table }: LostTable): string => `${database}.${table}`;
  const [found, other] = tables.filter((each) => `.${wholeName(each)}`.endsWith(`.${name}`));
  if (found !== undefined && other === undefined) return found;
  throw new AppError('E_USAGE', `${found === undefined ? 'no table' : 'more than one table'} has the name "${name}"`, {
    hint: `The tables are ${tables.map(wholeName).join(', ')}.`,
  });
}
