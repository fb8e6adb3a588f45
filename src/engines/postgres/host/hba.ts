// Generates and edits Quorate's block at the top of pg_hba.conf.

import {
  chmodSync,
  closeSync,
  fsyncSync,
  openSync,
  readFileSync,
  realpathSync,
  renameSync,
  statSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { isIP } from 'node:net';
import { isLoopback, splitAddress } from '../../../platform/endpoint/host-port.js';
import { addressesOf } from '../../../platform/endpoint/resolver.js';
import { identifier } from '../sql/session.js';
import type { Site } from './site.js';

const BEGIN = '# BEGIN Quorate. It rewrites these lines; put your own below them.';
const RELEASED = '# BEGIN Quorate. It no longer manages this server, but the standbys log in by these rules.';
const END = '# END Quorate';
const FENCE = ['local all all reject', 'host all all all reject'];
/** A nonexistent role. The server requests its password only while the fence is in effect. */
export const FENCE_TEST_USER = 'quorate_fence_test';
const BLOCK = /^# BEGIN Quorate.*?^# END Quorate\n/ms;

/** The rules that admit the agent, the monitors and the standbys. `members` are `host:port`. */
export function rulesOf({ owner, login, settings }: Site, members: readonly string[]): readonly string[] {
  const hosts = members.flatMap((member) => addressesOf(splitAddress(member).host, login.resolver));
  // Connections between loopback addresses originate from 127.0.0.1.
  const sources = new Set(hosts.some(isLoopback) ? [...hosts, '127.0.0.1'] : hosts);
  const networks = [
    ...[...sources].toSorted().map((host) => `${host}/${isIP(host) === 4 ? 32 : 128}`),
    ...settings.allow_from,
  ];
  const type = login.tls === null ? 'host' : 'hostssl';
  return [
    `local postgres ${identifier(owner)} peer`,
    ...networks.map((network) => `${type} postgres,replication ${identifier(login.user)} ${network} scram-sha-256`),
    ...[`local all ${FENCE_TEST_USER} password`, ...FENCE].map((rule) => `#${rule}`),
    `local all ${FENCE_TEST_USER} reject`,
    `local all ${identifier(owner)} peer`,
  ];
}

export function isHbaFenced(file: string): boolean {
  return blockIn(file).includes(`\n ${FENCE[0]}`);
}

/** A shared rule for all users must not admit the group's role, which can read every file, from other hosts. */
export function sharedRulesOf({ login, settings: { pg_hba } }: Site): readonly string[] {
  return pg_hba.length === 0 ? [] : [`host all,replication ${identifier(login.user)} all reject`, ...pg_hba];
}

/** The rules of `postgres.pg_hba`, which end the block. */
export function sharedRulesIn(file: string): readonly string[] {
  return networkRules(blockIn(file).split(`${FENCE_TEST_USER} reject`)[1] ?? '');
}

function networkRules(text: string): readonly string[] {
  return text.split('\n').filter((rule) => rule.startsWith('host'));
}

/** Whether the file begins with these rules. */
export function hasRules(file: string, rules: readonly string[]): boolean {
  return [true, false].some((isFenced) =>
    readFileSync(file, 'latin1').startsWith(blockOf([...rules, ...sharedRulesIn(file)], isFenced)),
  );
}

/**
 * Puts the rules at the top of the file, and returns whether it changed. Toggling the fence overwrites three characters
 * in place, which works on a full disk, needs no fsync, and cannot leave a partial file.
 */
export function writeHba(file: string, rules: readonly string[], isFenced: boolean): boolean {
  const [text, block] = [readFileSync(file, 'latin1'), blockOf(rules, isFenced)];
  if (text.startsWith(block)) return false;
  if (text.startsWith(blockOf(rules, !isFenced)))
    withFile(file, 'r+', (handle) => writeSync(handle, block, 0, 'latin1'));
  else replace(realpathSync(file), text, `${block}${text.replace(BLOCK, '')}`);
  return true;
}

/** Reduces the block to the rules that admit the standbys and the applications. */
export function releaseHba(file: string): void {
  const text = readFileSync(file, 'latin1');
  const released = text.replace(BLOCK, (block) => [RELEASED, ...networkRules(block), END, ''].join('\n'));
  if (released !== text) replace(realpathSync(file), text, released);
}

function blockOf(rules: readonly string[], isFenced: boolean): string {
  return [BEGIN, ...rules.map((rule) => (isFenced ? rule.replace(/^#/, ' ') : rule)), END, ''].join('\n');
}

function blockIn(file: string): string {
  return BLOCK.exec(readFileSync(file, 'latin1'))?.[0] ?? '';
}

/** Editors truncate a file before writing it. Replacing it at that moment would lose their output. */
function replace(file: string, found: string, text: string): void {
  const temporary = `${file}.quorate`;
  writeFileSync(temporary, text, { encoding: 'latin1', mode: 0o600 });
  // A mode passed at creation would be masked by the agent's umask.
  chmodSync(temporary, statSync(file).mode);
  withFile(temporary, 'r', fsyncSync);
  if (found === '' || readFileSync(file, 'latin1') !== found) throw new Error(`another process is writing ${file}`);
  renameSync(temporary, file);
}

function withFile(file: string, flags: string, use: (handle: number) => unknown): void {
  const handle = openSync(file, flags);
  try {
    use(handle);
  } finally {
    closeSync(handle);
  }
}
