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
import { identifier } from '../sql/session.js';
import type { Site } from './site.js';

const BEGIN = '# BEGIN Quorate. It rewrites these lines; put your own below them.';
const END = '# END Quorate';
const FENCE = ['local all all reject', 'host all all all reject'];
/** No such role exists. The server asks it for a password only while the fence is in force. */
export const FENCE_TEST_USER = 'quorate_fence_test';
const BLOCK = /^# BEGIN Quorate.*?^# END Quorate\n/ms;

/** The rules that let the agent, the monitors and the standbys in. `members` have the form `host:port`. */
export function rulesOf({ owner, login, settings }: Site, members: readonly string[]): readonly string[] {
  const hosts = members.map((member) => splitAddress(member).host).filter((host) => isIP(host) !== 0);
  // On one machine all connections come from its first loopback address.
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

/** Whether the file refuses all clients. */
export function isHbaClosed(file: string): boolean {
  return blockIn(file).includes(`\n ${FENCE[0]}`);
}

/** Whether the file begins with these rules. */
export function hasRules(file: string, rules: readonly string[]): boolean {
  return [true, false].some((isClosed) => readFileSync(file, 'latin1').startsWith(blockOf(rules, isClosed)));
}

/**
 * Makes the file begin with the rules. If `isClosed`, two of them refuse all clients. To open or close, only
 * three characters are changed in place: that works on a full disk, waits for no disk, and can never leave half a file.
 * @returns whether the file was changed
 */
export function writeHba(file: string, rules: readonly string[], isClosed: boolean): boolean {
  const [text, block] = [readFileSync(file, 'latin1'), blockOf(rules, isClosed)];
  if (text.startsWith(block)) return false;
  if (text.startsWith(blockOf(rules, !isClosed)))
    withFile(file, 'r+', (handle) => writeSync(handle, block, 0, 'latin1'));
  else replace(realpathSync(file), text, `${block}${text.replace(BLOCK, '')}`);
  return true;
}

function blockOf(rules: readonly string[], isClosed: boolean): string {
  return [BEGIN, ...rules.map((rule) => (isClosed ? rule.replace(/^#/, ' ') : rule)), END, ''].join('\n');
}

function blockIn(file: string): string {
  return BLOCK.exec(readFileSync(file, 'latin1'))?.[0] ?? '';
}

/** An editor empties the file before it writes. What it writes then would go into a file that is gone. */
function replace(file: string, found: string, text: string): void {
  const temporary = `${file}.quorate`;
  writeFileSync(temporary, text, { encoding: 'latin1', mode: 0o600 });
  // The umask of the agent would narrow a mode that is given at the creation.
  chmodSync(temporary, statSync(file).mode);
  withFile(temporary, 'r', fsyncSync);
  if (found === '' || readFileSync(file, 'latin1') !== found) throw new Error(`somebody is writing ${file}`);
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
