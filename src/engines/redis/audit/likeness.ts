// Compares a Redis server with its master, in everything that is not replicated but that the application or its data
// depends on: users, modules, databases, commands and limits.

import { createHash } from 'node:crypto';
import { findField, parsePairs, parseWhole } from '../connection/info.js';
import type { RedisLink } from '../connection/link.js';
import { settingOf, textOf, type RedisReply } from '../connection/reply.js';
import type { Advice } from '../../contract/engine.js';

/** A string in place of a value says why that is unknown, and completes "It". */
export interface Likeness {
  /** The major version times 100, plus the minor version. */
  readonly release: number;
  /** Only those that can log in. */
  readonly users: ReadonlyMap<string, User> | string;
  /** The version of each. */
  readonly modules: ReadonlyMap<string, number>;
  /** Those of `COMMANDS` that are renamed or disabled. */
  readonly hidden: readonly string[] | string;
  /** The values of `LIMITS`. */
  readonly limits: readonly (number | null)[];
  /** `limitBytes` is infinite without a `maxmemory`. */
  readonly memory: { readonly usedBytes: number; readonly limitBytes: number; readonly isEvicting: boolean };
}

interface User {
  readonly isOpen: boolean;
  /** The hashes of its passwords, which must never be shown. */
  readonly digests: readonly string[];
  /** Its key and channel patterns, and the rules about commands, in a form that can be compared. */
  readonly patterns: string;
  readonly commands: string;
}

/** With less than its master, a server would reject some writes. */
const LIMITS = ['databases', 'proto-max-bulk-len', 'client-query-buffer-limit'];

/** What hardening guides rename, and what an application or the replication stream may contain. */
const COMMANDS = [
  ...'DEL UNLINK FLUSHALL FLUSHDB SWAPDB MOVE RENAME RENAMENX EXPIRE PEXPIRE PEXPIREAT RESTORE SPOP SREM'.split(' '),
  ...'SELECT KEYS SCAN SORT EVAL EVALSHA SCRIPT PUBLISH SUBSCRIBE'.split(' '),
];

/** The reply to ACL LIST must stay within the limit of a connection. */
const MAX_USERS = 1000;

/** The commands of a process never change, so `hidden` from an earlier reading of the same one is kept. */
export async function readLikeness(link: RedisLink, hidden?: Likeness['hidden']): Promise<Likeness> {
  const [server, modules, memory, users, commands, ...limits] = await Promise.all([
    link.call('INFO', 'server'),
    link.call('INFO', 'modules'),
    link.call('INFO', 'memory'),
    readUsers(link),
    typeof hidden === 'object' ? hidden : readHidden(link),
    ...LIMITS.map(async (name) => parseWhole(settingOf(await link.call('CONFIG', 'GET', name)) ?? undefined)),
  ]);
  const [major = 0, minor = 0] = (findField(textOf(server), 'redis_version') ?? '').split('.').map(Number);
  const loaded = (textOf(modules).match(/(?<=^module:).*/gm) ?? []).map(parsePairs);
  return {
    release: 100 * major + minor,
    users,
    modules: new Map(loaded.map((each) => [each.get('name') ?? '', Number(each.get('ver'))])),
    hidden: commands,
    limits,
    memory: memoryIn(textOf(memory)),
  };
}

function memoryIn(info: string): Likeness['memory'] {
  const bytes = (name: string): number => parseWhole(findField(info, name)) ?? 0;
  return {
    usedBytes: bytes('used_memory') - bytes('mem_not_counted_for_evict'),
    limitBytes: bytes('maxmemory') || Number.POSITIVE_INFINITY,
    isEvicting: findField(info, 'maxmemory_policy') !== 'noeviction',
  };
}

export async function readUsers(link: RedisLink): Promise<Likeness['users']> {
  const names = listIn(await link.call('ACL', 'USERS'));
  if (names !== null && names.length > MAX_USERS) return `has more than ${MAX_USERS} users`;
  const lines = names && listIn(await link.call('ACL', 'LIST'));
  if (lines === null) return 'does not let Quorate run ACL USERS and ACL LIST';
  const users = lines.map((line) => String(line).match(/\(.*?\)(?= |$)|\S+/g) ?? []);
  return new Map(users.flatMap(([, name = '', ...rules]) => (rules.includes('on') ? [[name, userOf(rules)]] : [])));
}

/** Versions differ in the order of the rules, and in whether they list the defaults. */
function userOf(rules: readonly string[]): User {
  const matching = (form: RegExp) => rules.filter((rule) => form.test(rule) && rule !== '-@all').toSorted();
  return {
    isOpen: rules.includes('nopass'),
    digests: matching(/^#/).map((rule) => rule.slice(1)),
    patterns: matching(/^[~%&]/).join(' '),
    commands: matching(/^[-+(]/).join(' '),
  };
}

async function readHidden(link: RedisLink): Promise<Likeness['hidden']> {
  const described = listIn(await link.call('COMMAND', 'INFO', ...COMMANDS));
  if (described === null) return 'does not let Quorate run COMMAND INFO';
  return COMMANDS.filter((_, index) => described[index] === null);
}

function listIn(reply: RedisReply): readonly unknown[] | null {
  return reply.kind === 'value' && Array.isArray(reply.value) ? reply.value : null;
}

export function digestOf(password: string): string {
  return createHash('sha256').update(password).digest('hex');
}

/** The user with which Quorate logs in. Applications may share it, with other passwords. */
export interface OwnUser {
  readonly name: string;
  /** Whether a server must accept the password with this hash if its master does. */
  readonly isCompared: (digest: string) => boolean;
}

/** What the server lacks. It may have more than its master, so that a change can begin with the replicas. */
export function differences(own: Likeness, master: Likeness, ownUser: OwnUser): readonly Advice[] {
  const limits = LIMITS.flatMap((name, index) => {
    const [ours = null, theirs = null] = [own.limits[index], master.limits[index]];
    if (ours === null || theirs === null || ours >= theirs) return [];
    const hint = `set ${name} ${theirs} in its redis.conf, ${RESTART}`;
    return { problem: `has ${name} ${ours}, and the master ${theirs}`, hint };
  });
  const modules = [...master.modules].flatMap(([name, version]) => {
    const ours = own.modules.get(name);
    if (ours !== undefined && ours >= version) return [];
    const problem =
      ours === undefined ? `lacks the master's module ${name}` : `has an older module ${name} than the master`;
    return { problem, hint: `install the master's version, load it with loadmodule in its redis.conf, ${RESTART}` };
  });
  const older = { problem: 'runs an older release than the master', hint: 'upgrade it' };
  return [
    ...usersLacked(own, master, ownUser),
    ...modules,
    ...limits,
    ...(wouldEvict(own, master) ? [SMALL] : []),
    ...commandsLacked(own, master),
    ...(own.release < master.release ? [older] : []),
  ];
}

/** A restart alone would keep the data without the writes that the server has rejected. */
const RESTART = 'and restart it. If it has replicated from the master before, also run ts reinit for it';

/** A cache whose servers have the same limit is always near it, and evicts no more after a failover than before. */
function wouldEvict({ memory: ours }: Likeness, { memory: theirs }: Likeness): boolean {
  const isOver = Math.max(ours.usedBytes, theirs.usedBytes) > ours.limitBytes;
  return ours.isEvicting && isOver && (theirs.limitBytes > ours.limitBytes || !theirs.isEvicting);
}

const SMALL: Advice = {
  problem: 'has too small a maxmemory for the data, so it would evict keys that the master keeps',
  hint: "give it the master's maxmemory and maxmemory-policy, with CONFIG SET and in its redis.conf",
};

function commandsLacked({ hidden: ours }: Likeness, { hidden: theirs }: Likeness): readonly Advice[] {
  if (typeof ours === 'string' || typeof theirs === 'string') return [];
  const names = ours.filter((name) => !theirs.includes(name));
  const hint = `give its redis.conf the master's rename-command lines, ${RESTART}`;
  return names.length === 0 ? [] : [{ problem: `does not know ${names.join(', ')}, unlike the master`, hint }];
}

function usersLacked(own: Likeness, master: Likeness, { name: ownUser, isCompared }: OwnUser): readonly Advice[] {
  const [ours, theirs] = [own.users, master.users];
  if (typeof ours === 'string' || typeof theirs === 'string') return [];
  const lacks = ([name, wanted]: readonly [string, User]): string | null => {
    const user = ours.get(name);
    if (user === undefined) return "lacks the master's user";
    const digests = name === ownUser ? wanted.digests.filter(isCompared) : wanted.digests;
    if (!user.isOpen && (wanted.isOpen || digests.some((digest) => !user.digests.includes(digest))))
      return 'refuses a password that the master accepts for the user';
    // The audit tests the rights of a user that only Quorate has.
    if (name === ownUser && name !== 'default') return null;
    return hasRights(user, wanted, own.release === master.release)
      ? null
      : 'has other rights than the master for the user';
  };
  const found = [...theirs].map((entry) => ({ name: entry[0], lack: lacks(entry) }));
  return [...new Set(found.flatMap(({ lack }) => lack ?? []))].map((lack) => ({
    problem: `${lack} ${namesText(found.flatMap((each) => (each.lack === lack ? each.name : [])))}`,
    hint: 'users are not replicated: run ACL SETUSER on it with "reset" and the rules that ACL LIST shows on the master, and save them in its aclfile or redis.conf',
  }));
}

/** The hashes of those passwords of a user that only the master accepts. */
export function digestsLacked(own: Likeness, master: Likeness, name: string): readonly string[] {
  const [ours = [], theirs = []] = [own, master].map(({ users }) =>
    typeof users === 'string' ? [] : users.get(name)?.digests,
  );
  return theirs.filter((digest) => !ours.includes(digest));
}

/** Each release describes the same rights to commands in its own words, so they must not stop a rolling upgrade. */
function hasRights(user: User, wanted: User, isSameRelease: boolean): boolean {
  const patterns = user.patterns.split(' ');
  const hasPattern = (each: string) => patterns.includes(each) || patterns.includes(each.startsWith('&') ? '&*' : '~*');
  const hasCommands = !isSameRelease || user.commands === '+@all' || user.commands === wanted.commands;
  return hasCommands && (wanted.patterns === '' || wanted.patterns.split(' ').every(hasPattern));
}

const MAX_NAMES = 3;

function namesText(names: readonly string[]): string {
  const more = names.length > MAX_NAMES ? ` and ${names.length - MAX_NAMES} more` : '';
  return `${names.slice(0, MAX_NAMES).join(', ').slice(0, 100)}${more}`;
}

/** What could not be compared. */
export function blindSpots(own: Likeness, master: Likeness, ownUser: string): readonly Advice[] {
  const unseen = [own, master].flatMap(({ users, hidden }) =>
    [users, hidden].flatMap((each) => (typeof each === 'string' ? each : [])),
  );
  if (unseen.length > 0) {
    const problem = `cannot be compared with the master, because one of them ${[...new Set(unseen)].join(', and ')}`;
    return [
      { problem, hint: `on each server, run and save: ACL SETUSER ${ownUser} +acl|users +acl|list +command|info` },
    ];
  }
  const [ours, theirs] = [own.users, master.users];
  if (own.release <= master.release || typeof ours === 'string' || typeof theirs === 'string') return [];
  const names = [...theirs].flatMap(([name, wanted]) =>
    name === ownUser || hasRights(ours.get(name) ?? wanted, wanted, true) ? [] : name,
  );
  const problem = `runs a newer release than the master, and may have other rights for the user ${namesText(names)}`;
  return names.length === 0 ? [] : [{ problem, hint: 'compare ACL LIST on both, and finish the upgrade' }];
}
