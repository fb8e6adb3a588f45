// The passwords and URLs that the cluster holds for groups and receivers whose entries in quorate.yaml have none. They
// are stored in each revision but outside its document, and travel only over the encrypted links. No API returns them.

import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod/mini';
import { AppError } from '../../platform/errors.js';
import type { Difference } from './changes.js';
import { entriesIn, serversIn, type ClusterDocument, type Named, type Section } from '../file/document.js';

const value = z.string().check(z.minLength(1), z.maxLength(4096));
const ofGroup = { section: z.literal('groups'), name: z.string(), user: z.nullable(value), password: value };
const ofReceiver = { section: z.literal('notifications'), name: z.string(), url: value, secret: z.nullable(value) };

/** As the operator gives it. */
export const givenCredentialSchema = z.discriminatedUnion('section', [z.object(ofGroup), z.object(ofReceiver)]);
export type GivenCredential = z.output<typeof givenCredentialSchema>;

const scope = {
  /** The engine of the group, or the type of the receiver. */
  kind: z.string(),
  /** The password of a group is sent only to their ports, on their machines or on the hosts of the cluster. */
  servers: z.readonly(z.array(z.string())),
  /** The revision in which the operator gave it. A rotation keeps the number. */
  revision: z.int(),
};

export const storedCredentialSchema = z.discriminatedUnion('section', [
  z.object({ ...ofGroup, ...scope }),
  z.object({ ...ofReceiver, ...scope }),
]);
export type StoredCredential = Readonly<z.output<typeof storedCredentialSchema>>;

/** Returns a function that finds the credential of an entry. */
export function credentialFinder<In extends Section>(credentials: readonly StoredCredential[], section: In) {
  type Found = Extract<StoredCredential, { section: In }>;
  const found = credentials.filter((each): each is Found => each.section === section);
  const byName = new Map(found.map((each) => [each.name, each]));
  return (entry: Named): Found | undefined => {
    const credential = byName.get(entry.name);
    return credential?.kind === kindOf(entry) ? credential : undefined;
  };
}

/**
 * The same array if the cluster has this credential already.
 * @throws AppError E_USAGE if the document has no such entry
 */
export function withCredential(
  credentials: readonly StoredCredential[],
  given: GivenCredential,
  { document, revision }: { readonly document: ClusterDocument; readonly revision: number },
): readonly StoredCredential[] {
  const entry = entriesIn(document, given.section).find(({ name }) => name === given.name);
  if (entry === undefined) throw new AppError('E_USAGE', `the credential is for ${given.name}, which is not listed`);
  const stored = { ...given, kind: kindOf(entry), servers: serversIn(entry).toSorted(), revision };
  if (credentials.some((each) => isDeepStrictEqual({ ...each, revision }, stored))) return credentials;
  return [...credentials.filter((each) => !isSameEntry(each, given)), stored];
}

/** An entry that is added anew does not inherit the credential of a removed one of its name. */
export function withoutAdded(
  credentials: readonly StoredCredential[],
  changes: readonly Difference[],
): readonly StoredCredential[] {
  const added = changes.filter(({ path, before }) => path.length === 2 && before === undefined);
  return credentials.filter((each) => !added.some(({ path }) => isAbout(path, each)));
}

/** That of a removed entry is kept while a rollback can restore the entry. The release of a group needs it, too. */
export function stillNeeded(
  credentials: readonly StoredCredential[],
  document: ClusterDocument,
  history: readonly { readonly changes: readonly Difference[] }[],
): readonly StoredCredential[] {
  return credentials.filter(
    (each) =>
      entriesIn(document, each.section).some(({ name }) => name === each.name) ||
      history.some(({ changes }) => changes.some(({ path }) => isAbout(path, each))),
  );
}

/** For the history, without the values. */
export function credentialChanges(
  before: readonly StoredCredential[],
  after: readonly StoredCredential[],
): readonly Difference[] {
  return after
    .filter((each) => !before.includes(each))
    .map(({ section, name }) => ({ path: ['credentials', section, name], after: '(not shown)' }));
}

function kindOf(entry: Named): string {
  return String(entry['engine'] ?? entry['type']);
}

function isSameEntry(a: GivenCredential, b: GivenCredential): boolean {
  return a.section === b.section && a.name === b.name;
}

function isAbout([section, name]: readonly string[], credential: StoredCredential): boolean {
  return section === credential.section && name === credential.name;
}
