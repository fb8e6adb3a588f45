// Real file systems for the hosts of the PostgreSQL lab, which can fill up and hang.

import { chownSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { runTool } from '../hosts/system-tool.js';
import type { Files } from './host-files.js';

/** Mounts a new ext4 file system on a directory, with its present content. */
export function mountDisk({ dir, server }: Files, path: string, megabytes: number): void {
  const image = join(dir, 'disk.img');
  mkdirSync(path, { recursive: true });
  runTool('mkfs.ext4', ['-q', '-m', '0', '-d', path, image, `${megabytes}M`]);
  runTool('mount', ['-o', 'loop', image, path]);
  runTool('rmdir', [join(path, 'lost+found')]);
  chownSync(path, server.owner.uid, server.owner.gid);
}

/** Every write then waits in the kernel, where no signal ends it. Returns the function that lets them continue. */
export function freeze(path: string): () => void {
  let isFrozen = true;
  runTool('fsfreeze', ['--freeze', path]);
  return () => {
    if (isFrozen) runTool('fsfreeze', ['--unfreeze', path]);
    isFrozen = false;
  };
}
