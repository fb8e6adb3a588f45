// Finds the keepalived executable and its running process.

import { nodeFileSystem } from '../../../platform/files/file-system.js';
import { isExecutable } from '../../../platform/processes/executable.js';

const MAX_BYTES = 64;

/**
 * PID of the running keepalived, from its PID file; null if that process is not keepalived. A killed keepalived leaves
 * the file behind, and another program may have its PID now.
 */
export async function runningKeepalived(pidFile: string): Promise<number | null> {
  const pid = Number((await textOf(pidFile)).trim());
  if (!Number.isSafeInteger(pid) || pid <= 1) return null;
  const name = await textOf(`/proc/${pid}/comm`);
  return name.trim() === 'keepalived' ? pid : null;
}

function textOf(file: string): Promise<string> {
  return nodeFileSystem.readText(file, MAX_BYTES).catch(() => '');
}

/** Null if keepalived is not installed. Ignores PATH, which often omits the sbin directories. */
export function findKeepalived(): string | null {
  return ['/usr/sbin/keepalived', '/usr/local/sbin/keepalived', '/sbin/keepalived'].find(isExecutable) ?? null;
}
