// Checks for what `bin/setup` cannot install. Each returns null, or what is missing with its remedy.

import { spawnSync } from 'node:child_process';
import { constants, statSync } from 'node:fs';
import { labObstacle } from '../../test/kit/lab/hosts/permission.js';
import { ROOT } from '../root.js';

const TIMEOUT_MS = 30_000;
/** A program that changes only its user keeps the group of the checkout. */
const READABLE = constants.S_IRGRP | constants.S_IROTH;

/** Being root is not enough in a container, so this creates a namespace to find out. */
export function namespaceObstacle(): string | null {
  const obstacle = labObstacle();
  if (obstacle !== null || succeeds('unshare', ['--net', '--mount', '--pid', '--fork', '--mount-proc', 'true']))
    return obstacle;
  return 'root cannot create namespaces here: use a virtual machine, or start the container with --privileged';
}

/** Some tests run programs from the checkout as other users. `isolate.sh` opens only the directories above it. */
export function privateCheckoutObstacle(): string | null {
  const isPublic = ['', 'package.json'].every((name) => (statSync(ROOT + name).mode & READABLE) === READABLE);
  return isPublic ? null : `other users cannot read the checkout: run umask 022 && chmod -R go+rX ${ROOT}`;
}

export function micromambaObstacle(): string | null {
  return succeeds('micromamba', ['--version']) ? null : 'micromamba is missing: install it in a directory on the PATH';
}

function succeeds(program: string, args: readonly string[]): boolean {
  return spawnSync(program, args, { stdio: 'ignore', timeout: TIMEOUT_MS }).status === 0;
}
