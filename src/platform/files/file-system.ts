import * as promises from 'node:fs/promises';
import { constants } from 'node:fs';
import { dirname } from 'node:path';

/** The disk operations of the store. A test can make each of them fail. */
export interface FileSystem {
  /** Refuses a path that is no regular file, and a file that is larger than the limit. */
  readText(file: string, maxBytes: number): Promise<string>;
  /** Creates `file` with mode 600, fills it and waits until it is on disk. Replaces an existing file. */
  writeDurably(file: string, text: string): Promise<void>;
  /**
   * Opens a file for entries, and makes it if it is missing: mode 600, filled with zeros up to its size, and on disk.
   * Leaves nothing behind when there is no room for it.
   */
  openSized(file: string, bytes: number): Promise<OpenFile>;
  rename(from: string, to: string): Promise<void>;
  /** A second name for a file; fails with EEXIST when the name is taken. */
  link(existing: string, name: string): Promise<void>;
  /** No error when there is no such file. */
  remove(file: string): Promise<void>;
  /** Creates the directory and its missing parents with mode 700. */
  makeDirectory(directory: string): Promise<void>;
  /** Waits until the names in a directory are on disk. */
  syncDirectory(directory: string): Promise<void>;
}

/** A file that stays open. */
export interface OpenFile {
  /** Writes at this place, and waits until it is on disk: one flush. */
  writeDurably(bytes: Buffer, at: number): Promise<void>;
  /** False when the file was removed or replaced, so that a restart would not find it. */
  isInPlace(): Promise<boolean>;
  close(): Promise<void>;
}

export const nodeFileSystem: FileSystem = {
  readText,
  writeDurably,
  openSized,
  rename: (from, to) => promises.rename(from, to),
  link: (existing, name) => promises.link(existing, name),
  remove: (file) => promises.rm(file, { force: true }),
  makeDirectory: async (directory) => {
    await promises.mkdir(directory, { recursive: true, mode: 0o700 });
  },
  syncDirectory: async (directory) => {
    const handle = await promises.open(directory, constants.O_RDONLY);
    try {
      await handle.sync();
    } finally {
      await handle.close();
    }
  },
};

async function readText(file: string, maxBytes: number): Promise<string> {
  const handle = await promises.open(file, constants.O_RDONLY | constants.O_NONBLOCK);
  try {
    const stat = await handle.stat();
    if (!stat.isFile()) throw new Error('it is not a regular file');
    if (stat.size > maxBytes) throw new Error(`it is larger than ${maxBytes} bytes`);
    return await handle.readFile('utf8');
  } finally {
    await handle.close();
  }
}

async function writeDurably(file: string, text: string): Promise<void> {
  await promises.rm(file, { force: true });
  const handle = await promises.open(file, 'wx', 0o600);
  try {
    await handle.writeFile(text);
    await handle.sync();
  } finally {
    await handle.close();
  }
}

async function openSized(file: string, bytes: number): Promise<OpenFile> {
  const handle = await promises.open(file, constants.O_RDWR | constants.O_CREAT, 0o600);
  try {
    if ((await handle.stat()).size < bytes) {
      await handle.writeFile(Buffer.alloc(bytes));
      await handle.sync();
      await nodeFileSystem.syncDirectory(dirname(file));
    }
  } catch (error) {
    await handle.close();
    await promises.rm(file, { force: true });
    throw error;
  }
  return {
    writeDurably: async (text, at) => {
      await handle.write(text, 0, text.length, at);
      await handle.datasync();
    },
    isInPlace: async () => {
      const named = await promises.stat(file).catch(() => null);
      return named !== null && named.ino === (await handle.stat()).ino;
    },
    close: () => handle.close(),
  };
}
