// Entry point of `quorate-postgres`: opens the command sockets, drops root privileges, and runs one agent per group.

import { existsSync, mkdirSync, rmSync, statSync } from 'node:fs';
import { hostname } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { hostsIn, type GroupConfig, type MonitorConfig } from '../config/config.js';
import { readKeyring } from '../config/credential-files.js';
import { withListedMembers } from '../config/cluster/listed-members.js';
import { membersFileOf } from '../config/file/members-file.js';
import { readHostFile } from '../config/read.js';
import { splitAddress } from '../platform/endpoint/host-port.js';
import { agentSocket } from '../engines/postgres/agent-link/protocol.js';
import { ownerOf, type Owner } from '../engines/postgres/host/owner.js';
import { siteOf, workDirOf, type Site } from '../engines/postgres/host/site.js';
import { isPostgresGroup } from '../engines/postgres/host/keys.js';
import { AppError, EXIT, errorMessage } from '../platform/errors.js';
import { nodeFileSystem } from '../platform/files/file-system.js';
import { createLog, type Log } from '../platform/log.js';
import { stampOf } from '../platform/files/stamp.js';
import { asUser } from '../platform/users.js';
import { pause, systemTimers as timers } from '../platform/timers.js';
import { Agent } from '../engines/postgres/agent/agent.js';
import { isSocketInUse } from '../platform/endpoint/unix-socket.js';
import { commandServer } from '../engines/postgres/agent/listen.js';
import { prepareCommand } from '../engines/postgres/agent/server/launcher.js';
import { preparePasswordReader } from '../engines/postgres/agent/password-reader.js';
import { keepPassfileCurrent } from '../engines/postgres/agent/passfile.js';
import { writeLogin } from '../engines/postgres/agent/server/files.js';
import { loadDriver, passwordOf } from '../engines/postgres/sql/session.js';
import { entryOf, keyringFile, parseKeyring, valuesInForce } from '../store/keyring.js';
import { AddressBook } from '../platform/endpoint/address-book.js';
import type { Resolver } from '../platform/endpoint/resolver.js';

const HELP = `Usage: quorate-postgres --config FILE

Prepares, starts, fences, promotes, rewinds and clones this host's PostgreSQL servers on behalf of quorated.
Start it as root, with the same FILE as quorated; it then switches to the data directory's owner.
It exits immediately if no PostgreSQL server is configured on this host.

Exit codes: 0 stopped or nothing to do, 1 startup failure, 64 invalid usage or configuration.
`;

/** `postgres.stop` is then killed, lest it stop a server that is back in use. The fallback signal gets another 30 s. */
const STOP_TIMEOUT_SECONDS = 30;

export async function runAgents(args: readonly string[]): Promise<void> {
  try {
    const file = configFileIn(args);
    if (file === null) return void process.stdout.write(HELP);
    const loaded = readHostFile(file, { hostName: hostname() });
    await serve(membersFileOf(loaded) ?? resolve(file), loaded.config);
  } catch (error) {
    const known = error instanceof AppError ? error : null;
    const hint = known === null || known.hint === '' ? '' : `quorate-postgres: ${known.hint}\n`;
    process.stderr.write(
      `quorate-postgres: ${errorMessage(error)}${known === null ? '' : ` [${known.code}]`}\n${hint}`,
    );
    process.exit(['E_CONFIG', 'E_CONFIG_FILE', 'E_USAGE'].includes(known?.code ?? '') ? EXIT.usage : EXIT.failed);
  }
}

/** Null for `--help`. */
function configFileIn(args: readonly string[]): string | null {
  const hint = 'Run: quorate-postgres --config /etc/quorate/quorate.yaml';
  try {
    const { values } = parseArgs({
      args: [...args],
      options: { config: { type: 'string' }, help: { type: 'boolean' } },
    });
    if (values.help === true || values.config !== undefined)
      return values.help === true ? null : (values.config ?? null);
  } catch (cause) {
    throw new AppError('E_USAGE', errorMessage(cause), { cause, hint });
  }
  throw new AppError('E_USAGE', '--config is required', { hint });
}

interface ManagedServer {
  readonly group: GroupConfig;
  readonly site: Site;
  readonly owner: Owner;
}

/** `file` lists the members. */
async function serve(file: string, config: MonitorConfig): Promise<void> {
  const { log, close } = createLog({ level: config.logLevel, name: config.name, onFault: () => undefined });
  let current = config;
  const addresses = addressBookOf(config, () => current, log);
  const managed = managedServersOf(config, addresses);
  const [first] = managed;
  if (first === undefined)
    return void process.stdout.write('quorate-postgres: no PostgreSQL server is configured on this host\n');
  if (managed.some(({ owner }) => owner.uid !== first.owner.uid)) {
    throw new AppError('E_CONFIG', 'the PostgreSQL data directories have different owners', {
      hint: 'Make one user the owner of all of them.',
    });
  }
  const directory = dirname(config.stateFile);
  if (!existsSync(directory)) log.info({ directory }, 'waiting for the monitor to create its data directory');
  while (!existsSync(directory)) await pause(timers, 100);
  // Load the driver now: its files may be unreadable after dropping privileges.
  await loadDriver();
  process.umask(0o077);
  const sockets = managed.map(({ group }) => agentSocket({ directory, group: group.name }));
  for (const socket of sockets)
    if (await isSocketInUse(socket)) throw new AppError('E_STATE_LOCKED', `another agent is listening on ${socket}`);
  const agents: Agent[] = [];
  for (const [index, socket] of sockets.entries()) listen(socket, () => agents[index]);
  const prepared = managed.map(({ group, site }) => ({
    site: withPasswordReader(site, group, config),
    config: group,
    listed: () => current.groups.find(({ name }) => name === group.name) ?? group,
    startCommand: prepareCommand(site.settings.start),
    stopCommand: prepareCommand(site.settings.stop, STOP_TIMEOUT_SECONDS),
  }));
  void followFile(file, (text) => (current = withListedMembers(current, text)));
  become(first.owner);
  for (const { site } of prepared) mkdirSync(site.workDir, { recursive: true });
  process.on('exit', addresses.exitWithoutWaiting);
  await addresses.start();
  for (const options of prepared) agents.push(new Agent({ ...options, log }));
  await Promise.all(prepared.map(async ({ site }) => writeLogin(site, await passwordOf(site.login))));
  for (const [index, { site }] of prepared.entries())
    void keepPassfileCurrent(site, () => agents[index]?.upstream() ?? null, log);
  const exit = (): void => {
    for (const agent of agents) agent.close();
    timers.after(1000, () => process.exit(EXIT.ok));
    void close().then(() => process.exit(EXIT.ok));
  };
  // As for the monitor, this signal announces a restart. The next agent takes the deadline over.
  process.on('SIGUSR2', exit);
  for (const signal of ['SIGTERM', 'SIGINT'] as const)
    process.on(signal, () => void Promise.all(agents.map((agent) => agent.untilRelieved())).then(exit));
  log.info({ user: first.owner.name, servers: managed.map(({ site }) => site.server) }, 'started');
}

const FILE_POLL_MS = 250;

/** Call as root. Hosts join while the agent runs, and a restart would interrupt a clone. */
async function followFile(file: string, onChange: (text: string) => void): Promise<void> {
  const read = preparePasswordReader(file, '', timers);
  for (let [stamp, text] = [null as string | null, '']; ; await pause(timers, FILE_POLL_MS)) {
    const now = await stampOf(file);
    if (now !== null && now === stamp) continue;
    const before = text;
    text = await read();
    // A slow read yields the previous text, so only a new one shows that this version has been read.
    if (text === before) {
      await pause(timers, 4 * FILE_POLL_MS);
      continue;
    }
    stamp = now;
    onChange(text);
  }
}

/** The agent resolves the names in root's file by itself: the monitor must not choose where a server copies from. */
function addressBookOf(config: MonitorConfig, current: () => MonitorConfig, log: Log): AddressBook {
  const [local] = localServersOf(config);
  const file = local && join(workDirOf(local.postgres), 'addresses.json');
  return new AddressBook({ fs: nodeFileSystem, self: config, hosts: () => hostsIn(current()), file, timers, log });
}

function localServersOf({ address, groups }: MonitorConfig) {
  return groups.flatMap((group) => {
    const server = group.servers.find((each) => splitAddress(each).host === address);
    if (!isPostgresGroup(group) || group.isWatched || server === undefined) return [];
    const { postgres } = group.engineKeys;
    return postgres === undefined ? [] : [{ group, server, postgres }];
  });
}

function managedServersOf(config: MonitorConfig, resolver: Resolver): readonly ManagedServer[] {
  return localServersOf(config).map(({ group, server, postgres }) => {
    const owner = ownerOf(postgres);
    return { group, owner, site: siteOf(group, postgres, { server, owner: owner.name, timers, resolver }) };
  });
}

/** Call as root: the data directory's owner can read neither `password_file` nor the keyring. */
function withPasswordReader(site: Site, { name, auth }: GroupConfig, config: MonitorConfig): Site {
  if (auth?.file === undefined) return site;
  let keyring = readKeyring(config);
  const readFile = preparePasswordReader(auth.file, auth.password ?? '', timers);
  const readRotated = preparePasswordReader(keyringFile(config), '', timers);
  const password = async (): Promise<readonly string[]> => {
    const [inFile, rotated] = await Promise.all([readFile(), readRotated()]);
    keyring = parseKeyring(rotated) ?? keyring;
    return valuesInForce(entryOf(keyring, name), [inFile]);
  };
  return { ...site, login: { ...site.login, password } };
}

/** Creates the socket as the monitor's user, so that only that user and root can connect. */
function listen(path: string, agent: () => Agent | undefined): void {
  const MAX_PATH_BYTES = 107;
  if (Buffer.byteLength(path) > MAX_PATH_BYTES)
    throw new AppError('E_CONFIG', `${path} is too long for a socket`, {
      hint: 'Shorten monitor.data_dir or the group name.',
    });
  const server = commandServer(agent);
  asUser(statSync(dirname(path)), () => {
    rmSync(path, { force: true });
    server.listen(path);
  });
}

function become({ name, uid, gid }: Owner): void {
  process.chdir('/');
  if (process.getuid?.() === uid) return;
  if (process.getuid?.() !== 0) throw new AppError('E_USAGE', `it must run as root or as ${name}`);
  (process as { initgroups?: (user: string, group: number) => void }).initgroups?.(name, gid);
  process.setgid?.(gid);
  process.setuid?.(uid);
}
