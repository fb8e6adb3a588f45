// The keyring: the secret and the passwords that `ts rotate` has given this host. The monitor cannot write root's files,
// so a value in such a file stands for the keyring's values once a rotation has replaced it.

import { createHash } from 'node:crypto';
import { dirname, resolve } from 'node:path';
import * as z from 'zod/mini';
import { parseJson } from '../platform/json.js';
import { KEYRING_NAME } from '../platform/secrets.js';

const entrySchema = z.object({
  /** The group whose password this is; null for the cluster secret. */
  group: z.nullable(z.string()),
  /** Counts the rotations of this credential. */
  number: z.int(),
  /** The last step that this host has stored. */
  step: z.enum(['add', 'prefer', 'finish']),
  next: z.string().check(z.regex(/^[ -~]+$/)),
  /** What was in force before; empty once the rotation has finished. */
  previous: z.readonly(z.array(z.string())),
  /** The SHA-256 digests of the values that stand for this entry. */
  digests: z.readonly(z.array(z.string())),
});

export type KeyringEntry = Readonly<z.output<typeof entrySchema>>;
export type Keyring = readonly KeyringEntry[];

/** Besides the digests of what the file contains at a rotation. */
const MAX_EARLIER_DIGESTS = 200;

export function keyringFile({ stateFile }: { readonly stateFile: string }): string {
  return resolve(dirname(stateFile), KEYRING_NAME);
}

/** Null if the text is malformed. */
export function parseKeyring(text: string): Keyring | null {
  return z.array(entrySchema).safeParse(parseJson(text)).data ?? null;
}

export function entryOf(keyring: Keyring, group: string | null): KeyringEntry | undefined {
  return keyring.find((entry) => entry.group === group);
}

/** The values in force, preferred first, given those in the file. A value that no rotation has seen is itself. */
export function valuesInForce(entry: KeyringEntry | undefined, inFile: readonly string[]): readonly string[] {
  if (entry === undefined) return inFile;
  const { step, next, previous } = entry;
  return substitute(entry, inFile, step === 'add' ? [...previous, next] : [next, ...previous]);
}

/** What the file needs to contain so that the host would work without its keyring. */
export function valuesToSave(entry: KeyringEntry | undefined, inFile: readonly string[]): readonly string[] {
  return entry === undefined || entry.step === 'add' ? inFile : substitute(entry, inFile, [entry.next]);
}

/** The entry with which a rotation begins. `inFile` also has the values that are on disk but not loaded. */
export function beginRotation(
  earlier: KeyringEntry | undefined,
  rotation: Pick<KeyringEntry, 'group' | 'number' | 'next'>,
  { inForce, inFile }: { readonly inForce: readonly string[]; readonly inFile: readonly string[] },
): KeyringEntry {
  const kept = earlier?.digests.slice(-MAX_EARLIER_DIGESTS) ?? [];
  const digests = [...new Set([...kept, ...[...inFile, ...inForce, rotation.next].map(digestOf)])];
  return { ...rotation, step: 'add', previous: inForce.filter((value) => value !== rotation.next), digests };
}

function substitute(
  { digests }: KeyringEntry,
  inFile: readonly string[],
  values: readonly string[],
): readonly string[] {
  return [...new Set(inFile.flatMap((value) => (digests.includes(digestOf(value)) ? values : value)))];
}

function digestOf(value: string): string {
  return createHash('sha256').update(value).digest('hex');
}
