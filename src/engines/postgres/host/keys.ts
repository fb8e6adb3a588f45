// The configuration keys of a group with `engine: postgres`.

import * as z from 'zod/mini';
import { MAX_MEMBERS } from '../../../../sentinel/index.js';
import { joinAddress } from '../../../platform/endpoint/host-port.js';
import { optional, optionalList, required, withDefault } from '../../../platform/values/key.js';
import { duration } from '../../../platform/values/quantity.js';
import type { Kind } from '../../../platform/values/reading.js';
import { endpoint } from '../../../platform/values/address.js';
import { absolutePath, flag, oneOf, plainName, text, wholeNumber } from '../../../platform/values/word.js';
import type { EngineSettings } from '../../contract/engine-kind.js';
import { MAX_SHARED, hbaRule, isNetwork, parameterMapping } from './shared-settings.js';

const network: Kind<string> = {
  form: 'a network with its prefix length',
  read: (input) =>
    typeof input === 'string' && isNetwork(input)
      ? { value: input }
      : { problem: 'is not a network', hint: 'an address and a prefix length, as in 10.0.0.0/24' },
};

const MAX_PER_HOST = 20;

const customName: Kind<string> = {
  form: 'the name of a custom parameter',
  read: (input) =>
    typeof input === 'string' && /^\w{1,63}\.[\w.]{1,63}$/.test(input)
      ? { value: input.toLowerCase() }
      : { problem: 'is not the name of a custom parameter', hint: 'such a name has a dot, as in app.zone' },
};

const pgbackrest = z.strictObject({
  stanza: required(plainName, 'The pgBackRest stanza for backups and restores. Its `pg1` must be the local server.'),
  program: withDefault(absolutePath, '/usr/bin/pgbackrest', 'The pgBackRest executable.'),
  config_file: optional(absolutePath, 'the default of pgBackRest', 'Its configuration file.'),
  repository_shell: optionalList(
    text('an argument'),
    'Command and arguments that run a further argument, a command line, on a dedicated repository host, such as `[ssh, pgbackrest@10.0.0.9]`. By default the SSH login of `repo1-host` is used.',
  ),
  backup_standby: withDefault(
    flag,
    false,
    'Whether to back up from a standby. The stanza must then list the other hosts, as `pg2-host` and so on.',
  ),
  full_interval: optional(
    duration('5m', '365d'),
    'every backup is full',
    'Backups are differential until the last full one is this old.',
  ),
  clone: withDefault(
    flag,
    false,
    'Whether a clone begins with the newest backup, and fetches only the differences from the master.',
  ),
});

/** The keys that the agent takes from its monitor, apart from those about commits. It validates them again. */
export const SHARED_SETTINGS = {
  parameters: optional(
    parameterMapping,
    'none',
    'Server parameters for all servers, such as `{ max_connections: 200 }`. They override `postgresql.conf`.',
  ),
  pg_hba: optionalList(
    hbaRule,
    'Rules for `pg_hba.conf` on all servers. They precede the rules in that file.',
    MAX_SHARED,
  ),
  per_host_parameters: optionalList(
    customName,
    'Custom parameters, such as `app.zone`, whose values differ between the hosts on purpose. A standby with another value than the master can still be promoted.',
    MAX_PER_HOST,
  ),
};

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
    'Whether a running server may be restarted to apply required settings. One that already replicates is restarted only if the group could not use it otherwise.',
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
  never_synchronous: optionalList(
    endpoint,
    'Standbys that never count for `acknowledgements`. Same format as `servers`.',
    MAX_MEMBERS,
  ),
  ...SHARED_SETTINGS,
  pgbackrest: z.optional(pgbackrest),
  allow_from: optionalList(
    network,
    'Networks from which the Quorate role may log in, in addition to the member addresses.',
  ),
  pgbouncer: optionalList(
    endpoint,
    'PgBouncer instances to pause during a switchover, so that their clients see no error. Default port: 6432.',
  ),
});

export const POSTGRES_PORT = 5432;

export const POSTGRES_KEYS = { postgres: z.optional(postgres) };

export type PostgresGroup = EngineSettings<typeof POSTGRES_KEYS>;

export type PostgresSettings = z.output<typeof postgres>;

export type PgBackRestSettings = z.output<typeof pgbackrest>;

/** A master waits at least this long for a silent standby before it does without it. */
export const STANDBY_SILENCE_MS = 5000;

export function isPostgresGroup<T extends EngineSettings & { readonly engine: string }>(
  group: T,
): group is T & PostgresGroup {
  return group.engine === 'postgres';
}

export function neverSynchronous({ never_synchronous }: PostgresSettings): readonly string[] {
  return never_synchronous.map(({ host, port }) => joinAddress(host, port ?? POSTGRES_PORT));
}
