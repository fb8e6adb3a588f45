// The identity and credentials of the user who runs `ts`.

import { readFile } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { parseKey, type PrivateKey } from '../../api/signed-request.js';
import { AppError, errorMessage } from '../../platform/errors.js';

export interface Operator {
  /** Recorded in the monitor's log. */
  readonly name: string;
  /** Takes precedence over the secrets. */
  readonly key: PrivateKey | null;
  /** Used to sign requests. Empty if the user cannot read them. */
  readonly secrets: readonly string[];
  /** Null if TLS is off. `ca` is PEM text, or null for the system's CAs. */
  readonly tls: { readonly ca: string | null; readonly isVerified?: boolean } | null;
  /** The IP addresses of the hosts that are reached without DNS or NAT. */
  readonly addresses?: ReadonlyMap<string, string>;
}

/** The invoking user, even under sudo, encoded for use in a header. */
export function operatorName(env: Readonly<Record<string, string | undefined>>): string {
  return encodeURIComponent(env['SUDO_USER'] ?? processUser()).slice(0, 128);
}

/** The access key in the file, or else in QUORATE_KEY. Throws E_CONFIG_FILE or E_USAGE rather than ignore a bad one. */
export async function readKey(
  env: Readonly<Record<string, string | undefined>>,
  file: string | undefined,
): Promise<PrivateKey | null> {
  const text = file === undefined ? (env['QUORATE_KEY'] ?? '') : await readKeyFile(file);
  const key = parseKey(text.trim());
  if (key !== null || (file === undefined && text === '')) return key;
  throw new AppError('E_USAGE', `${file ?? 'QUORATE_KEY'} does not contain an access key`, {
    hint: 'A key is one line that begins with quorate_, as printed by: ts key create NAME',
  });
}

function readKeyFile(file: string): Promise<string> {
  return readFile(file, 'utf8').catch((cause: unknown) => {
    throw new AppError('E_CONFIG_FILE', `cannot read ${file}: ${errorMessage(cause)}`, {
      cause,
      hint: 'Check the file path and permissions.',
    });
  });
}

/** In a container, the UID may have no passwd entry. */
function processUser(): string {
  try {
    return userInfo().username;
  } catch {
    return `uid-${process.getuid?.() ?? 'unknown'}`;
  }
}
