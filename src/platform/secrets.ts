// Parsing, validation and comparison of shared secrets.

import { timingSafeEqual } from 'node:crypto';

export const MIN_SECRET_LENGTH = 16;

/** Several secrets are valid at once during a rotation. */
export const MAX_SECRETS = 16;

/** The file in `data_dir` that holds what a rotation has given this host. */
export const KEYRING_NAME = 'keyring.json';

/** One secret per line. The first is preferred. */
export function parseSecrets(text: string): readonly string[] {
  return text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '');
}

/** Returns a phrase to follow the file name in an error message, or null if the secrets are valid. */
export function whyNotSecrets(secrets: readonly string[]): string | null {
  if (secrets.length === 0) return 'contains no secret';
  if (secrets.length > MAX_SECRETS) return `contains more than ${MAX_SECRETS} secrets`;
  const short = secrets.findIndex((secret) => secret.length < MIN_SECRET_LENGTH);
  return short < 0 ? null : `contains a secret shorter than ${MIN_SECRET_LENGTH} characters (number ${short + 1})`;
}

/** Why a rotation cannot take this as the new secret or password, as a predicate; null if it can. */
export function whyNotRotatable(value: string, isSecret: boolean): string | null {
  const min = isSecret ? MIN_SECRET_LENGTH : 1;
  const isValid = /^[ -~]{1,512}$/.test(value) && value === value.trim() && value.length >= min;
  return isValid ? null : `must be one line of ${min} to 512 printable ASCII characters`;
}

export function constantTimeEqual(a: string, b: string): boolean {
  const [one, other] = [Buffer.from(a), Buffer.from(b)];
  return one.length === other.length && timingSafeEqual(one, other);
}
