import { execFileSync } from 'node:child_process';
import { statSync } from 'node:fs';
import { AppError } from '../../../platform/errors.js';
import type { PostgresSettings } from './keys.js';
import { workDirOf } from './site.js';

/** A user of the system. */
export interface Owner {
  readonly name: string;
  readonly uid: number;
  readonly gid: number;
}

/** The user as whom PostgreSQL runs. Throws AppError E_STATE_UNREADABLE when the data directory does not tell. */
export function ownerOf(settings: PostgresSettings): Owner {
  const { data_dir: dataDir } = settings;
  // The data directory is missing for a moment while a clone takes its place.
  const found =
    statSync(dataDir, { throwIfNoEntry: false }) ?? statSync(workDirOf(settings), { throwIfNoEntry: false });
  if (found?.isDirectory() !== true || found.uid === 0) {
    const problem = found === undefined ? 'does not exist' : 'is no directory of the user of PostgreSQL';
    throw new AppError('E_STATE_UNREADABLE', `postgres.data_dir: ${dataDir} ${problem}`, {
      hint: `For a new standby run: install -d -o postgres -g postgres -m 700 ${dataDir}`,
    });
  }
  return userNamed(String(found.uid));
}

/** The user with this name or number. Throws if there is none. */
export function userNamed(key: string): Owner {
  const [name = '', , uid, gid] = execFileSync('/usr/bin/getent', ['passwd', key], { encoding: 'utf8' }).split(':');
  return { name, uid: Number(uid), gid: Number(gid) };
}

/** Runs a function with the rights of another user, if this process is root. It must not wait for anything. */
export function asUser<T>(uid: number, run: () => T): T {
  if (process.geteuid?.() !== 0) return run();
  process.seteuid?.(uid);
  try {
    return run();
  } finally {
    process.seteuid?.(0);
  }
}
