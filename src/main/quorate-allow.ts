// The program quorate-allow. Root runs it before each start of the monitor.
import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, renameSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { ownInterfaces } from '../platform/endpoint/own-address.js';
import { allowlistOf } from '../config/allowlist.js';
import type { GroupConfig } from '../config/config.js';
import { readConfig } from '../config/read.js';

/**
 * Writes the list of what the privileged programs may change into `file`, and makes the directories of the member sockets
 * below `members`. Throws AppError E_CONFIG or E_CONFIG_FILE for a wrong configuration.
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
