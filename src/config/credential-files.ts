// The files that hold what `ts rotate` can change, and the keyring that may supersede them.

import { dirname, resolve } from 'node:path';
import { AppError, errorCode, errorMessage } from '../platform/errors.js';
import { parseSecrets } from '../platform/secrets.js';
import { keyringFile, parseKeyring, type Keyring } from '../store/keyring.js';
import type { MonitorConfig } from './config.js';
import { valueAt } from './file/path.js';
import type { HostFile } from './load.js';
import { readWhole } from './read.js';

export interface CredentialFile {
  /** The group whose password it holds; null for the cluster secret. */
  readonly group: string | null;
  readonly path: string;
}

export function credentialFiles(file: HostFile): readonly CredentialFile[] {
  const secret = monitorFile(file, 'secret_file');
  return [
    ...(secret === null ? [] : [{ group: null, path: secret }]),
    ...file.config.groups.flatMap(({ name, auth }) =>
      auth?.file === undefined ? [] : { group: name, path: auth.file },
    ),
  ];
}

/** The absolute path in a key of `monitor`; null if it is not set. */
export function monitorFile({ path, data }: HostFile, key: 'secret_file' | 'password_file'): string | null {
  const named = valueAt(data, ['monitor', key]);
  return typeof named === 'string' ? resolve(dirname(path), named) : null;
}

/** What the file contains now; nothing if it is unreadable. */
export function valuesIn({ group, path }: CredentialFile): readonly string[] {
  try {
    const { text } = readWhole(path);
    return group === null ? parseSecrets(text) : [text.trim()].filter((password) => password !== '');
  } catch {
    return [];
  }
}

/** Empty before the first rotation. Throws AppError E_STATE_UNREADABLE. */
export function readKeyring(config: Pick<MonitorConfig, 'stateFile'>): Keyring {
  const file = keyringFile(config);
  try {
    const keyring = parseKeyring(readWhole(file).text);
    if (keyring === null) throw new Error('it is malformed');
    return keyring;
  } catch (cause) {
    if (['ENOENT', 'ENOTDIR'].includes(errorCode(cause))) return [];
    throw new AppError('E_STATE_UNREADABLE', `cannot use the keyring ${file}: ${errorMessage(cause)}`, {
      cause,
      hint: "Only root and the monitor's user can read it. If it is damaged, copy it from another host, and keep its owner.",
    });
  }
}
