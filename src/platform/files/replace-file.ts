// Replaces a file that belongs to the operator.

import { open, realpath, rename, rm, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { nodeFileSystem } from './file-system.js';

/** Atomic and durable. Follows a symbolic link, and preserves the owner and mode. `newMode` is for a new file. */
export async function replaceKeepingOwner(named: string, text: string, newMode: number): Promise<void> {
  const file = await realpath(named).catch(() => named);
  const temporary = `${file}.quorate-new`;
  const before = await stat(file).catch(() => null);
  try {
    await rm(temporary, { force: true });
    const handle = await open(temporary, 'wx', 0o600);
    try {
      await handle.writeFile(text);
      if (before !== null) await handle.chown(before.uid, before.gid);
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
