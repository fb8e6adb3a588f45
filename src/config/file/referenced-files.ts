// Reads and validates the secrets, passwords and PEM files that the configuration refers to.

import { errorMessage } from '../../platform/errors.js';
import { parseSecrets, MIN_SECRET_LENGTH, whyNotSecrets } from '../../platform/secrets.js';
import type { Issue } from './problem.js';
import { pathText, valueAt, type Path } from './path.js';

export interface ReferencedFile {
  readonly text: string;
  readonly isWorldAccessible: boolean;
}

export interface ReferencedFiles {
  /** Contents by the key that names the file, such as `groups[0].tls.ca_file`. */
  readonly texts: ReadonlyMap<string, string>;
  readonly issues: readonly Issue[];
  readonly warnings: readonly string[];
  /** The first read error, or null. */
  readonly fault: unknown;
}

/** Collects all problems instead of stopping at the first. */
export function readReferencedFiles(
  data: unknown,
  readReferencedFile: (path: string) => ReferencedFile,
): ReferencedFiles {
  const texts = new Map<string, string>();
  const issues: Issue[] = [];
  const warnings: string[] = [];
  let fault: unknown = null;
  for (const wanted of wantedFiles(data)) {
    try {
      const { text, isWorldAccessible } = readReferencedFile(wanted.file);
      const problem = wanted.check(text);
      if (problem !== null) issues.push({ path: wanted.path, ...problem });
      texts.set(pathText(wanted.path), wanted.isSecret && !wanted.isPem ? text.trim() : text);
      if (isWorldAccessible && wanted.isSecret) warnings.push(permissionWarning(wanted));
    } catch (error) {
      fault ??= error;
      const reason = errorMessage(error);
      issues.push({
        path: wanted.path,
        problem: `cannot be read: ${reason}`,
        hint: 'check the path and permissions',
      });
    }
  }
  return { texts, issues, warnings, fault };
}

/** Each key that names a file which is read here, and its value. */
export function referencedKeys(data: unknown): readonly Pick<WantedFile, 'path' | 'file'>[] {
  return wantedFiles(data);
}

interface WantedFile {
  readonly path: Path;
  readonly file: string;
  readonly isSecret: boolean;
  readonly isPem: boolean;
  check(text: string): { problem: string; hint: string } | null;
}

function wantedFiles(data: unknown): WantedFile[] {
  const indexesOf = (section: string): number[] => {
    const list = valueAt(data, [section]);
    return Array.isArray(list) ? list.map((_, index) => index) : [];
  };
  return [
    wanted(data, ['monitor', 'secret_file'], checkSecret, { isSecret: true, isPem: false }),
    wanted(data, ['monitor', 'password_file'], checkPassword, { isSecret: true, isPem: false }),
    wanted(data, ['monitor', 'tls', 'cert_file'], checkPem, { isSecret: false, isPem: true }),
    wanted(data, ['monitor', 'tls', 'key_file'], checkPem, { isSecret: true, isPem: true }),
    wanted(data, ['monitor', 'tls', 'resp_cert_file'], checkPem, { isSecret: false, isPem: true }),
    wanted(data, ['monitor', 'tls', 'resp_key_file'], checkPem, { isSecret: true, isPem: true }),
    wanted(data, ['monitor', 'tls', 'ca_file'], checkPem, { isSecret: false, isPem: true }),
    ...indexesOf('notifications').flatMap((index) =>
      ['password_file', 'secret_file'].map((key) =>
        wanted(data, ['notifications', index, key], checkPassword, { isSecret: true, isPem: false }),
      ),
    ),
    ...indexesOf('groups').flatMap((index) => [
      wanted(data, ['groups', index, 'auth', 'password_file'], checkPassword, { isSecret: true, isPem: false }),
      wanted(data, ['groups', index, 'tls', 'ca_file'], checkPem, { isSecret: false, isPem: true }),
      wanted(data, ['groups', index, 'tls', 'cert_file'], checkPem, { isSecret: false, isPem: true }),
      wanted(data, ['groups', index, 'tls', 'key_file'], checkPem, { isSecret: true, isPem: true }),
    ]),
  ].filter((file) => file !== null);
}

function wanted(
  data: unknown,
  path: Path,
  check: WantedFile['check'],
  nature: Pick<WantedFile, 'isSecret' | 'isPem'>,
): WantedFile | null {
  const file = valueAt(data, path);
  return typeof file === 'string' && file !== '' ? { path, file, check, ...nature } : null;
}

function checkSecret(text: string) {
  const why = whyNotSecrets(parseSecrets(text));
  return why === null ? null : { problem: `names a file that ${why}`, hint: SECRET_HINT };
}

const SECRET_HINT = `one secret per line, with at least ${MIN_SECRET_LENGTH} characters, the same on every monitor`;

function checkPassword(text: string) {
  if (text.trim() !== '') return null;
  return { problem: 'names an empty file', hint: 'the file must contain only the password' };
}

function checkPem(text: string) {
  if (text.includes('-----BEGIN ')) return null;
  return { problem: 'names a file that is not PEM', hint: 'the file must contain a -----BEGIN block' };
}

function permissionWarning({ path, file }: WantedFile): string {
  return `${pathText(path)}: ${file} is world-readable; run: ${restrictCommand(file)}`;
}

/** The shell command for a hint. The monitor does not own the file, but must still be able to read it. */
export function restrictCommand(file: string): string {
  return `chgrp quorate ${file} && chmod 640 ${file}`;
}
