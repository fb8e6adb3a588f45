// The server parameters and pg_hba.conf rules that the cluster configuration may contain. They arrive over the network,
// so none may name a program or a file, admit a client without credentials, or keep a server from being fenced.

import { isIP } from 'node:net';
import type { Kind } from '../../../platform/values/reading.js';

/** By lower-case name, as ALTER SYSTEM takes them. */
export type ParameterValues = Readonly<Record<string, string>>;

/** For each of the two. Together they must fit into one line of the agent's protocol. */
export const MAX_SHARED = 100;
const MAX_LENGTH = 200;

/** The agent refuses any other parameter whose type is `string`, or that the server does not know. */
export const HARMLESS_STRINGS =
  /^(?:datestyle|timezone|log_timezone|log_line_prefix|log_destination|log_connections|lc_\w+|default_text_search_config)$/;

const LOCAL =
  /^(?:ssl|unix_socket_|listen_addresses$|port$|search_path$)|_(?:command|file|filename|directory|library|libraries|path|provider)$/;
/** Developer options, which could destroy data or lock the agent out on all servers at once. */
const HAZARDOUS = /^(?:debug_|ignore_|zero_damaged|allow_|pre_auth|post_auth|db_user_namespace)/;
const MANAGED =
  /^(?:primary_|recovery_(?:target|min)|synchronous_standby_names|synchronized_|sync_replication_slots|hot_standby$|wal_log_hints|full_page_writes|restart_after_crash|allow_alter_system|wal_receiver_|wal_retrieve_)/;
/** What three hosts need. */
const MINIMUMS = new Map([
  ['max_wal_senders', 15],
  ['max_replication_slots', 6],
]);

export const parameterMapping: Kind<ParameterValues> = {
  form: 'a mapping of names to values',
  read: (input) => {
    const entries = isMapping(input) ? leavesOf(input, '') : null;
    if (entries === null || entries.length > MAX_SHARED)
      return { problem: `is not a mapping of at most ${MAX_SHARED} parameters`, hint: 'for example { work_mem: 8MB }' };
    const names = entries.map(([name]) => name);
    const twice = names.find((name, index) => names.indexOf(name) < index);
    if (twice !== undefined) return { problem: `has ${twice} twice`, hint: 'remove one' };
    const [refusal] = entries.flatMap(([name, value]) => refusalOf(name, value) ?? []);
    return refusal ?? { value: Object.fromEntries(entries.map(([name, value]) => [name, String(value)])) };
  },
};

function isMapping(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** `ts config set` turns a name with a dot, such as `auto_explain.log_analyze`, into a nested mapping. */
function leavesOf(mapping: object, prefix: string): (readonly [string, unknown])[] {
  return Object.entries(mapping).flatMap(([key, value]: [string, unknown]) =>
    isMapping(value) && prefix === '' ? leavesOf(value, `${key}.`) : [[(prefix + key).toLowerCase(), value] as const],
  );
}

function refusalOf(name: string, value: unknown): { problem: string; hint: string } | null {
  if (!/^[a-z]\w*(?:\.[a-z]\w*)?$/.test(name) || name.length > 63)
    return { problem: `has the invalid name "${name.slice(0, 64)}"`, hint: 'use the names of postgresql.conf' };
  if (MANAGED.test(name)) return { problem: `has ${name}, which Quorate manages`, hint: 'remove it' };
  if (LOCAL.test(name) || HAZARDOUS.test(name))
    return { problem: `has ${name}, which cannot be shared`, hint: 'set it in postgresql.conf on each host' };
  const text = ['string', 'number', 'boolean'].includes(typeof value) ? String(value) : '\n';
  if (!/^[ -~]*$/.test(text) || text.length > MAX_LENGTH)
    return { problem: `has an invalid value for ${name}`, hint: `one line of at most ${MAX_LENGTH} ASCII characters` };
  const min = MINIMUMS.get(name);
  const isTooLow = min === undefined ? name === 'wal_level' && /minimal/i.test(text) : !(Number(text) >= min);
  return isTooLow ? { problem: `has too low a value for ${name}`, hint: `at least ${min ?? 'replica'}` } : null;
}

/** PostgreSQL accepts any unique prefix of a Boolean. */
const OFF = /^(?:off?|f(?:a(?:l(?:se?)?)?)?|no?|0)$/i;

/** The parameter under which acknowledged commits can be lost without a trace; null if there is none. */
export function unsafeParameter(parameters: ParameterValues, acknowledgements: number): string | null {
  const { fsync = 'on', synchronous_commit: commit = 'on' } = parameters;
  if (OFF.test(fsync)) return 'fsync is off';
  const isUnconfirmed = acknowledgements > 0 && (OFF.test(commit) || commit.toLowerCase() === 'local');
  return isUnconfirmed ? `synchronous_commit is ${commit}` : null;
}

interface SharedSettings {
  readonly acknowledgements?: number;
  readonly parameters?: ParameterValues | undefined;
  readonly pg_hba?: readonly string[] | undefined;
}

/** What a change weakens or discards, one sentence each. A parameter that is not shared may have any value on a host. */
export function sharedLosses(before: SharedSettings, after: SharedSettings): readonly string[] {
  const changed = (name: string, isWeaker: (to: string, from: string) => boolean): boolean => {
    const [from = '', to = ''] = [before, after].map(({ parameters }) => parameters?.[name]?.toLowerCase());
    return from !== to && isWeaker(to, from);
  };
  const commitLevel = (value: string) => (OFF.test(value) ? 0 : ['local', 'remote_write'].indexOf(value) + 1 || 3);
  const rules = (before.pg_hba ?? []).filter((rule) => after.pg_hba?.includes(rule) !== true);
  return [
    unsafeParameter(after.parameters ?? {}, after.acknowledgements ?? 0) === null &&
      changed('synchronous_commit', (to, from) => commitLevel(to) < commitLevel(from)) &&
      'a commit would be acknowledged earlier, so a crash or a failover could lose more (synchronous_commit)',
    changed('wal_level', (to, from) => from === 'logical' || (to !== 'logical' && from === '')) &&
      'a server with a logical replication slot could not start until that slot is dropped (wal_level)',
    changed('max_slot_wal_keep_size', (to) => to !== '' && to !== '-1') &&
      'a replication slot that lags beyond the new limit would be invalidated (max_slot_wal_keep_size)',
    changed('archive_mode', (to) => to === '' || OFF.test(to)) &&
      'WAL might no longer be archived, which ends point-in-time recovery (archive_mode)',
    ...rules.map((rule) => `the rule "${rule}" would no longer apply, which may lock clients out`),
  ].filter((loss) => loss !== false);
}

const NAMES = String.raw`\+?[\w$.-]+(?:,\+?[\w$.-]+)*`;
const RULE = new RegExp(
  String.raw`^(host|hostssl|hostnossl) ${NAMES} ${NAMES} (\S+) (?:scram-sha-256|md5|reject|(cert|(?:scram-sha-256|md5) clientcert=verify-(?:ca|full)))$`,
);

/** Strict, because a single invalid line prevents both a start and a fence. */
export const hbaRule: Kind<string> = {
  form: 'a pg_hba.conf rule',
  read: (input) => {
    const value = typeof input === 'string' ? input.trim().replace(/[ \t]+/g, ' ') : '';
    const [, type, address = '', certificate] = (value.length <= MAX_LENGTH ? RULE.exec(value) : null) ?? [];
    const isAddress = ['all', 'samehost', 'samenet'].includes(address) || isNetwork(address);
    if (isAddress && (certificate === undefined || type === 'hostssl')) return { value };
    return {
      problem: 'is not a rule that can be shared',
      hint: 'for example "host app app 10.0.0.0/24 scram-sha-256". Rules with other methods than that, md5, cert or reject belong in pg_hba.conf on each host',
    };
  },
};

/** A single invalid network in `pg_hba.conf` prevents PostgreSQL from starting. */
export function isNetwork(input: string): boolean {
  const [, address = '', bits] = /^([\da-fA-F:.]+)\/(\d{1,3})$/.exec(input) ?? [];
  return isIP(address) !== 0 && Number(bits) <= (isIP(address) === 4 ? 32 : 128);
}
