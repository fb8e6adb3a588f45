// Looks up, and acts as, the operating system user that owns the data directory.

import { execFileSync } from 'node:child_process';
import { statSync } from 'node:fs';
import { AppError } from '../../../platform/errors.js';
import type { PostgresSettings } from './keys.js';
import { workDirOf } from './site.js';

export interface Owner {
  readonly name: string;
  readonly uid: number;
  readonly gid: number;
}

/** Throws E_STATE_UNREADABLE if the data directory is missing or owned by root. */
export function ownerOf(settings: PostgresSettings): Owner {
  const { data_dir: dataDir } = settings;
  // The data directory is briefly missing while a clone replaces it.
  const found =
    statSync(dataDir, { throwIfNoEntry: false }) ?? statSync(workDirOf(settings), { throwIfNoEntry: false });
  if (found?.isDirectory() !== true || found.uid === 0) {
    const problem = found === undefined ? 'does not exist' : 'is not a directory owned by the PostgreSQL user';
    throw new AppError('E_STATE_UNREADABLE', `postgres.data_dir: ${dataDir} ${problem}`, {
      hint: `For a new standby run: install -d -o postgres -g postgres -m 700 ${dataDir}`,
    });
  }
  return userNamed(String(found.uid));
}

/** Accepts a name or a UID. Throws if there is no such user. */
export function userNamed(key: string): Owner {
  const [name = '', , uid, gid] = execFileSync('/usr/bin/getent', ['passwd', key], { encoding: 'utf8' }).split(':');
  return { name, uid: Number(uid), gid: Number(gid) };
}

/** Switches the effective UID for the call, if this process is root. `run` must be synchronous. */
export function asUser<T>(uid: number, run: () => T): T {
  if (process.geteuid?.() !== 0) return run();
  process.seteuid?.(uid);
  try {
    return run();
  } finally {
    process.seteuid?.(0);
  }
}
