// Reads the configuration file of a Patroni member.

import { readFileSync, realpathSync } from 'node:fs';
import { isMap, isNode, LineCounter, parseDocument } from 'yaml';
import * as z from 'zod/mini';
import { errorMessage } from '../../../platform/errors.js';
import { refusal } from '../../contract/setup.js';

const schema = z.looseObject({
  scope: z.coerce.string(),
  name: z.coerce.string(),
  restapi: z.object({ listen: z.string() }),
  postgresql: z.object({ data_dir: z.string(), connect_address: z.string() }),
  tags: z.nullish(z.record(z.string(), z.unknown())),
});

export interface PatroniFile {
  readonly path: string;
  readonly values: z.output<typeof schema>;
  /** The file and line of a dotted key; null if the file lacks it. */
  placeOf(key: string): string | null;
}

/** Tells Patroni's file from a sentinel.conf. */
export function isPatroniFile(path: string): boolean {
  try {
    return /^(?:scope|restapi|postgresql):/m.test(readFileSync(path, 'utf8'));
  } catch {
    return false;
  }
}

/** Reads it as Patroni does: as YAML 1.1, in which a key may be repeated. Throws AppError E_SETUP. */
export function readPatroniFile(path: string): PatroniFile {
  const lines = new LineCounter();
  const options = { version: '1.1', uniqueKeys: false, prettyErrors: false, lineCounter: lines } as const;
  const document = parseDocument(readFileSync(path, 'utf8'), options);
  const placeAt = (offset: number): string => `${path}:${lines.linePos(offset).line}`;
  const [error] = document.errors;
  if (error !== undefined)
    throw refusal(`${placeAt(error.pos[0])}: ${errorMessage(error)}`, 'Correct that, and repeat the command.');
  const placeOf = (key: string): string | null => {
    const names = key.split('.');
    const parent = document.getIn(names.slice(0, -1), true);
    const found = isMap(parent) ? parent.items.find((each) => String(each.key) === names.at(-1))?.key : null;
    return isNode(found) ? placeAt(found.range?.[0] ?? 0) : null;
  };
  const missing = REQUIRED.find((key) => placeOf(key) === null);
  const { data: values, error: invalid } = schema.safeParse(document.toJS());
  if (missing === undefined && values !== undefined) return { path: realpathSync(path), values, placeOf };
  const key = missing ?? invalid?.issues[0]?.path.join('.') ?? '';
  throw refusal(
    `${placeOf(key) ?? path}: ${key} is missing or invalid`,
    'Set it in that file, even if an environment variable gives it to Patroni, and repeat the command.',
  );
}

const REQUIRED = ['scope', 'name', 'restapi.listen', 'postgresql.data_dir', 'postgresql.connect_address'];

/** Patroni accepts PostgreSQL's spellings of a boolean. */
export function isOn(value: unknown): boolean {
  return /^(?:on|true|yes|1|quorum)$/i.test(String(value));
}
