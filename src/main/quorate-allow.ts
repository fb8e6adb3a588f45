// The entry point of `quorate-allow`, which root runs before each start of the monitor, and when permits arrive.
import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, renameSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { ownInterfaces } from '../platform/endpoint/own-address.js';
import { allowlistLinesOf, allowlistOf } from '../config/allowlist.js';
import type { GroupConfig } from '../config/config.js';
import { permittedBy, readPermits } from '../config/permits.js';
import { readHostFile } from '../config/read.js';

/**
 * Writes the privileged helpers' allowlist to `file`, and creates the member socket directories under `members`. The
 * list has what the configuration file names, and what root has signed on any host of the cluster.
 * @throws AppError E_CONFIG, E_CONFIG_FILE
 */
export function allow(configFile: string, file: string, members?: string): void {
  const hostFile = readHostFile(configFile, { hostName: hostname() });
  const { config } = hostFile;
  const permitted = allowlistLinesOf(permittedBy(hostFile, readPermits(config)), config);
  // A reload and the path unit may run this at the same time.
  const draft = `${file}.${process.pid}`;
  writeFileSync(draft, allowlistOf(config, ownInterfaces()) + permitted.map((line) => `${line}\n`).join(''));
  chmodSync(draft, 0o644);
  renameSync(draft, file);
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
