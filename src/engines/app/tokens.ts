import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { AppError } from '../../platform/errors.js';
import { createDurableFile } from '../../platform/files/durable-file.js';
import { nodeFileSystem } from '../../platform/files/file-system.js';
import { oneByOne } from '../../platform/one-by-one.js';
import type { Home } from '../contract/engine-kind.js';

/** How many leaders one host can have under one table. */
const TOKENS_A_TABLE = 1_000_000;

/** The fencing tokens that this host has given out. A token is on disk before a program gets it. */
export class Tokens {
  /** 0 before the first one. */
  last = 0;
  readonly #file: string;
  readonly #inOrder = oneByOne();

  constructor({ directory, group }: Home) {
    this.#file = join(directory, `token-${group}`);
  }

  /** Throws AppError E_STATE_UNREADABLE. */
  async read(): Promise<void> {
    const text = existsSync(this.#file) ? await readFile(this.#file, 'utf8').catch(String) : '0\n';
    if (!/^\d{1,15}\n$/.test(text)) {
      throw new AppError('E_STATE_UNREADABLE', `${this.#file} cannot be read as a fencing token`, {
        hint: 'Wait until another host leads the group. Then remove the file, and start again.',
      });
    }
    this.last = Number(text);
  }

  /** A token that is higher than all before it, on any host: a leader on another host has a later table. */
  next(tableAge: number): Promise<number> {
    return this.#inOrder(async () => {
      const token = Math.max(tableAge * TOKENS_A_TABLE, this.last + 1);
      this.last = token;
      await createDurableFile({ fs: nodeFileSystem, file: this.#file }).replace(`${token}\n`);
      return token;
    });
  }
}
