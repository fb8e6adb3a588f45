// Looks up the operating system user that owns the data directory.

import { statSync, type Stats } from 'node:fs';
import { AppError } from '../../../platform/errors.js';
import { userNamed, type NamedUser } from '../../../platform/users.js';
import type { PostgresSettings } from './keys.js';
import { workDirOf } from './site.js';

export type Owner = NamedUser;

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

/** Whether the directory belongs to the user, or its primary group may write there. */
export function isWritableBy({ uid, gid, mode }: Stats, owner: Owner): boolean {
  return uid === owner.uid || (gid === owner.gid && (mode & 0o020) !== 0);
}

/** Other programs trust every name in these directories, so the server's user must not get to write there. */
export function isSystemDirectory(path: string): boolean {
  return /^\/(?:|boot|etc|home|opt|root|run|usr|usr\/(?:local|lib|share)|var|var\/lib)$/.test(path);
}

/** For a data directory beside which the agent must not create its work directory. */
export function moveAdvice(dataDir: string, user: string): string {
  return `Stop the server, move the data into a subdirectory of a directory that belongs to ${user}, such as ${dataDir}/data, and start it there.`;
}
