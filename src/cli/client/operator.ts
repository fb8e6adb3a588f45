// The identity and credentials of the user who runs `ts`.

import { userInfo } from 'node:os';

export interface Operator {
  /** Recorded in the monitor's log. */
  readonly name: string;
  /** Used to sign changes. Empty if the user cannot read them. */
  readonly secrets: readonly string[];
  /** Null if TLS is off. `ca` is PEM text, or null for the system's CAs. */
  readonly tls: { readonly ca: string | null } | null;
}

/** The invoking user, even under sudo, encoded for use in a header. */
export function operatorName(env: Readonly<Record<string, string | undefined>>): string {
  return encodeURIComponent(env['SUDO_USER'] ?? processUser()).slice(0, 128);
}

/** In a container, the UID may have no passwd entry. */
function processUser(): string {
  try {
    return userInfo().username;
  } catch {
    return `uid-${process.getuid?.() ?? 'unknown'}`;
  }
}
