import { timingSafeEqual } from 'node:crypto';

/** Shortest secret that is accepted, in characters. */
export const MIN_SECRET_LENGTH = 16;

/** Secrets that may be valid at the same time. */
export const MAX_SECRETS = 16;

/** The secrets in a file, one a line, without the white space around them. The first one is preferred. */
export function parseSecrets(text: string): readonly string[] {
  return text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '');
}

/** Why these cannot be the secrets of a monitor, as the rest of a sentence that begins with their file; null when they can. */
export function whyNotSecrets(secrets: readonly string[]): string | null {
  if (secrets.length === 0) return 'holds no secret';
  if (secrets.length > MAX_SECRETS) return `holds more than ${MAX_SECRETS} secrets`;
  const short = secrets.findIndex((secret) => secret.length < MIN_SECRET_LENGTH);
  return short < 0 ? null : `holds a secret of less than ${MIN_SECRET_LENGTH} characters (number ${short + 1})`;
}

/** Takes the same time wherever the first difference is, so that nobody can find out a secret letter by letter. */
export function constantTimeEqual(a: string, b: string): boolean {
  const [one, other] = [Buffer.from(a), Buffer.from(b)];
  return one.length === other.length && timingSafeEqual(one, other);
}
