// Keeps a group's password and its managed authorities current, so that a change takes effect without a restart.

import type { Auth, Tls } from '../../engines/contract/engine-kind.js';
import { entryOf, parseKeyring, valuesInForce, type Keyring } from '../../store/keyring.js';

interface LiveFile {
  readonly path: string;
  readonly read: () => string;
}

export interface PasswordSource {
  readonly group: string;
  /** Absent if the cluster holds the password. */
  readonly file?: LiveFile;
  readonly readKeyring: () => string;
}

/**
 * Each access reads the keyring and the file. While one is unreadable or empty, as it may be while it is being replaced, its last
 * content is kept.
 */
export function withRotations({ user, password }: Auth, source: PasswordSource): Auth {
  let inFile = password ?? '';
  let keyring: Keyring = [];
  const passwords = (): readonly string[] => {
    inFile = (source.file && orEmpty(source.file.read)) || inFile;
    keyring = parseKeyring(orEmpty(source.readKeyring)) ?? keyring;
    return valuesInForce(entryOf(keyring, source.group), [inFile]);
  };
  return {
    user,
    ...(source.file && { file: source.file.path }),
    get password() {
      return passwords()[0] ?? null;
    },
    get passwords() {
      return passwords();
    },
  };
}

/** Each access to `ca` reads the file. While that is unreadable or empty, its last content is kept. */
export function withCurrentAuthorities(tls: Tls, file: LiveFile): Tls {
  let { ca } = tls;
  return {
    ...tls,
    managedCaFile: file.path,
    get ca() {
      const text = orEmpty(file.read);
      return (ca = text === '' ? ca : `${text}\n`);
    },
  };
}

function orEmpty(read: () => string): string {
  try {
    return read().trim();
  } catch {
    return '';
  }
}
