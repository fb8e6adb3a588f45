// Reads the configuration from disk.

import { closeSync, constants, fstatSync, openSync, readSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { AppError, errorMessage } from '../platform/errors.js';
import { isOwnHost, ownInterfaces } from '../platform/endpoint/own-address.js';
import type { MonitorConfig } from './config.js';
import { loadHostFile, type HostFile } from './load.js';
import { restrictCommand, type ReferencedFile } from './file/referenced-files.js';

/** Also applies to referenced files. */
const MAX_FILE_BYTES = 4 * 1024 * 1024;

/** What the file alone describes. Throws like `readHostFile`. */
export function readConfig(file: string, host: { hostName: string }): MonitorConfig {
  return readHostFile(file, host).config;
}

/**
 * Referenced files are relative to the directory of `file`.
 * @throws AppError E_CONFIG_FILE if the file is unreadable, E_CONFIG if it is invalid
 */
export function readHostFile(file: string, { hostName }: { hostName: string }): HostFile {
  const main = readConfigFile(file, 'Specify a readable file with --config; conf/quorate.yaml shows every key.');
  const directory = dirname(resolve(file));
  const interfaces = ownInterfaces();
  const referencedTexts = new Set<string>();
  const readReferencedFile = (path: string) => {
    const file = readWhole(resolve(directory, path));
    referencedTexts.add(file.text.trim());
    return file;
  };
  const loaded = loadHostFile(main.text, file, {
    hostName,
    isOwnAddress: (host) => isOwnHost(host, hostName, interfaces),
    readReferencedFile,
  });
  const { config } = loaded;
  const passwords = [
    config.password,
    ...config.groups.map(({ auth }) => (auth?.file === undefined ? (auth?.password ?? null) : null)),
  ];
  const holdsPassword = passwords.some((password) => password !== null && !referencedTexts.has(password));
  if (!holdsPassword || !main.isWorldAccessible) return loaded;
  const warning = `${file} contains a password and is world-readable; run: ${restrictCommand(file)}`;
  return { ...loaded, config: { ...config, warnings: [...config.warnings, warning] } };
}

/** @throws AppError E_CONFIG_FILE, with this hint. */
export function readConfigFile(file: string, hint: string): ReferencedFile {
  try {
    return readWhole(file);
  } catch (cause) {
    const reason = errorMessage(cause);
    throw new AppError('E_CONFIG_FILE', `cannot read the configuration ${file}: ${reason}`, { cause, hint });
  }
}

const NON_BLOCKING = constants.O_RDONLY | constants.O_NONBLOCK;

/** Opens without blocking, so that a FIFO cannot stall startup. */
export function readWhole(file: string): ReferencedFile {
  const handle = openSync(file, NON_BLOCKING);
  try {
    const stat = fstatSync(handle);
    if (!stat.isFile()) throw new Error(`${file} is ${stat.isDirectory() ? 'a directory' : 'not a regular file'}`);
    if (stat.size > MAX_FILE_BYTES) throw new Error(`${file} is larger than ${MAX_FILE_BYTES} bytes`);
    const buffer = Buffer.alloc(stat.size);
    const length = readSync(handle, buffer, 0, buffer.length, 0);
    return { text: buffer.toString('utf8', 0, length), isWorldAccessible: (stat.mode & 0o007) !== 0 };
  } finally {
    closeSync(handle);
  }
}
