// Atomic, crash-safe file replacement: write a temporary file, fsync it, rename it, and fsync the directory.

import { dirname } from 'node:path';
import type { FileSystem } from './file-system.js';
import { AppError, errorCode, errorMessage } from '../errors.js';

export class DurableFile {
  readonly #fs: FileSystem;
  readonly #file: string;

  constructor({ fs, file }: { fs: FileSystem; file: string }) {
    this.#fs = fs;
    this.#file = file;
  }

  /** Creates the parent directory if necessary. */
  async prepare(): Promise<void> {
    const directory = dirname(this.#file);
    await this.#fs.makeDirectory(directory).catch((error: unknown) => {
      throw writeError(directory, error);
    });
  }

  /** Resolves once both the content and the directory entry are on disk. */
  async replace(text: string): Promise<void> {
    // The name is fixed, so the next write cleans up after a crash.
    const temporary = `${this.#file}.tmp`;
    try {
      await this.#fs.writeDurably(temporary, text);
      await this.#fs.rename(temporary, this.#file);
      await this.#fs.syncDirectory(dirname(this.#file));
    } catch (error) {
      const leftover = await this.#fs.remove(temporary).then(
        () => '',
        () => `; ${temporary} could not be removed`,
      );
      throw writeError(this.#file, error, leftover);
    }
  }
}

/** An E_STATE_WRITE error with a hint that matches the errno. */
export function writeError(file: string, cause: unknown, addition = ''): AppError {
  const reason = errorMessage(cause);
  const hint = WRITE_HINTS.get(errorCode(cause)) ?? 'This monitor does not vote until the file is writable.';
  return new AppError('E_STATE_WRITE', `cannot write ${file}: ${reason}${addition}`, { cause, hint });
}

const WRITE_HINTS: ReadonlyMap<string, string> = new Map([
  ['ENOSPC', 'The disk is full: free some space. Until then this monitor does not vote.'],
  ['EDQUOT', 'The disk quota is exceeded: free some space. Until then this monitor does not vote.'],
  ['EROFS', 'The file system is read-only: mount it writable. Until then this monitor does not vote.'],
  ['EACCES', 'Grant the service user write access to the directory. Until then this monitor does not vote.'],
  ['EPERM', 'Grant the service user write access to the directory. Until then this monitor does not vote.'],
]);
