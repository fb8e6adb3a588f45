// Keeps a group's password current, so that a changed `password_file` or a rotation takes effect without a restart.

import type { Auth } from '../../engines/contract/engine-kind.js';
import { entryOf, parseKeyring, valuesInForce, type Keyring } from '../../store/keyring.js';

export interface PasswordSource {
  readonly group: string;
  /** Absent if the cluster holds the password. */
  readonly file?: { readonly path: string; readonly read: () => string };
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

function orEmpty(read: () => string): string {
  try {
    return read().trim();
  } catch {
    return '';
  }
}
