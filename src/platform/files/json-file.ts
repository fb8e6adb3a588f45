// A small JSON file that is read once and saved in the background, for knowledge that a monitor can also start without.

import { readFileSync } from 'node:fs';
import type * as z from 'zod/mini';
import { CoalescingWriter } from './coalescing-writer.js';
import { DurableFile } from './durable-file.js';
import type { FileSystem } from './file-system.js';

export interface JsonFileOptions<T> {
  readonly file: string;
  readonly fs: FileSystem;
  readonly schema: z.ZodMiniType<T>;
  /** Called for the first of consecutive failures to save. */
  readonly onError: (error: unknown) => void;
}

export class JsonFile<T> {
  readonly #options: JsonFileOptions<T>;
  readonly #writer = new CoalescingWriter((value: T) => this.#write(value));
  #latest: T | null = null;
  #hasFailed = false;

  constructor(options: JsonFileOptions<T>) {
    this.#options = options;
  }

  /** Null if the file is missing or damaged. */
  read(): T | null {
    const { file, schema } = this.#options;
    try {
      return schema.parse(JSON.parse(readFileSync(file, 'utf8')));
    } catch {
      return null;
    }
  }

  /** The value is serialized when its turn comes. Must not be called after `close`. */
  save(value: T): void {
    this.#latest = value;
    void this.#writer.write(value);
  }

  /** Saves the latest value again if that has failed. */
  retry(): void {
    if (this.#hasFailed && this.#latest !== null) this.save(this.#latest);
  }

  settled(): Promise<void> {
    return this.#writer.settled();
  }

  close(): Promise<void> {
    return this.#writer.close();
  }

  async #write(value: T): Promise<void> {
    const { fs, file } = this.#options;
    const durable = new DurableFile({ fs, file });
    try {
      await durable.prepare();
      await durable.replace(`${JSON.stringify(value)}\n`);
      this.#hasFailed = false;
    } catch (error) {
      if (!this.#hasFailed) this.#options.onError(error);
      this.#hasFailed = true;
    }
  }
}
