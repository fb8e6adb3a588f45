// Root's permissions, as signatures that the monitors can carry but not forge. The key of the cluster's certificate
// authority signs them, and only root can read that key.

import { createHash, sign, verify, X509Certificate } from 'node:crypto';
import { dirname, join } from 'node:path';
import * as z from 'zod/mini';
import { likelyEngine } from '../engines/registry.js';
import { prefixedAddress } from '../platform/values/address.js';
import { valueOf } from '../platform/values/reading.js';
import { isWatched } from './checks/watched-checks.js';
import type { MonitorConfig } from './config.js';
import { serversIn, type ClusterDocument, type Named } from './file/document.js';
import { valueAt } from './file/path.js';
import type { HostFile } from './load.js';
import { readWhole } from './read.js';

/** The monitor's copy of the permits in its data directory, which `quorate-allow` verifies. */
export const PERMITS_NAME = 'permits.json';

export const permitSchema = z.object({
  /**
   * `server HOST:PORT`, which the monitor of that host may fence; `address INTERFACE ADDRESS/PREFIX`; or
   * `authority ID SUCCESSION`, which replaces the signing authority.
   */
  rights: z.readonly(z.array(z.string().check(z.regex(/^(?:server \S+|(?:address|authority) \S+ \S+)$/)))),
  /**
   * ECDSA with SHA-256, in base64url. A succession has those of both authorities, separated by a dot. Empty in a dry run,
   * which then assumes that root would sign.
   */
  signature: z.string().check(z.maxLength(256)),
});

export type Permit = Readonly<z.output<typeof permitSchema>>;

/** A rollback may need a permit again. */
const MAX_UNUSED = 20;

/** The rights that the groups of a document may need. Invalid values are skipped. */
export function rightsIn({ groups }: ClusterDocument): readonly string[] {
  return groups.flatMap((group) => {
    if (isWatched(group, [])) return [];
    const fenced = 'guardsOnlyAddress' in likelyEngine(group['engine']) ? [] : serversIn(group);
    return [...fenced.map((server) => `server ${server}`), ...addressRightsOf(group)];
  });
}

function addressRightsOf(group: Named): readonly string[] {
  return [group['virtual_addresses'] ?? [], group['reader_addresses'] ?? []].flat().flatMap((listed: unknown) => {
    const [known, name] = [valueOf(prefixedAddress, valueAt(listed, ['address'])), valueAt(listed, ['interface'])];
    return known === null || typeof name !== 'string' ? [] : `address ${name} ${known.address}/${known.prefix}`;
  });
}

/** `keys` are those of authorities, in PEM. */
export function signPermit(keys: readonly string[], rights: readonly string[]): Permit {
  return { rights, signature: keys.map((key) => signatureOf(key, permitText(rights))).join('.') };
}

/** The rights in those permits that the authority of this host has signed. None if the host has no such authority. */
export function permittedBy(file: HostFile, permits: readonly Permit[]): readonly string[] {
  const cert = authorityOf(file);
  const isValid = ({ rights, signature }: Permit) =>
    cert !== undefined && signature.split('.').some((each) => isSigned(cert, permitText(rights), each));
  return permits.filter(isValid).flatMap(({ rights }) => rights);
}

/** The monitor writes the file, so it may be missing or contain anything. */
export function readPermits({ stateFile }: MonitorConfig): readonly Permit[] {
  try {
    return z.array(permitSchema).parse(JSON.parse(readWhole(join(dirname(stateFile), PERMITS_NAME)).text));
  } catch {
    return [];
  }
}

/** The certificate of this host's authority; undefined if it has none. */
export function authorityOf(file: HostFile): string | undefined {
  return isSelfUpdating(file) ? file.external.texts.get('monitor.tls.ca_file') : undefined;
}

/** Clients pin the authority, so it cannot renew itself. */
export const AUTHORITY_DAYS = 30 * 365;

/** A certificate is valid since long before its creation, so that is derived from its expiry, which has whole seconds. */
export function isCreatedBefore(authorityCert: string, unixMs: number): boolean {
  return Date.parse(new X509Certificate(authorityCert).validTo) - AUTHORITY_DAYS * 86_400_000 + 1000 <= unixMs;
}

/** Whether the `ca_file` of a managed group has yet to follow a rotation of the authority. */
export function trustsOtherAuthority(file: HostFile): boolean {
  return file.config.groups.some(({ tls }) => tls?.managedCaFile !== undefined && tls.ca !== authorityOf(file));
}

/** `text` is what root on each host needs in order to install the authority with this certificate. */
export function successionRight(cert: string, text: string): string {
  return `${SUCCESSION}${authorityId(cert)} ${Buffer.from(text).toString('base64url')}`;
}

/** The text of the succession that this host's authority has signed; null if there is none. Of several, the first counts. */
export function pendingSuccession(file: HostFile, permits: readonly Permit[]): string | null {
  const successions = permittedBy(file, permits.filter(isSuccession)).filter((right) => right.startsWith(SUCCESSION));
  const pending = successions
    .map((right) => right.split(' '))
    .find(([, id]) => id !== authorityId(authorityOf(file) ?? ''));
  return pending === undefined ? null : Buffer.from(pending[2] ?? '', 'base64url').toString();
}

const SUCCESSION = 'authority ';

function isSuccession({ rights }: Permit): boolean {
  return rights.some((right) => right.startsWith(SUCCESSION));
}

/** A short name for the authority with this certificate. */
export function authorityId(cert: string): string {
  return createHash('sha256').update(new X509Certificate(cert).raw).digest('hex').slice(0, 16);
}

/** Like `permittedBy`, but also the rights that a dry run expects root to sign. Only for a forecast. */
export function expectedFrom(file: HostFile, permits: readonly Permit[]): readonly string[] {
  const unsigned = isSelfUpdating(file) ? permits.filter(({ signature }) => signature === '') : [];
  return [...permittedBy(file, permits), ...unsigned.flatMap(({ rights }) => rights)];
}

/** Whether `ts setup` or `ts join` has given this host the cluster's authority, so that root can verify signatures. */
export function isSelfUpdating({ data }: HostFile): boolean {
  return valueAt(data, ['monitor', 'tls', 'ca_key_file']) !== undefined;
}

/** Adds the permit if it is valid on this host and has a new right. Drops old ones that neither the document nor an absent host needs. */
export function withPermit(
  { permits, document }: { readonly permits: readonly Permit[]; readonly document: ClusterDocument },
  added: Permit,
  { file, isDryRun }: { readonly file: HostFile; readonly isDryRun: boolean },
): readonly Permit[] {
  const known = new Set(permittedBy(file, permits));
  if ((isDryRun ? expectedFrom : permittedBy)(file, [added]).every((right) => known.has(right))) return permits;
  const needed = new Set(rightsIn(document));
  const all = [...permits, added];
  return all.filter(
    (permit, index) =>
      all.length - index <= MAX_UNUSED || isSuccession(permit) || permit.rights.some((each) => needed.has(each)),
  );
}

/** The value of `monitor.admission`: the IDs of a monitor and its servers, the host's public key, and their signature. */
export function admit({ key }: { readonly key: string }, members: readonly string[]): string {
  const listed = members.join(',');
  return `${listed} ${signatureOf(key, `admission ${listed}`)}`;
}

/** The IDs in an admission; none unless this authority has signed it. */
export function admittedBy({ cert }: { readonly cert: string }, admission: string): readonly string[] {
  const [listed = '', signature = ''] = admission.split(' ');
  return isSigned(cert, `admission ${listed}`, signature) ? listed.split(',') : [];
}

function permitText(rights: readonly string[]): string {
  return `permit ${JSON.stringify(rights)}`;
}

function signatureOf(key: string, text: string): string {
  return sign('sha256', Buffer.from(`quorate ${text}`), key).toString('base64url');
}

function isSigned(cert: string, text: string, signature: string): boolean {
  const { publicKey } = new X509Certificate(cert);
  return verify('sha256', Buffer.from(`quorate ${text}`), publicKey, Buffer.from(signature, 'base64url'));
}
