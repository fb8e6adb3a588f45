// The file operations on which durability depends, behind an interface so that tests can inject faults.

import * as promises from 'node:fs/promises';
import { constants, type Stats } from 'node:fs';
import { dirname } from 'node:path';

export interface FileSystem {
  /** Rejects anything but a regular file of at most `maxBytes`. */
  readText(file: string, maxBytes: number): Promise<string>;
  /** Replaces the file with a new one of mode 600 and fsyncs it. */
  writeDurably(file: string, text: string): Promise<void>;
  /** Creates the file with mode 600 if necessary. A power cut may lose the text. */
  append(file: string, text: string): Promise<void>;
  /** Opens a fixed-size file, preallocating it with zeros if necessary. Removes the file if that fails. */
  openSized(file: string, bytes: number): Promise<OpenFile>;
  rename(from: string, to: string): Promise<void>;
  /** Creates a hard link; fails with EEXIST if the name is taken. */
  link(existing: string, name: string): Promise<void>;
  /** Succeeds if the file does not exist. */
  remove(file: string): Promise<void>;
  /** Creates the directory and its missing parents with mode 700. */
  makeDirectory(directory: string): Promise<void>;
  syncDirectory(directory: string): Promise<void>;
}

export interface OpenFile {
  /** Writes at an offset, with a single fdatasync. */
  writeDurably(bytes: Buffer, at: number): Promise<void>;
  /** False if the file has been unlinked or replaced, so that a restart would not find it. */
  isInPlace(): Promise<boolean>;
  close(): Promise<void>;
}

export const nodeFileSystem: FileSystem = {
  readText,
  writeDurably,
  append: (file, text) => promises.appendFile(file, text, { mode: 0o600 }),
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
  let stat: Stats;
  try {
    stat = await handle.stat();
    if (stat.size < bytes) {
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
    isInPlace: async () => (await promises.stat(file).catch(() => null))?.ino === stat.ino,
    close: () => handle.close(),
  };
}
