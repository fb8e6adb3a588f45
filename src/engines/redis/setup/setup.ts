// Prepares the local Redis or Valkey server for a cluster. Every setting is changed at run time and saved by the server
// itself, so it is not restarted, and keeps its data even without persistence.

import { existsSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { isHostName, splitAddress } from '../../../platform/endpoint/host-port.js';
import { whyUnreachable } from '../../../platform/endpoint/reachability.js';
import { AppError, errorMessage } from '../../../platform/errors.js';
import { packageFile } from '../../../platform/files/package-file.js';
import { replaceKeepingOwner } from '../../../platform/files/replace-file.js';
import {
  COPY_SUFFIX,
  copyLargeFile,
  copySteps,
  remove,
  restore,
  stepsAs,
  unusedPath,
  writeSteps,
  type Step,
} from '../../../platform/files/steps.js';
import { countText } from '../../../platform/values/measure-text.js';
import {
  REPLACE_DATA_HINT,
  type Bypass,
  type EngineSetup,
  type FoundServer,
  type MasterRequest,
  type Preparation,
  type ReplicaRequest,
  type ServerProcess,
} from '../../contract/setup.js';
import { readProcess } from '../audit/config-file.js';
import { bypassIn, readPath } from '../audit/listeners.js';
import type { RedisAuth } from '../connection/greeting.js';
import { parseInfo, parsePairs, type InfoFields } from '../connection/info.js';
import { renamedIn } from '../connection/renamed.js';
import { settingOf, textOf } from '../connection/reply.js';
import { FENCE_REPLICAS } from '../limits/write-limits.js';
import { DELAY, WITHHOLD_FULL_SYNC } from '../session/full-sync.js';
import { administer, LoginRefused, type Call, type Target } from './admin.js';
import { readRedisConf, USUAL_FILES, type RedisConf } from './redis-conf.js';
import { isVerifiable, localTarget, pemsOf } from './tls.js';

export const redisSetup: EngineSetup = {
  async find({ configFiles }) {
    const files =
      configFiles.length === 0 ? USUAL_FILES : configFiles.filter((file) => !/postgres/.test(basename(file)));
    const found = files
      .filter((file) => existsSync(file))
      .map(readRedisConf)
      .map(async (conf) => (conf.address.port === 0 || (await whyUnreachable(conf.address)) !== null ? [] : conf));
    // Redis and Valkey may both be installed, but only one of them can have the port.
    const running = (await Promise.all(found)).flat();
    return (await Promise.all(running.map(async (conf) => ((await isForeign(conf)) ? [] : foundServer(conf))))).flat();
  },
};

async function isForeign(conf: RedisConf): Promise<boolean> {
  const read = async (call: Call) => parseInfo(textOf(await call('INFO', 'server'))).get('config_file');
  const ask = async () => administer(localTarget(conf), loginsWith([conf.password]), read);
  const file = await ask().catch(() => conf.file);
  return file !== conf.file && USUAL_FILES.includes(file ?? '');
}

function foundServer(conf: RedisConf): FoundServer {
  const title = `${conf.file.includes('valkey') ? 'Valkey' : 'Redis'} on port ${conf.address.port}`;
  const isValidFor = (address: string) => isVerifiable(conf.address, pemsOf(conf), address);
  return {
    title,
    port: conf.address.port,
    keys: {},
    ...(conf.tls && { tls: { files: conf.tls.files, isValidFor } }),
    planMaster: async (request) => planMaster(localOf(conf, title), request),
    planReplica: async (request) => planReplica(localOf(conf, title), request),
  };
}

/** @throws AppError E_SETUP */
function localOf(conf: RedisConf, title: string): Local {
  if (conf.tls?.isReplicating !== false) return { conf: { ...conf, address: localTarget(conf) }, title };
  throw new AppError('E_SETUP', `${title} accepts only TLS, but would replicate without it`, {
    hint: 'Nothing was changed. Run CONFIG SET tls-replication yes and CONFIG REWRITE on it, and repeat the command.',
  });
}

interface Local {
  readonly conf: RedisConf;
  readonly title: string;
}

interface Inspected extends Local {
  readonly login: RedisAuth;
  readonly info: InfoFields;
  readonly settings: ReadonlyMap<string, string>;
  /** Whether it listens on the address by which the other hosts know this one. */
  readonly isListening: boolean;
  readonly process: ServerProcess | null;
  readonly bypass: Bypass | undefined;
}

async function planMaster(local: Local, request: MasterRequest): ReturnType<FoundServer['planMaster']> {
  const logins = loginsWith([request.currentPassword, local.conf.password, request.newPassword]);
  const server = await inspect(local, logins, request.address);
  if (server.info.get('role') !== 'master') {
    throw new AppError('E_SETUP', `${local.title} is a replica of ${server.info.get('master_host')}`, {
      hint: 'Nothing was changed. Run this command on the host of the master, and then join this host.',
    });
  }
  // Its remote clients would be locked out.
  const password = server.login.password ?? (isOpen(server) ? null : request.newPassword);
  return {
    password,
    steps: configureSteps(server, { user: null, password }, request),
    later: [],
    process: server.process,
    bypass: server.bypass,
  };
}

async function planReplica(local: Local, request: ReplicaRequest): ReturnType<FoundServer['planReplica']> {
  const { auth, servers } = request.group;
  await requireSameTls(local, request);
  const wanted = { user: auth?.user ?? null, password: auth?.password ?? null };
  const logins = loginsWith([request.currentPassword, local.conf.password, wanted.password]);
  // Users and their permissions are the operator's to define.
  const conf = { ...local.conf, address: { ...local.conf.address, renamed: renamedIn(request.group.engineKeys) } };
  const server = await inspect({ ...local, conf }, wanted.user === null ? logins : [wanted], request.address);
  if (wanted.password === null && !isOpen(server)) {
    throw new AppError(
      'E_SETUP',
      `the group has no password, and ${local.title} does not accept the other hosts without one`,
      {
        hint: `Nothing was changed. To allow that, give it the settings of the master: no requirepass, protected-mode no, and ${request.address} in bind.`,
      },
    );
  }
  const keys = [...server.info].reduce((sum, [name, value]) => sum + (/^db\d+$/.test(name) ? keysIn(value) : 0), 0);
  const isMember = servers.some((each) => isFollowing(server.info, each));
  const hasOtherData = keys > 0 && !isMember;
  if (hasOtherData && !request.replacesData) {
    const message = `${local.title} has ${countText(keys, 'key')}, which the master's data would replace`;
    throw new AppError('E_SETUP', message, { hint: REPLACE_DATA_HINT });
  }
  return {
    steps: [
      ...(hasOtherData ? stepsAs(statSync(server.settings.get('dir') ?? ''), () => [snapshotStep(server)]) : []),
      ...configureSteps(server, wanted, request, (changes) => [
        ...changes,
        ...(keys === 0 && !isMember ? fenceOf(server) : []),
      ]),
    ],
    later: isMember ? [] : [`make ${local.title} a replica, which copies the master's data`],
    process: server.process,
    bypass: server.bypass,
  };
}

async function requireSameTls({ conf, title }: Local, { group: { tls }, address }: ReplicaRequest): Promise<void> {
  if ((tls === null) !== (conf.tls === null)) {
    const [user, other] = tls === null ? [title, 'its group'] : [`the group of ${title}`, 'this server'];
    throw new AppError('E_SETUP', `${user} replicates with TLS, but ${other} does not`, {
      hint: `Nothing was changed. Set port and the tls- lines in ${conf.file} as on the master, restart the server, and repeat the command.`,
    });
  }
  if (tls?.isVerified !== true || (await isVerifiable(conf.address, { ...pemsOf(conf), ca: tls.ca }, address))) return;
  throw new AppError('E_SETUP', `the other hosts would not accept the certificate of ${title}`, {
    hint: `Nothing was changed. Give it one that is valid for ${address}, from the authority of the master's certificate.`,
  });
}

/** For a server that its clients and replicas already use: changes only what a fenced start needs. */
export async function planAdoption(conf: RedisConf, login: RedisAuth, directory: string): Promise<Preparation> {
  const { host: address } = conf.address;
  const server = await inspect({ conf, title: foundServer(conf).title }, [login], address);
  const steps = configureSteps(server, login, { address, directory }, (changes) =>
    changes.filter(({ name }) => name.startsWith('repl-')),
  );
  return { steps, later: [], process: server.process, bypass: server.bypass };
}

/** Whether the operator lets remote clients in without a password. Quorate never makes that so. */
function isOpen({ login, isListening, settings }: Inspected): boolean {
  return login.password === null && isListening && settings.get('protected-mode') === 'no';
}

function keysIn(database: string): number {
  return Number(parsePairs(database).get('keys'));
}

function isFollowing(info: InfoFields, server: string): boolean {
  const { host, port } = splitAddress(server);
  return info.get('master_host') === host && info.get('master_port') === String(port);
}

function loginsWith(passwords: readonly (string | null)[]): readonly RedisAuth[] {
  return [...new Set([null, ...passwords])].map((password) => ({ user: null, password }));
}

const READ_SETTINGS = [
  'aclfile',
  'bind',
  'dbfilename',
  'dir',
  'masterauth',
  'min-replicas-to-write',
  'protected-mode',
  'repl-backlog-ttl',
  'repl-diskless-sync',
  DELAY,
  'replica-announce-ip',
];

async function inspect(local: Local, logins: readonly RedisAuth[], address: string): Promise<Inspected> {
  const isListening = (await whyUnreachable({ host: address, port: local.conf.address.port })) === null;
  const read = async (call: Call, login: RedisAuth): Promise<Inspected> => {
    const settingNamed = async (name: string) => [name, settingOf(await call('CONFIG', 'GET', name)) ?? ''] as const;
    const settings = new Map(await Promise.all(READ_SETTINGS.map(settingNamed)));
    const info = parseInfo(textOf(await call('INFO')));
    const found = await readProcess(Number(info.get('process_id')));
    const process = found && { title: local.title, uid: found.uid, configFile: local.conf.file };
    const bypass = await findBypass({ title: local.title, target: local.conf.address }, login, address);
    return { ...local, login, settings, isListening, info, process, bypass };
  };
  const server = await administer(local.conf.address, logins, read).catch((cause: unknown) => {
    const user = logins[0]?.user ?? null;
    const ofLogin =
      user === null ? 'Add --password-file with its password.' : `Create the user ${user} as on the master.`;
    const remedy = cause instanceof LoginRefused ? ofLogin : 'See docs/start/install.md#redis for what Quorate needs.';
    throw new AppError('E_SETUP', `cannot use ${local.title}: ${errorMessage(cause)}`, {
      cause,
      hint: `Nothing was changed. ${remedy}`,
    });
  });
  if (server.info.get('redis_mode') === 'standalone' || server.info.get('server_mode') === 'standalone') return server;
  throw new AppError('E_SETUP', `${local.title} is a Sentinel, or a node of a Redis Cluster`, {
    hint: 'Nothing was changed. To replace Sentinel, see docs/start/migrate-from-sentinel.md',
  });
}

/**
 * A rule may forward only the host's address, at which a server in protected mode does not answer, so both are tried. A
 * name may lead to a NAT router, which the monitor avoids.
 */
export async function findBypass(
  { title, target }: { readonly title: string; readonly target: Target },
  login: RedisAuth,
  address: string,
): Promise<Bypass | undefined> {
  const read = (host: string) =>
    administer({ ...target, host }, [login], (_call, _login, link) => readPath(link, target.port));
  const hosts = isHostName(address) ? [target.host] : [address, target.host];
  const paths = await Promise.all(hosts.map((host) => read(host).catch(() => undefined)));
  const [found] = paths.flatMap((path) => bypassIn(path) ?? []);
  return found && { ...found, title, port: target.port };
}

function snapshotStep({ conf, title, login, settings }: Inspected): Step {
  const snapshot = join(settings.get('dir') ?? '', settings.get('dbfilename') ?? '');
  const copy = unusedPath(`${snapshot}${COPY_SUFFIX}`);
  const apply = async (): Promise<void> => {
    await administer(conf.address, [login], (call) => call('SAVE'));
    await copyLargeFile(snapshot, copy);
  };
  return { text: `save the data of ${title} in ${copy}`, apply, undo: () => remove(copy) };
}

const MANAGED_NAME = 'redis-managed.conf';

function configureSteps(
  server: Inspected,
  wanted: RedisAuth,
  request: Pick<MasterRequest, 'address' | 'directory'>,
  adapt: (changes: readonly Change[]) => readonly Change[] = (changes) => changes,
): Step[] {
  const { file, includes } = server.conf;
  const managed = join(request.directory, MANAGED_NAME);
  const text = readFileSync(packageFile(`conf/${MANAGED_NAME}`), 'utf8');
  const changes = adapt(changesFor(server, wanted, request.address));
  const edits = () => [
    ...(changes.length === 0 ? [] : [settingsStep(server, wanted, changes)]),
    ...(includes.includes(managed) ? [] : [includeStep(file, managed)]),
  ];
  return [
    ...(existsSync(managed) ? [] : writeSteps({ path: managed, text, mode: 0o644 })),
    ...stepsAs(statSync(dirname(file)), () => (edits().length === 0 ? [] : [...copySteps(file), ...edits()])),
  ];
}

interface Change {
  readonly name: string;
  readonly before: string;
  readonly after: string;
}

/** The password comes first, so that the server is never open to the network without it. */
function changesFor(
  { login, settings, isListening }: Inspected,
  wanted: RedisAuth,
  address: string,
): readonly Change[] {
  const password = wanted.password ?? '';
  const isUnset = (name: string): boolean => settings.get(name) === '';
  const rules: readonly (readonly [name: string, isNeeded: boolean, after: string])[] = [
    ['masterauth', wanted.user === null && (isUnset('masterauth') || login.password !== wanted.password), password],
    ['bind', !isListening, '* -::*'],
    // Otherwise the master would see whichever source address the kernel chooses.
    ['replica-announce-ip', isUnset('replica-announce-ip') && !isHostName(address), address],
    ['repl-diskless-sync', true, 'yes'],
    ['repl-backlog-ttl', true, '0'],
  ];
  return [
    { name: 'requirepass', before: login.password ?? '', after: password },
    ...rules.flatMap(([name, isNeeded, after]) => (isNeeded ? { name, before: settings.get(name) ?? '', after } : [])),
  ].filter(({ before, after }) => before !== after);
}

/**
 * Until it becomes a replica, an empty server would accept writes that are then discarded, and its monitor would have to
 * suspend it if it were slow to confirm a fence. A limit of the operator's is left for the monitor to save.
 */
function fenceOf({ conf, settings }: Inspected): readonly Change[] {
  const name = 'min-replicas-to-write';
  // A member that repeats the command may be the master by now.
  const isNew = !conf.includes.some((file) => file.endsWith(MANAGED_NAME));
  return isNew && settings.get(name) === '0' ? [{ name, before: '0', after: String(FENCE_REPLICAS) }] : [];
}

function settingsStep(
  { conf, title, login, settings }: Inspected,
  wanted: RedisAuth,
  changes: readonly Change[],
): Step {
  const original = readFileSync(conf.file);
  const hasAclFile = settings.get('aclfile') !== '' && changes[0]?.name === 'requirepass';
  const run = (task: (call: Call) => Promise<unknown>) => administer(conf.address, [login, wanted], task);
  const rewrite = (call: Call) =>
    call('CONFIG', 'REWRITE').catch((cause: unknown) => {
      const hint = `The server must be able to rewrite ${conf.file}, to keep its role across restarts. Check the owner and mode of the file and its directory, and the free disk space.`;
      throw new AppError('E_SETUP', errorMessage(cause), { cause, hint });
    });
  const shown = changes.map(({ name, after }) => (/pass|auth/.test(name) ? name : `${name} ${after}`));
  const ofClients = changes[0]?.name === 'requirepass' && wanted.password !== null;
  return {
    text: `set ${shown.join(', ')} in ${title}, without a restart${ofClients ? '; new connections will need the password' : ''}`,
    apply: () =>
      run(async (call) => {
        await rewrite(call);
        // Sent together, so that an interrupted command leaves no setting that is in force but not saved.
        const sets = changes.map(({ name, after }) => call('CONFIG', 'SET', name, after));
        const saves = [...(hasAclFile ? [call('ACL', 'SAVE')] : []), call(...WITHHOLD_FULL_SYNC), rewrite(call)];
        // Only a server that has restarted must withhold full syncs.
        await Promise.all([...sets, ...saves, call('CONFIG', 'SET', DELAY, settings.get(DELAY) ?? '')]);
      }),
    undo: () =>
      run(async (call) => {
        for (const { name, before } of changes.toReversed()) await call('CONFIG', 'SET', name, before);
        if (hasAclFile) await call('ACL', 'SAVE');
        await restore(conf.file, original);
      }),
  };
}

function includeStep(file: string, managed: string): Step {
  let before: Buffer | null = null;
  return {
    text: `include ${managed} in ${file}, so that the server starts fenced`,
    apply: () => {
      before = readFileSync(file);
      const line = `${before.at(-1) === 0x0a ? '' : '\n'}include ${managed}\n`;
      return replaceKeepingOwner(file, Buffer.concat([before, Buffer.from(line)]), 0o640);
    },
    undo: async () => (before === null ? undefined : restore(file, before)),
  };
}
