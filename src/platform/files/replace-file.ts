// Replaces a file that belongs to the operator.

import { open, realpath, rename, rm, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { nodeFileSystem } from './file-system.js';

/** Atomic and durable. Follows a symbolic link, and preserves the owner and mode. The others are for a new file. */
export async function replaceKeepingOwner(
  named: string,
  text: string | Buffer,
  newMode: number,
  newOwner?: { readonly uid: number; readonly gid: number },
): Promise<void> {
  const file = await realpath(named).catch(() => named);
  const temporary = `${file}.quorate-new`;
  const before = await stat(file).catch(() => null);
  try {
    await rm(temporary, { force: true });
    const handle = await open(temporary, 'wx', 0o600);
    try {
      await handle.writeFile(text);
      const owner = before ?? newOwner;
      if (owner !== undefined) await handle.chown(owner.uid, owner.gid);
      await handle.chmod(before === null ? newMode : before.mode & 0o777);
      await handle.sync();
    } finally {
      await handle.close();
    }
    await rename(temporary, file);
    await nodeFileSystem.syncDirectory(dirname(file));
  } catch (error) {
    await rm(temporary, { force: true }).catch(() => undefined);
    throw error;
  }
}
