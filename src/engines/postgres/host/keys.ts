// The configuration keys of a group with `engine: postgres`.

import { isIP } from 'node:net';
import * as z from 'zod/mini';
import { optional, optionalList, required, withDefault } from '../../../platform/values/key.js';
import type { Kind } from '../../../platform/values/reading.js';
import { endpoint } from '../../../platform/values/address.js';
import { flag, oneOf, text, wholeNumber } from '../../../platform/values/word.js';
import type { EngineSettings } from '../../contract/engine-kind.js';

const absolutePath: Kind<string> = {
  form: 'an absolute path',
  read: (input) => {
    const reading = text('a path').read(input);
    if (!('value' in reading)) return reading;
    const value = reading.value.replace(/\/+$/, '');
    return value.startsWith('/')
      ? { value }
      : { problem: 'is not an absolute path', hint: 'a path that begins with /' };
  },
};

const network: Kind<string> = {
  form: 'a network with its prefix length',
  read: (input) =>
    typeof input === 'string' && isNetwork(input)
      ? { value: input }
      : { problem: 'is not a network', hint: 'an address and a prefix length, as in 10.0.0.0/24' },
};

/** A single invalid network in `pg_hba.conf` prevents PostgreSQL from starting. */
function isNetwork(input: string): boolean {
  const [, address = '', bits] = /^([\da-fA-F:.]+)\/(\d{1,3})$/.exec(input) ?? [];
  return isIP(address) !== 0 && Number(bits) <= (isIP(address) === 4 ? 32 : 128);
}

const postgres = z.strictObject({
  data_dir: required(
    absolutePath,
    'The PostgreSQL data directory. If it is empty, the server is cloned from the master.',
  ),
  bin_dir: required(
    absolutePath,
    'The directory with `postgres`, `pg_ctl`, `initdb`, `pg_basebackup` and `pg_rewind`.',
  ),
  config_file: optional(
    absolutePath,
    '`postgresql.conf` in `data_dir`',
    'The main configuration file. On Debian it is under `/etc/postgresql`.',
  ),
  start: optionalList(
    text('an argument'),
    'Command and arguments that start the server, such as `[systemctl, start, postgresql@15-main]`. It runs as the user that started `quorate-postgres`. By default `pg_ctl` starts the server, as the owner of `data_dir`.',
  ),
  stop: optionalList(
    text('an argument'),
    'Command and arguments that shut the server down cleanly, such as `[systemctl, stop, postgresql@15-main]`. It runs like `start`. By default the agent signals a fast shutdown.',
  ),
  allow_restart: withDefault(
    flag,
    false,
    'Whether a running server may be restarted to apply required settings. A master that Quorate already manages is never restarted for them.',
  ),
  acknowledgements: withDefault(
    wholeNumber(0, 63),
    0,
    'How many standbys must have a commit on disk before it is acknowledged. With 1 or more, a failover loses no acknowledged write.',
  ),
  when_alone: withDefault(
    oneOf('wait', 'continue'),
    'wait',
    'What commits do while too few standbys are connected for `acknowledgements`: wait, or continue asynchronously.',
  ),
  allow_from: optionalList(
    network,
    'Networks from which the Quorate role may log in, in addition to the member addresses.',
  ),
  pgbouncer: optionalList(
    endpoint,
    'PgBouncer instances to pause during a switchover, so that their clients see no error. Default port: 6432.',
  ),
});

export const POSTGRES_KEYS = { postgres: z.optional(postgres) };

export type PostgresGroup = EngineSettings<typeof POSTGRES_KEYS>;

export type PostgresSettings = z.output<typeof postgres>;

/** The agent fences a master that has no monitor when too few standbys have replied for this long. */
export const STANDBY_SILENCE_MS = 5000;

export function isPostgresGroup<T extends EngineSettings & { readonly engine: string }>(
  group: T,
): group is T & PostgresGroup {
  return group.engine === 'postgres';
}
