// This host as the setup commands see it: its files in the configuration directory, its address and its servers.

import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { accessSync, constants, existsSync, readFileSync, statfsSync } from 'node:fs';
import { hostname } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import type { GroupConfig, MonitorConfig } from '../../../config/config.js';
import { valueAt } from '../../../config/file/path.js';
import { loadHostFile, type HostFile } from '../../../config/load.js';
import { admit, admittedBy } from '../../../config/permits.js';
import { readHostFile, readWhole } from '../../../config/read.js';
import type { FoundServer, HostRequest, Preparation } from '../../../engines/contract/setup.js';
import { ENGINE_NAMES, engineOf, type EngineName } from '../../../engines/registry.js';
import { whyNoGate, whyNoGuard, whyNoPacketFilter } from '../../../host/preflight/watchdogs.js';
import { isLoopback, splitAddress } from '../../../platform/endpoint/host-port.js';
import { AppError, errorMessage } from '../../../platform/errors.js';
import { replaceKeepingOwner } from '../../../platform/files/replace-file.js';
import { createSealKeyText, readSealKey } from '../../../platform/seal.js';
import { managedByHelm } from '../../../texts/pod-text.js';
import { directorySteps, writeSteps, type NewFile } from '../../../platform/files/steps.js';
import { DEFAULT_CONFIG_FILE, DEFAULT_DATA_DIR } from '../../client/host-config.js';
import type { ChangeOptions } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';
import { readValueFile } from '../../terminal/value-file.js';
import { localConfigFile } from '../host/local-config.js';
import {
  canSign,
  createAuthority,
  createKey,
  isCurrent,
  issueCertificate,
  isUsable,
  type Authority,
} from './authority.js';
import type { ConfigText } from './config-text.js';
import { planProcessUnit } from './process-unit.js';

export interface HostOptions extends ChangeOptions {
  readonly address: string | undefined;
  readonly serverConfig: readonly string[] | undefined;
  readonly passwordFile: string | undefined;
  readonly dataDir: string | undefined;
  readonly timeout: string | undefined;
  readonly yes: boolean | undefined;
  readonly allowPasswordless: boolean | undefined;
  /** Stands for a `--from` that names Patroni's file. */
  readonly supervisorFile?: string;
  /** Only `ts setup` has it. */
  readonly withoutWatchdog?: boolean | undefined;
  /** Only `ts setup` has it. */
  readonly tls?: boolean | undefined;
}

export interface LocalServer extends FoundServer {
  readonly engine: EngineName;
}

/** Whether this host creates the cluster, or joins one. */
type Command = 'setup' | 'join';

export const MEMBERS_NAME = 'members.yaml';

/** The key with which root on this host, and nobody else, can receive a new authority. Its admission has the public half. */
export const HOST_KEY_NAME = 'host.key';
export const HOST_KEY_PREFIX = 'key=';

export class Host {
  /** The absolute path of quorate.yaml. */
  readonly file: string;
  readonly directory: string;
  /** Null if the file does not exist yet. */
  readonly own: HostFile | null;
  /** From `--password-file`. */
  readonly currentPassword: string | null;
  readonly #options: HostOptions;
  readonly #command: Command;
  readonly #dataDir: string;
  /** The files that `prepare` writes, by path. */
  readonly #planned = new Map<string, NewFile>();
  #plannedFile: HostFile | null = null;

  /** @throws AppError E_CONFIG if the file is invalid, E_SETUP if an earlier cluster has left its state */
  constructor(io: Io, options: HostOptions, command: Command) {
    this.#command = command;
    this.#options = options;
    this.file = resolve(localConfigFile(io, options));
    this.directory = dirname(this.file);
    if (process.getuid?.() !== 0 && options.config === undefined)
      throw new AppError('E_SETUP', 'this command needs root', { hint: 'Run it with sudo.' });
    this.own = existsSync(this.file) ? readHostFile(this.file, { hostName: hostname() }) : null;
    if (options.withoutWatchdog === true && this.own?.config.groups.some(({ hasWatchdog }) => hasWatchdog) === true) {
      const hint = 'Nothing was changed. Run: ts config set watchdog false --force';
      throw new AppError('E_USAGE', '--without-watchdog applies only to a new cluster', { hint });
    }
    this.currentPassword = options.passwordFile === undefined ? null : readValueFile(options.passwordFile);
    const dataDir = options.dataDir ?? DEFAULT_DATA_DIR;
    if (isService(this.file) && resolve(dataDir) !== DEFAULT_DATA_DIR) {
      const hint = `Omit --data-dir. To use another disk, mount it at ${DEFAULT_DATA_DIR}.`;
      throw new AppError('E_USAGE', `the service can write only to ${DEFAULT_DATA_DIR}`, { hint });
    }
    this.#dataDir = this.own === null ? dataDir : dirname(this.own.config.stateFile);
    if (this.own !== null || !existsSync(join(dataDir, 'state.json'))) return;
    throw new AppError('E_SETUP', `${dataDir} has the state of an earlier cluster, but ${this.file} is missing`, {
      hint: `Nothing was changed. Restore that file, or start afresh with: mv ${dataDir} ${dataDir}.old`,
    });
  }

  /** What the engines must know about this host in order to plan a server. */
  request(address: string): Omit<HostRequest, 'hasVirtualAddress'> {
    const { directory, currentPassword } = this;
    return { address, directory, currentPassword, isService: isService(this.file) };
  }

  path(name: string): string {
    return resolve(this.directory, name);
  }

  /** Null if the file does not exist. */
  read(name: string): string | null {
    return existsSync(this.path(name)) ? readFileSync(this.path(name), 'utf8') : null;
  }

  /** `readers`: `root`, the `monitor` too, or `all`. The monitor may also run a `program`. Returns the path. */
  plan(name: string, text: string, readers: 'root' | 'monitor' | 'program' | 'all'): string {
    const path = this.path(name);
    const mode = { root: 0o600, monitor: 0o640, program: 0o750, all: 0o644 }[readers];
    const owner = readers === 'monitor' || readers === 'program' ? monitorGroup() : undefined;
    this.planFile({ path, text, mode, owner });
    return path;
  }

  planFile(file: NewFile): void {
    this.#planned.set(file.path, file);
  }

  /** Plans quorate.yaml and its members file, with root's admission of the monitor and the servers that it lists for this host. */
  planConfig(text: ConfigText, authority: Authority): HostFile {
    const { config, data } = this.load(text.toString());
    for (const [index, { hasWatchdog }] of config.groups.entries())
      if (hasWatchdog === true && this.#options.withoutWatchdog === true)
        text.set(['groups', index, 'watchdog'], false);
    const led = config.groups.flatMap(({ servers, isWatched }) => (isWatched ? [] : servers));
    const hostKey = this.read(HOST_KEY_NAME) ?? createSealKeyText();
    this.plan(HOST_KEY_NAME, hostKey, 'root');
    const servers = led.filter((server) => splitAddress(server).host === config.address);
    const members = [config.monitor, ...servers, HOST_KEY_PREFIX + readSealKey(hostKey).publicKey];
    const before = valueAt(this.own?.data, ['monitor', 'admission']);
    const isKept = typeof before === 'string' && admittedBy(authority, before).join() === members.join();
    text.set(['monitor', 'admission'], isKept ? before : admit(authority, members));
    this.plan(MEMBERS_NAME, text.extractMembers(this.path(MEMBERS_NAME)), 'all');
    this.plan(this.file, text.toString(), hasSecrets(data) ? 'monitor' : 'all');
    return (this.#plannedFile = this.load(text.toString()));
  }

  /** Plans the files of `monitor.tls`, and returns those keys. A certificate from an interrupted run is kept. */
  async planCertificates(authority: Authority, address: string): Promise<Readonly<Record<string, string>>> {
    const subject = { host: address, key: this.read('monitor.key') ?? createKey() };
    const found = this.read('monitor.pem') ?? '';
    const isKept = isCurrent(found, authority, subject, Date.now());
    return {
      ca_key_file: this.plan('ca.key', authority.key, 'root'),
      ca_file: this.plan('ca.pem', authority.cert, 'all'),
      key_file: this.plan('monitor.key', subject.key, 'monitor'),
      cert_file: this.plan(
        'monitor.pem',
        isKept ? found : await issueCertificate(authority, subject, Date.now()),
        'all',
      ),
    };
  }

  /** Validates a quorate.yaml as if the planned files existed. Throws AppError E_CONFIG. */
  load(text: string): HostFile {
    return loadHostFile(text, this.file, {
      hostName: hostname(),
      readReferencedFile: (path) => {
        const planned = this.#planned.get(resolve(this.directory, path));
        return planned ? { text: planned.text, isWorldAccessible: false } : readWhole(resolve(this.directory, path));
      },
    });
  }

  /**
   * Writes the planned files, in the order in which they were planned, and then prepares the servers.
   * @throws AppError E_SETUP if the monitor could not store its state, or no watchdog could be armed for a server
   */
  prepare(servers: readonly Preparation[]): Preparation {
    const command = this.#command;
    requireRoom(resolve(this.#dataDir));
    // Redis reads a file in the directory.
    const files = [...directorySteps(this.directory, 0o751), ...[...this.#planned.values()].flatMap(writeSteps)];
    const planned = (this.#plannedFile ?? this.own)?.config;
    if (planned !== undefined) requireDirect(planned, servers, command);
    const config = isService(this.file) ? planned : undefined;
    const ofUnit = config === undefined ? [] : [planProcessUnit(servers.flatMap(({ process }) => process ?? []))];
    const all = [...ofUnit, ...servers, ...(config === undefined ? [] : [planWatchdog(config, servers, command)])];
    const exposed = all.flatMap((each) => each.exposed ?? []);
    if (exposed.length > 0 && this.#options.allowPasswordless !== true) throw wouldExpose(exposed);
    return {
      steps: [...files, ...all.flatMap(({ steps }) => steps)],
      later: all.flatMap(({ later }) => later),
      checks: [...all.flatMap(({ checks }) => checks ?? []), ...exposed.map((each) => `Check: ${each}`)],
    };
  }

  /**
   * A line for each running server that a member's file does not list.
   * @throws AppError E_SETUP if `--server-config` names such a server
   */
  async unusedServers(): Promise<readonly string[]> {
    const { groups = [], address = '' } = this.own?.config ?? {};
    const isUsed = ({ engine, port }: LocalServer) =>
      groups.some((group) => group.engine === engine && localPortOf(group, address) === port);
    const unused = (await this.findServers()).filter((server) => !isUsed(server));
    if (unused[0] === undefined || this.#options.serverConfig === undefined) return unused.map(unusedText);
    throw new AppError('E_SETUP', `this host has joined without ${unused[0].title}, which cannot be added later`, {
      hint: `Nothing was changed. Run ts remove host ${address} on another host, remove Quorate from this one (docs/guides/uninstall.md), and join again.`,
    });
  }

  async findServers(): Promise<readonly LocalServer[]> {
    const configFiles = (this.#options.serverConfig ?? []).map((file) => resolve(file));
    const searches = ENGINE_NAMES.map(async (engine) => {
      const groups = this.own?.config.groups.filter((group) => group.engine === engine && !group.isWatched) ?? [];
      const known = groups.flatMap((group) => {
        const port = localPortOf(group, this.own?.config.address ?? '');
        return port === null ? [] : { group, port };
      });
      const found = await (await setupOf(engine))?.find({
        configFiles,
        supervisorFile: this.#options.supervisorFile,
        known,
      });
      return found?.map((server) => ({ ...server, engine })) ?? [];
    });
    return (await Promise.all(searches)).flat();
  }
}

export function unusedText({ title }: LocalServer): string {
  return `Check: ${title} belongs to no group, so Quorate does not supervise it`;
}

function wouldExpose(exposed: readonly string[]): AppError {
  const lines = ['the servers must listen on the network, where anyone could log in without a password:', ...exposed];
  return new AppError('E_SETUP', lines.join('\n  '), {
    hint: 'Nothing was changed. Require a password for each, and repeat the command. If you trust that network, add --allow-passwordless.',
  });
}

/** A loopback cluster needs no check, because it cannot be partitioned. */
function planWatchdog(
  { address, groups }: MonitorConfig,
  servers: readonly Preparation[],
  command: Command,
): Preparation {
  const isNeeded = groups.some((group) => group.hasWatchdog === true && localPortOf(group, address) !== null);
  if (!isNeeded || isLoopback(address)) return { steps: [], later: [] };
  const ofFilter = whyNoPacketFilter();
  if (ofFilter === null) {
    const ofGate = whyNoGate();
    const check = `Check: servers will start fenced but not closed (${ofGate}). That needs Linux 5.6, and a container must allow this system call`;
    return { steps: [], later: [], checks: ofGate === null ? [] : [check] };
  }
  const ofGuard = whyNoGuard(servers.flatMap(({ process }) => (process === undefined ? [] : [process])));
  if (ofGuard === null)
    return {
      steps: [],
      later: [
        `use a guard as the watchdog, and start servers fenced but not closed (${ofFilter}); see ${WITHOUT_NFTABLES}`,
      ],
    };
  throw noWatchdog(
    `${ofFilter}, and ${ofGuard}`,
    'install nftables, and use a kernel that has nf_tables; a container needs CAP_NET_ADMIN',
    command,
  );
}

/** Behind a forwarded port, a server could be neither stopped at the end of its lease nor closed at its start. */
function requireDirect({ address, groups }: MonitorConfig, servers: readonly Preparation[], command: Command): void {
  const ports = groups.flatMap((group) => (group.hasWatchdog === true ? [localPortOf(group, address)] : []));
  const found = servers.flatMap(({ bypass }) => bypass ?? []).find(({ port }) => ports.includes(port));
  if (found !== undefined) throw noWatchdog(`${found.title} ${found.problem}`, found.hint, command);
}

function noWatchdog(reason: string, remedy: string, command: Command): AppError {
  const alternatives =
    command === 'setup'
      ? 'Or do without a watchdog: add --without-watchdog.'
      : 'Or let this host only vote: add --arbiter. Or do without a watchdog in the whole group: on a member, run ts config set watchdog false --force, and get a new token with ts invite.';
  const cost =
    'Without one, a server that restarts is not closed, and a failover after the loss of a host needs ts failover --force';
  return new AppError('E_SETUP', `no watchdog can be armed on this host: ${reason}`, {
    hint: `Nothing was changed. To fix this, ${remedy}. ${alternatives} ${cost}: ${WITHOUT_NFTABLES}`,
  });
}

const WITHOUT_NFTABLES = 'docs/start/install.md#hosts-without-nftables';

/** For the state and the event history, and for what the monitor keeps free while it saves diverged writes. */
const MIN_FREE_MB = 64;

function requireRoom(dataDir: string): void {
  let existing = dataDir;
  while (!existsSync(existing)) existing = dirname(existing);
  const refuse = (problem: string, remedy: string): AppError =>
    new AppError('E_SETUP', `the monitor cannot store its state in ${dataDir}: ${problem}`, {
      hint: `Nothing was changed. ${remedy}, and repeat the command.`,
    });
  try {
    accessSync(existing, constants.W_OK);
  } catch (error) {
    throw refuse(errorMessage(error), 'Make that directory writable');
  }
  const { bavail, bsize } = statfsSync(existing);
  const freeMb = Math.floor((bavail * bsize) / 2 ** 20);
  if (freeMb < MIN_FREE_MB)
    throw refuse(`${freeMb} MB are free, and ${MIN_FREE_MB} MB are needed`, 'Free some disk space');
}

/** Keeps what an interrupted command has written, which may be only the key. */
export async function newAuthority(host: Host): Promise<Authority> {
  const found = { cert: host.read('ca.pem') ?? '', key: host.read('ca.key') ?? '' };
  return isUsable(found) ? found : createAuthority(Date.now(), canSign(found.key) ? found.key : createKey());
}

/** Needs no quoting in a URL, a shell or a configuration file. */
export function generatePassword(): string {
  return randomBytes(24).toString('hex');
}

/** Whether systemd runs the monitor that reads this file. */
export function isService(file: string): boolean {
  return file === DEFAULT_CONFIG_FILE && existsSync('/run/systemd/system');
}

/** A URL may contain a password, and the new name of a command serves as one. */
function hasSecrets(value: unknown): boolean {
  const entries = typeof value === 'object' && value !== null ? Object.entries(value) : [];
  return entries.some(([key, inner]) => ['password', 'url', 'renamed_commands'].includes(key) || hasSecrets(inner));
}

export function setupOf(engine: EngineName) {
  const kind = engineOf(engine);
  return kind.elects === 'monitors' ? kind.setup?.() : undefined;
}

/** Null if the group has no server at this address. */
export function localPortOf({ servers }: GroupConfig, address: string): number | null {
  return servers.map(splitAddress).find(({ host }) => host === address)?.port ?? null;
}

/** Undefined unless this is root, and the package has created the monitor's user. */
function monitorGroup(): NewFile['owner'] {
  const gid = spawnSync('getent', ['group', 'quorate'], { encoding: 'utf8' }).stdout?.split(':')[2];
  return gid === undefined || process.getuid?.() !== 0 ? undefined : { uid: 0, gid: Number(gid) };
}

/** `mode` is for a file that does not exist. Throws AppError E_CONFIG_FILE. */
export function replaceRootFile(path: string, text: string, mode = 0o644): Promise<void> {
  return replaceKeepingOwner(path, text, mode).catch((cause: unknown) => {
    const hint = 'Run the command as root. If the file is mounted read-only, update it at its source.';
    throw new AppError('E_CONFIG_FILE', `cannot write ${path}: ${errorMessage(cause)}`, { cause, hint });
  });
}

/** The absolute path in a key of `monitor.tls`; null if it is not set. */
export function tlsFile({ path, data }: HostFile, key: string): string | null {
  const named = valueAt(data, ['monitor', 'tls', key]);
  return typeof named === 'string' ? resolve(dirname(path), named) : null;
}

/** @throws AppError E_SETUP if the file names none, or it cannot be used */
export function readAuthority(file: HostFile): Authority {
  if (file.config.kubernetes !== undefined) throw managedByHelm();
  const [certFile, keyFile] = [tlsFile(file, 'ca_file'), tlsFile(file, 'ca_key_file')];
  if (certFile === null || keyFile === null) {
    throw new AppError('E_SETUP', `${file.path} was written by hand: it has no monitor.tls.ca_key_file`, {
      hint: 'Nothing was changed. See docs/guides/tls.md#certificates to add one, or docs/guides/members.md to add hosts by hand.',
    });
  }
  try {
    const authority = { cert: readWhole(certFile).text, key: readWhole(keyFile).text };
    if (isUsable(authority)) return authority;
    throw new Error(`it is not the P-256 key of ${certFile}`);
  } catch (cause) {
    const hint = 'Run the command as root. If the file is lost, copy it from another host.';
    throw new AppError('E_SETUP', `cannot use ${keyFile}: ${errorMessage(cause)}`, { cause, hint });
  }
}
