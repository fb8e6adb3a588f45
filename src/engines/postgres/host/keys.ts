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
    'The data directory of PostgreSQL. If it is empty, the server is cloned from the master.',
  ),
  bin_dir: required(
    absolutePath,
    'The directory with `postgres`, `pg_ctl`, `initdb`, `pg_basebackup` and `pg_rewind`.',
  ),
  config_file: optional(
    absolutePath,
    '`postgresql.conf` in `data_dir`',
    'The main configuration file. Debian has it below `/etc/postgresql`.',
  ),
  start: optionalList(
    text('an argument'),
    'Command and arguments that start the server, such as `[systemctl, start, postgresql@15-main]`. It runs as the user that has started `quorate-postgres`. Without it `pg_ctl` starts the server, as the owner of `data_dir`.',
  ),
  stop: optionalList(
    text('an argument'),
    'Command and arguments that shut the server down cleanly, such as `[systemctl, stop, postgresql@15-main]`. It runs like `start`. Without it the server gets the signal for a fast shutdown.',
  ),
  allow_restart: withDefault(
    flag,
    false,
    'Whether a running server may be restarted for settings that replication needs. A master that Quorate leads is never restarted for them.',
  ),
  acknowledgements: withDefault(
    wholeNumber(0, 63),
    0,
    'How many standbys must have a commit on disk before the client hears of it. With 1 or more a failover loses no acknowledged write.',
  ),
  when_alone: withDefault(
    oneOf('wait', 'continue'),
    'wait',
    'What commits do while too few standbys are connected for `acknowledgements`: they wait, or they go on asynchronously.',
  ),
  allow_from: optionalList(
    network,
    'More networks from which the role of Quorate may log in, besides the addresses of the members.',
  ),
  pgbouncer: optionalList(
    endpoint,
    'PgBouncers that are paused during a switchover, so that their clients see no error. Default port: 6432.',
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
