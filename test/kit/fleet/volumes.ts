// A pair of simulated volumes. Host 1 is the initial master.

import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Fleet, GroupKeys } from './fleet.js';

const PROGRAMS = ['check', 'position', 'promote', 'follow', 'fence', 'unfence'];

export const VOLUME_SCRIPT = join(import.meta.dirname, 'simulated-volume');

/** `script` is the path of `VOLUME_SCRIPT` on the hosts, and `root` the directory for their copies. */
export function volumeGroup(servers: readonly [string, string], script: string, root: string): GroupKeys {
  return {
    name: 'volume',
    engine: 'command',
    servers: [...servers],
    virtual_addresses: [{ address: servers[0].replace(/\d+$/, '101/32'), interface: 'eth0' }],
    command: Object.fromEntries(PROGRAMS.map((name) => [name, [script, name, root]])),
  };
}

export class Volumes {
  readonly group: GroupKeys;
  readonly #fleet: Fleet;

  constructor(fleet: Fleet) {
    this.#fleet = fleet;
    this.group = volumeGroup([fleet.address(1), fleet.address(2)], VOLUME_SCRIPT, join(fleet.dir, 'volumes'));
    for (const n of [1, 2]) mkdirSync(this.path(n, 'data'), { recursive: true });
    writeFileSync(this.path(2, 'follows'), `${fleet.address(1)}:2049\n`);
  }

  path(n: number, ...names: readonly string[]): string {
    return join(this.#fleet.dir, 'volumes', this.#fleet.address(n), ...names);
  }

  /** The hosts on which clients can write. */
  exported(): readonly number[] {
    return [1, 2].filter((n) => existsSync(this.path(n, 'export')));
  }

  /** Whether a host accepted the file. */
  write(name: string): boolean {
    try {
      writeFileSync(this.path(this.exported()[0] ?? 1, 'export', name), name);
      return true;
    } catch {
      return false;
    }
  }
}
