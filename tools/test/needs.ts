// Checks for what `bin/setup` cannot install. Each returns null, or what is missing with its remedy.

import { spawnSync } from 'node:child_process';
import { labObstacle } from '../../test/kit/lab/hosts/permission.js';

const TIMEOUT_MS = 30_000;

/** Being root is not enough in a container, so this creates a namespace to find out. */
export function namespaceObstacle(): string | null {
  const obstacle = labObstacle();
  if (obstacle !== null || succeeds('unshare', ['--net', '--mount', '--pid', '--fork', '--mount-proc', 'true']))
    return obstacle;
  return 'root cannot create namespaces here: use a virtual machine, or start the container with --privileged';
}

export function micromambaObstacle(): string | null {
  return succeeds('micromamba', ['--version']) ? null : 'micromamba is missing: install it in a directory on the PATH';
}

function succeeds(program: string, args: readonly string[]): boolean {
  return spawnSync(program, args, { stdio: 'ignore', timeout: TIMEOUT_MS }).status === 0;
}
