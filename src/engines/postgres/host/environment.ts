// The environment of the programs that the agent starts. A server that another supervisor has started may depend on that
// supervisor's variables, as an `archive_command` does on the credentials of an object store.

import { statSync } from 'node:fs';
import { join } from 'node:path';
import { readOrEmpty } from '../../../platform/files/optional-file.js';
import { readPidFile } from './data-directory.js';
import type { Site } from './site.js';

export type Environment = Readonly<Record<string, string>>;

/** These describe one start or one login, or would redirect PostgreSQL's client programs. */
const NOT_KEPT =
  /^(?:PG(?!BACKREST_)|LC_|LANG|SSH_|SUDO_|XDG_|SYSTEMD_|LISTEN_|WATCHDOG_|MEMORY_PRESSURE_|PATRONI_|QUORATE_|(?:_|PWD|OLDPWD|SHLVL|TERM|LS_COLORS|INVOCATION_ID|JOURNAL_STREAM|NOTIFY_SOCKET|RUNTIME_DIRECTORY)$)/;

/** Has one `NAME=value` on each line. `ts setup` or `ts join` writes it, and the operator may edit it. */
export function environmentFile({ workDir }: Pick<Site, 'workDir'>): string {
  return join(workDir, 'environment');
}

/** The locale is C, because the agent parses the programs' messages. */
export function programEnvironment(site: Pick<Site, 'workDir'>): Environment {
  const saved = variablesIn(readOrEmpty(environmentFile(site)).split('\n'));
  return { PATH: '/usr/local/bin:/usr/bin:/bin', ...saved, LC_ALL: 'C' };
}

/**
 * The variables of the running server that its next start needs too. None if the server is stopped. The server's user
 * could put any process in the PID file, so only one with that `uid` is read.
 */
export function serverEnvironment(site: Pick<Site, 'dataDir'>, uid = process.geteuid?.()): Environment {
  const file = `/proc/${readPidFile(site)?.pid}/environ`;
  const isOwn = statSync(file, { throwIfNoEntry: false })?.uid === uid;
  return variablesIn(isOwn ? readOrEmpty(file).split('\0') : []);
}

function variablesIn(assignments: readonly string[]): Environment {
  const pairs = assignments.flatMap((each) => {
    const [, name, value = ''] = /^(\w+)=(.*)$/.exec(each) ?? [];
    return name === undefined || NOT_KEPT.test(name) ? [] : [[name, value] as const];
  });
  return Object.fromEntries(pairs);
}
