// Lets the monitor use the certificates and scripts of a server or a Sentinel: in place if it may, otherwise as a copy.

import { isUtf8 } from 'node:buffer';
import { spawnSync } from 'node:child_process';
import { readFileSync, realpathSync } from 'node:fs';
import { basename } from 'node:path';
import { refusal } from '../../../engines/redis/setup/sentinel-group.js';
import { findUser } from '../../../platform/users.js';
import type { Host } from './host.js';

export class BorrowedFiles {
  readonly #host: Host;
  readonly #prefix: string;
  /** By the path of the original. */
  readonly #copies = new Map<string, string>();

  /** The names of the copies begin with `prefix`. */
  constructor(host: Host, prefix: string) {
    this.#host = host;
    this.#prefix = prefix;
  }

  /** Returns the path for quorate.yaml. The file must exist. */
  place(path: string, readers: 'monitor' | 'program'): string {
    if (isUsableByMonitor(path, readers === 'program' ? '-x' : '-r')) return path;
    const content = readFileSync(path);
    if (!isUtf8(content))
      throw refusal(`the user quorate cannot use ${path}`, 'Move it to /usr/local/bin, with mode 755.');
    const copies = this.#copies;
    const isTaken = [...copies.keys()].some((other) => other !== path && basename(other) === basename(path));
    const name = copies.get(path) ?? `${this.#prefix}-${isTaken ? `${copies.size}-` : ''}${basename(path)}`;
    copies.set(path, this.#host.plan(name, content.toString(), readers));
    return this.#host.path(name);
  }

  /** Like `place`, for the paths in a mapping. */
  placeAll(files: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
    return Object.fromEntries(Object.entries(files).map(([key, path]) => [key, this.place(path, 'monitor')]));
  }

  /** What the operator must know about the copies, one sentence each. */
  checks(): readonly string[] {
    return [...this.#copies].map(
      ([path, copy]) => `Check: the monitor cannot use ${path}; from now on, update its copy ${copy}`,
    );
  }
}

/** The directories that quorated.service hides. */
const HIDDEN = /^\/(?:home|root|run\/user|tmp|var\/tmp)\//;

function isUsableByMonitor(path: string, test: '-r' | '-x'): boolean {
  if (HIDDEN.test(path) || HIDDEN.test(realpathSync(path))) return false;
  const user = process.getuid?.() === 0 ? findUser('quorate') : null;
  return spawnSync('test', ['-r', path, '-a', test, path], { ...user }).status === 0;
}
