// The certificates that root issues to the servers of this host from the cluster's authority: at first in `ts setup --tls`
// or `ts join`, and then in root's upkeep.

import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { splitCertificates } from '../../../config/checks/certificate-checks.js';
import type { GroupConfig } from '../../../config/config.js';
import type { HostFile } from '../../../config/load.js';
import { permittedBy, readPermits } from '../../../config/permits.js';
import { ISSUED_PREFIX, type IssuedFiles, type Preparation } from '../../../engines/contract/setup.js';
import { engineOf } from '../../../engines/registry.js';
import { AppError, errorMessage } from '../../../platform/errors.js';
import { readIfExists } from '../../../platform/files/optional-file.js';
import { remove } from '../../../platform/files/steps.js';
import { canSign, createKey, isCurrent, issueCertificate, type Authority } from './authority.js';
import { localPortOf, readAuthority, replaceRootFile, setupOf, tlsFile, type Host } from './host.js';

/** What servers and monitors trust: the authority, and during its rotation also the former one. */
export const AUTHORITIES_NAME = 'authorities.pem';

const LOOPBACK = ['localhost', '127.0.0.1', '::1'];

export function issuedFilesOf(caFile: string, group: string): IssuedFiles {
  const stem = join(dirname(caFile), ISSUED_PREFIX + group);
  return { caFile, certFile: `${stem}.pem`, keyFile: `${stem}.key` };
}

/** @throws AppError E_USAGE or E_SETUP if `--tls` cannot apply to this host */
export function requireTlsPossible(
  { own }: Host,
  options: { readonly tls?: boolean | undefined; readonly from: unknown },
) {
  if (options.tls !== true) return;
  if (options.from !== undefined) {
    const hint = 'Omit --tls. A takeover leaves the servers and their clients as they are.';
    throw new AppError('E_USAGE', '--tls cannot be combined with --from', { hint });
  }
  requireTlsIn(own?.config.groups.filter(({ isWatched }) => !isWatched) ?? []);
}

/** The monitors of a running group could not all change to TLS at the same moment as its servers. */
export function requireTlsIn(led: readonly GroupConfig[]): void {
  const plain = led.find((group) => group.tls === null && hasSetup(group));
  if (plain === undefined) return;
  throw new AppError('E_SETUP', `${plain.name} was set up without TLS, and --tls applies only to a new cluster`, {
    hint: 'Nothing was changed. Omit --tls, or set the cluster up again, which keeps its data: docs/guides/tls.md#an-existing-cluster',
  });
}

function hasSetup({ engine }: GroupConfig): boolean {
  const kind = engineOf(engine);
  return kind.elects === 'monitors' && kind.setup !== undefined;
}

interface Issuance {
  readonly authority: Authority;
  readonly address: string;
  /** The virtual addresses, in CIDR notation or without a prefix. */
  readonly addresses: readonly string[];
}

/** `trusted` is the content for the authorities. The files of an interrupted run are kept. */
export async function planServerCertificates(
  host: Host,
  { trusted, ...issuance }: Issuance & { readonly trusted: string },
  groups: readonly (Pick<Preparation, 'keyOwner'> & { readonly name: string })[],
): Promise<void> {
  for (const { name, keyOwner } of groups) {
    if (keyOwner === undefined) continue;
    const { certFile, keyFile } = issuedFilesOf(host.plan(AUTHORITIES_NAME, trusted, 'all'), name);
    const key = [readIfExists(keyFile)].find(canSign) ?? createKey();
    host.planFile({ path: keyFile, text: key, mode: 0o600, owner: keyOwner });
    host.plan(certFile, await chainFor(issuance, { key, present: readIfExists(certFile) }), 'all');
  }
}

interface Chain {
  readonly key: string;
  /** The content of its file. */
  readonly present: string;
  readonly isForced?: boolean;
}

async function chainFor(
  { authority, address, addresses }: Issuance,
  { key, present, isForced }: Chain,
): Promise<string> {
  const aliases = [...LOOPBACK, ...addresses.map((each) => each.replace(/\/\d+$/, ''))];
  const [subject, nowUnixMs] = [{ host: address, aliases, key }, Date.now()];
  const isKept = isForced !== true && isCurrent(present, authority, subject, nowUnixMs);
  return isKept ? present : issueCertificate(authority, subject, nowUnixMs);
}

/** How clients verify the servers that have issued certificates. */
export async function clientAdvice(file: HostFile): Promise<readonly string[]> {
  const { address: host, groups } = file.config;
  const caFile = tlsFile(file, 'ca_file') ?? '';
  const lines = groups.map(async (group) => {
    const port = group.tls?.managedCaFile === undefined ? null : localPortOf(group, host);
    const command = port === null ? undefined : (await setupOf(group.engine))?.verifyingClient({ host, port }, caFile);
    return command === undefined
      ? []
      : `Clients verify the servers of ${group.name} with a copy of ${caFile}. For example:\n  ${command}`;
  });
  return (await Promise.all(lines)).flat();
}

export interface Upkeep {
  readonly isDryRun: boolean;
  readonly isForced?: boolean;
  /** Whether every host has installed this host's authority, so that no former one need be trusted. */
  readonly isAuthorityShared?: boolean;
}

export interface UpkeepResult {
  /** One for each change. */
  readonly lines: readonly string[];
  /** The other servers and the monitor must not wait for a server that fails. */
  readonly failure: AppError | null;
}

/** Brings the files of the managed groups up to date, and has their local servers read them. */
export async function keepServerCertificates(file: HostFile, upkeep: Upkeep): Promise<UpkeepResult> {
  const lines: string[] = [];
  let failure: AppError | null = null;
  const managed = file.config.groups.flatMap((group) => {
    const caFile = group.tls?.managedCaFile;
    // All groups read the authorities before the first one replaces them.
    return caFile === undefined
      ? []
      : { group, files: issuedFilesOf(caFile, group.name), trusted: readIfExists(caFile) };
  });
  for (const each of managed) {
    await keepGroup(file, each, upkeep).then(
      (done) => lines.push(...done),
      (cause: unknown) => {
        const message = `cannot renew the certificate of ${each.group.name}: ${errorMessage(cause)}`;
        const hint = 'Remove the cause, and run as root: ts rotate certificate';
        failure ??= new AppError('E_SETUP', message, { cause, hint });
      },
    );
  }
  return { lines: [...new Set(lines)], failure };
}

interface Managed {
  readonly group: GroupConfig;
  readonly files: IssuedFiles;
  readonly trusted: string;
}

async function keepGroup(file: HostFile, { group, files, trusted }: Managed, upkeep: Upkeep) {
  const { address: host } = file.config;
  const [authority, port] = [readAuthority(file), localPortOf(group, host)];
  const former = upkeep.isAuthorityShared === true ? [] : splitCertificates(trusted);
  const authorities = [...new Set([authority.cert, ...former])].join('');
  const changes = authorities === trusted ? [] : [{ path: files.caFile, text: authorities }];
  if (port !== null) {
    const [key, present] = [readFileSync(files.keyFile, 'utf8'), readIfExists(files.certFile)];
    const chain = { ...upkeep, key, present };
    const text = await chainFor({ authority, address: host, addresses: addressesOf(file, group) }, chain);
    if (text !== present) changes.push({ path: files.certFile, text });
  }
  if (upkeep.isDryRun) return changes.map(({ path }) => `Would renew ${path}.`);
  // Outlasts a failure or a power cut, so that the next run tells the server.
  const marker = `${files.certFile}.unread`;
  if (port !== null && changes.length > 0) await replaceRootFile(marker, '');
  for (const { path, text } of changes) await replaceRootFile(path, text);
  const lines = changes.map(({ path }) => `${path} is renewed.`);
  if (port === null || !existsSync(marker)) return lines;
  await (await setupOf(group.engine))?.reloadTls(group, { host, port }, files);
  await remove(marker);
  return [...lines, `The server of ${group.name} was told to use its new files.`];
}

/** The addresses that root has listed or permitted. A permit does not name the group. */
function addressesOf(file: HostFile, { virtualAddresses, readerAddresses = [] }: GroupConfig): readonly string[] {
  const rights = permittedBy(file, readPermits(file.config)).map((right) => right.split(' '));
  return [
    ...[...virtualAddresses, ...readerAddresses].map(({ address }) => address),
    ...rights.flatMap(([kind, , address = '']) => (kind === 'address' ? address : [])),
  ];
}
