// Reads the few settings that `ts` needs from the local quorate.yaml, without validating the rest of the file.

import { readFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { hostname } from 'node:os';
import { HTTP_PORT, readHost, type Address } from '../../platform/endpoint/host-port.js';
import { AppError } from '../../platform/errors.js';
import { nodeFileSystem } from '../../platform/files/file-system.js';
import { parseJson } from '../../platform/json.js';
import { KEYRING_NAME, parseSecrets } from '../../platform/secrets.js';
import { isOwnHost, ownInterfaces } from '../../platform/endpoint/own-address.js';
import { ADDRESS_BOOK_NAME, boundAddress, isDirect } from '../../platform/endpoint/resolver.js';
import { parseMonitorAddress } from './monitor-address.js';

export interface HostConfig {
  /** Null if the file names no monitor on this host. */
  readonly local: Address | null;
  /** Where that monitor listens, if this is not the address by which it is known. */
  readonly localAddress: string | null;
  /** The local monitor first, then its peers. */
  readonly monitors: readonly Address[];
  readonly secretFile: string | null;
  readonly dataDir: string;
  readonly isPod: boolean;
  /** Null if TLS is off. Without `caFile`, the system's CAs are trusted. */
  readonly tls: { readonly caFile: string | null; readonly caKeyFile: string | null } | null;
}

export const DEFAULT_CONFIG_FILE = '/etc/quorate/quorate.yaml';
export const DEFAULT_DATA_DIR = '/var/lib/quorate';
const MAX_KEYRING_BYTES = 4 * 1024 * 1024;

/** Returns null if the file is unreadable. Throws E_CONFIG if it is invalid. */
export async function readHostConfig(file: string): Promise<HostConfig | null> {
  const content = await readIfPossible(file);
  if (content === null) return null;
  const { parse } = await import('yaml');
  const { withLocalAddress } = await import('../../config/checks/monitor-address.js');
  try {
    const interfaces = ownInterfaces();
    const own = asMap(asMap(monitorPartOf(content, parse)).get('monitor'));
    const named = own.get('members_file');
    const members = typeof named === 'string' ? await readIfPossible(resolve(dirname(file), named)) : null;
    const peers = asMap(asMap(members && monitorPartOf(members, parse)).get('monitor')).get('peers');
    const monitor = { ...Object.fromEntries(own), ...(peers !== undefined && { peers }) };
    const document = withLocalAddress({ monitor }, (host) => isOwnHost(host, hostname(), interfaces));
    return hostConfig(document, dirname(file));
  } catch (cause) {
    throw new AppError('E_CONFIG', `${file} is not a valid configuration`, {
      hint: `Try ts check config ${file}, or specify a monitor with --monitor HOST.`,
      cause,
    });
  }
}

/** Parsing the groups as well would slow down every command. The block cannot stand alone if it has an alias. */
function monitorPartOf(content: string, parse: (text: string) => unknown): unknown {
  const [block = content] = /(?<=^|\n)monitor:[ \t]*\n[^]*?(?=\n[^\s#]|$)/.exec(content) ?? [];
  try {
    return parse(block);
  } catch {
    return parse(content);
  }
}

/** Reads no secrets, so that `ts run` works under an application's user account. */
export async function readRunConfig(file: string, name: string): Promise<{ dataDir: string; engine: string }> {
  const { parseDocument } = await import('yaml');
  const content = await readIfPossible(file);
  if (content === null)
    throw new AppError('E_CONFIG_FILE', `cannot read ${file}`, {
      hint: 'Check the file path and permissions.',
    });
  const document = asMap(parseDocument(content).toJS());
  const listed = document.get('groups');
  const groups = (Array.isArray(listed) ? listed : []).map(asMap);
  const group = groups.find((each) => each.get('name') === name);
  if (group === undefined) {
    const hint = `The groups are ${groups.map((each) => String(each.get('name'))).join(', ')}.`;
    throw new AppError('E_UNKNOWN_GROUP', `there is no group "${name}"`, { hint });
  }
  const [dataDir, engine] = [asMap(document.get('monitor')).get('data_dir'), group.get('engine')];
  return {
    dataDir: typeof dataDir === 'string' ? dataDir : DEFAULT_DATA_DIR,
    engine: typeof engine === 'string' ? engine : 'redis',
  };
}

/** Returns an empty list if the user cannot read the secret file. Only root and the monitor can read the keyring. */
export async function readSecrets(config: HostConfig | null): Promise<readonly string[]> {
  if (config === null || config.secretFile === null) return [];
  const inFile = parseSecrets((await readIfPossible(config.secretFile)) ?? '');
  const rotated = await nodeFileSystem
    .readText(join(config.dataDir, KEYRING_NAME), MAX_KEYRING_BYTES)
    .catch(() => null);
  if (rotated === null) return inFile;
  // Loading node:crypto eagerly would slow down every command.
  const { entryOf, parseKeyring, valuesInForce } = await import('../../store/keyring.js');
  return valuesInForce(entryOf(parseKeyring(rotated) ?? [], null), inFile);
}

/** By host: this one, and in a pod the others as its monitor knows them, because DNS lags behind a new pod. */
export async function readAddresses(config: HostConfig | null): Promise<ReadonlyMap<string, string>> {
  const book = config?.isPod === true ? await readIfPossible(join(config.dataDir, ADDRESS_BOOK_NAME)) : null;
  const addresses = new Map<string, string>();
  for (const [host, known] of asMap(book && parseJson(book)))
    if (Array.isArray(known) && typeof known[0] === 'string') addresses.set(host, known[0]);
  if (config?.local && config.localAddress !== null) addresses.set(config.local.host, config.localAddress);
  return addresses;
}

/** Returns null if TLS is off. */
export async function readCa(config: HostConfig | null): Promise<{ readonly ca: string | null } | null> {
  const tls = config?.tls ?? null;
  return tls === null ? null : { ca: tls.caFile === null ? null : await readIfPossible(tls.caFile) };
}

/** The key of the cluster's certificate authority. Null if there is none, and for any user but root. */
export async function readAuthorityKey(config: HostConfig | null): Promise<string | null> {
  const file = config?.tls?.caKeyFile ?? null;
  return file === null ? null : readIfPossible(file);
}

async function readIfPossible(file: string): Promise<string | null> {
  try {
    return await readFile(file, 'utf8');
  } catch {
    return null;
  }
}

function hostConfig(document: unknown, directory: string): HostConfig {
  const monitor = asMap(asMap(document).get('monitor'));
  const port = Number(monitor.get('http_port') ?? HTTP_PORT);
  const peers = monitor.get('peers');
  const listed: readonly unknown[] = Array.isArray(peers) ? peers : [];
  const address = monitor.get('address');
  const addresses = [...new Set([address, ...listed])];
  const inDirectory = (file: unknown) => (typeof file === 'string' ? resolve(directory, file) : null);
  const [tls, dataDir] = [monitor.get('tls'), monitor.get('data_dir')];
  return {
    local: typeof address === 'string' ? withHttpPort(address, port) : null,
    localAddress: localAddressOf(address, monitor.get('listen')),
    monitors: addresses.filter((item) => typeof item === 'string').map((item) => withHttpPort(item, port)),
    secretFile: inDirectory(monitor.get('secret_file')),
    dataDir: typeof dataDir === 'string' ? dataDir : DEFAULT_DATA_DIR,
    isPod: monitor.has('kubernetes'),
    tls:
      tls === undefined
        ? null
        : { caFile: inDirectory(asMap(tls).get('ca_file')), caKeyFile: inDirectory(asMap(tls).get('ca_key_file')) },
  };
}

/** So `ts` reaches its own monitor without DNS, and without passing through NAT. */
function localAddressOf(address: unknown, listen: unknown): string | null {
  if (typeof address !== 'string') return null;
  const self = { address, listen: typeof listen === 'string' ? listen : null };
  return isDirect(self) ? null : (boundAddress(self) ?? '127.0.0.1');
}

/** Peers are listed with their RESP port, or none. Their HTTP port is assumed to match the local one. */
function withHttpPort(address: string, port: number): Address {
  const { host } = parseMonitorAddress(address);
  return { host: readHost(host) ?? host, port };
}

function asMap(value: unknown): Map<string, unknown> {
  return new Map(typeof value === 'object' && value !== null ? Object.entries(value) : []);
}
