// Keeps a group's password current, so that a changed `password_file` or a rotation takes effect without a restart.

import type { Auth } from '../../engines/contract/engine-kind.js';
import { entryOf, parseKeyring, valuesInForce, type Keyring } from '../../store/keyring.js';

export interface PasswordSource {
  readonly group: string;
  /** The absolute path of `password_file`. */
  readonly file: string;
  readonly readFile: () => string;
  readonly readKeyring: () => string;
}

/**
 * Each access reads both files. While one is unreadable or empty, as it may be while it is being replaced, its last
 * content is kept.
 */
export function withPasswordFile({ user, password }: Auth, source: PasswordSource): Auth {
  let inFile = password ?? '';
  let keyring: Keyring = [];
  const passwords = (): readonly string[] => {
    inFile = orEmpty(source.readFile) || inFile;
    keyring = parseKeyring(orEmpty(source.readKeyring)) ?? keyring;
    return valuesInForce(entryOf(keyring, source.group), [inFile]);
  };
  return {
    user,
    file: source.file,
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
