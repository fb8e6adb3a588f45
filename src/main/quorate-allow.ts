// The entry point of `quorate-allow`, which root runs before each start of the monitor.
import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, renameSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { ownInterfaces } from '../platform/endpoint/own-address.js';
import { allowlistOf } from '../config/allowlist.js';
import type { GroupConfig } from '../config/config.js';
import { readConfig } from '../config/read.js';

/**
 * Writes the privileged helpers' allowlist to `file`, and creates the member socket directories under `members`.
 * @throws AppError E_CONFIG, E_CONFIG_FILE
 */
export function allow(configFile: string, file: string, members?: string): void {
  const config = readConfig(configFile, { hostName: hostname() });
  writeFileSync(`${file}.new`, allowlistOf(config, ownInterfaces()));
  chmodSync(`${file}.new`, 0o644);
  renameSync(`${file}.new`, file);
  if (members !== undefined) for (const group of config.groups) makeMemberDirectory(members, group);
}

/** Only the monitor, root and the Unix group of an application can enter its directory. */
function makeMemberDirectory(members: string, { name, engine }: GroupConfig): void {
  if (engine !== 'app' && engine !== 'command') return;
  const unixGroup = `quorate-app-${name}`;
  const isShared = engine === 'app' && spawnSync('getent', ['group', unixGroup]).status === 0;
  execFileSync('install', ['-d', '-m', '755', members]);
  execFileSync('install', [
    '-d',
    '-m',
    '750',
    '-o',
    'quorate',
    '-g',
    isShared ? unixGroup : 'root',
    `${members}/${name}`,
  ]);
}
