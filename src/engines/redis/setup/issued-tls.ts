// Moves the local Redis server to TLS with the files that root issues, and has it read them again. TLS replaces the
// plain port: Redis cannot bind that to loopback alone, and a second port would not start closed.

import { dirname } from 'node:path';
import type { Address } from '../../../platform/endpoint/host-port.js';
import type { Step } from '../../../platform/files/steps.js';
import { systemTimers } from '../../../platform/timers.js';
import type { User } from '../../../platform/users.js';
import { countText } from '../../../platform/values/measure-text.js';
import { isIssued, refusal, type GroupEntry, type IssuedFiles } from '../../contract/setup.js';
import { portState } from '../../http/web-client.js';
import type { RedisAuth } from '../connection/greeting.js';
import { renamedIn } from '../connection/renamed.js';
import { settingOf } from '../connection/reply.js';
import { prepareTls } from '../connection/socket.js';
import { administer, LoginRefused, loginsWith, type Call, type Target } from './admin.js';
import { lastNamed, placeOf, type Directive } from './directives.js';
import { type Inspected, type Local } from './local-server.js';
import { rehearse } from './rehearsal.js';

interface Request {
  readonly issued?: IssuedFiles | undefined;
}

interface TlsPlan {
  /** For redis.conf. */
  readonly settings: Readonly<Record<string, string>>;
  /** They follow the steps that give the server this login. */
  readonly stepsWith: (wanted: RedisAuth) => readonly Step[];
  readonly checks: readonly string[];
  readonly keyOwner?: User;
}

const UNCHANGED = { settings: {}, stepsWith: () => [], checks: [] };

/** An interrupted command may have saved TLS in redis.conf, but not enabled it. */
export async function asRunning(local: Local, { issued }: Request): Promise<Local> {
  const { conf } = local;
  if (issued === undefined || conf.tls === null || !(await isPlain(conf.address))) return local;
  return { ...local, conf: { ...conf, tls: null, address: { ...conf.address, tls: null } } };
}

/** A TLS port closes a plain connection at once, whereas a plain port may ignore a handshake. */
function isPlain(target: Target): Promise<boolean> {
  return administer({ ...target, tls: null }, loginsWith([]), () => Promise.resolve(true)).catch(
    (error: unknown) => error instanceof LoginRefused,
  );
}

/** `replicas` are those that are connected to it. Throws AppError E_SETUP. */
export async function planTls(server: Inspected, { issued }: Request, replicas: string): Promise<TlsPlan> {
  if (issued === undefined) return UNCHANGED;
  const { conf, title, process, info } = server;
  const own = ownCertificate(server, issued);
  if (own !== undefined && conf.tls !== null) {
    const check = `Check: ${title} keeps its own certificate (${placeOf(own)}), which Quorate does not renew. The other servers need theirs before they join`;
    return { ...UNCHANGED, checks: [check] };
  }
  if (own !== undefined) {
    throw refusal(
      `${placeOf(own)}: ${title} has its own certificate, but does not replicate with it`,
      'Set tls-port and tls-replication yes in that file, or remove its tls- lines. Then restart the server, and repeat the command.',
    );
  }
  if (process === null) {
    throw refusal(
      `the process of ${title} cannot be seen, so it cannot be given a key in ${dirname(issued.keyFile)}`,
      'Run the server on this host, or use your own certificates: docs/guides/tls.md#your-own-certificates',
    );
  }
  if (conf.tls === null) await requireSwitchable(server, replicas);
  const settings = { ...filesOf(issued), ...modeOf(conf.address.port) };
  const clients = countText(Number(info.get('connected_clients')) - 1, 'client');
  const check = `Check: ${title} will accept only TLS on that port, also from this host. A client without TLS fails at its next connection; a Unix socket is not affected. Connected now: ${clients}`;
  return {
    settings,
    stepsWith: (wanted) => [switchStep(server, wanted, settings)],
    checks: conf.tls === null ? [check] : [],
    keyOwner: { uid: process.uid, gid: -1 },
  };
}

/** For a server that joins a group whose certificates are issued. Throws AppError E_SETUP. */
export function requireNoOwnTls(local: Local, issued: IssuedFiles): void {
  const own = ownCertificate(local, issued);
  if (own === undefined) return;
  throw refusal(
    `${placeOf(own)}: ${local.title} has its own certificate, but the group trusts only the cluster's authority`,
    'Remove the tls- lines and any port 0 from that file, restart the server, and repeat the command.',
  );
}

function ownCertificate({ conf: { directives } }: Local, issued: IssuedFiles): Directive | undefined {
  const valueOf = (name: string) => lastNamed(directives, name)?.args[0]?.toLowerCase();
  const found = lastNamed(directives, 'tls-cert-file');
  const isUsed = (valueOf('tls-port') ?? '0') !== '0' || valueOf('tls-replication') === 'yes';
  return isUsed && !isIssued(found?.args[0] ?? '', issued) ? found : undefined;
}

async function requireSwitchable(server: Inspected, replicas: string): Promise<void> {
  if (!(await isBuiltWithTls(server))) {
    throw refusal(
      `${server.title} was built without TLS`,
      "Install a build that has it, such as Debian's, restart the server, and repeat the command.",
    );
  }
  if (replicas === '') return;
  throw refusal(
    `${server.title} has the replicas ${replicas}, which could not reconnect once it accepts only TLS`,
    'Stop them, and repeat the command. Then start each one, and join its host: it resumes replication with TLS.',
  );
}

/** From Redis 7.2, every build has the settings, and only a start with them shows whether it has TLS. */
async function isBuiltWithTls({ conf, info, settings }: Inspected): Promise<boolean> {
  if (settings.get('tls-port') === '') return false;
  const line = { name: 'tls-replication', args: ['yes'], text: 'tls-replication yes', file: conf.file, line: 0 };
  const running = { pid: Number(info.get('process_id')), dir: settings.get('dir') ?? '' };
  const obstacle = await rehearse([...conf.directives, line], running).catch(() => null);
  return obstacle?.reason.includes('TLS support') !== true;
}

function filesOf({ caFile, certFile, keyFile }: IssuedFiles) {
  return { 'tls-ca-cert-file': caFile, 'tls-key-file': keyFile, 'tls-cert-file': certFile };
}

/** `tls-replication` loads the files, so a server that cannot use them fails before it has given up its port. */
function modeOf(port: number) {
  return { 'tls-auth-clients': 'no', 'tls-replication': 'yes', port: '0', 'tls-port': String(port) };
}

function switchStep({ conf, title, login }: Inspected, wanted: RedisAuth, settings: TlsPlan['settings']): Step {
  const run = async (task: (call: Call) => Promise<unknown>) => {
    const tls = (await isPlain(conf.address)) ? null : unverified();
    await administer({ ...conf.address, tls }, [wanted, login], task);
  };
  let before: readonly (readonly [string, string])[] = [];
  const restore = async (call: Call): Promise<void> => {
    await setAll(call, before.toReversed());
    before = [];
  };
  const apply = async (call: Call): Promise<void> => {
    before = await readAll(call, Object.keys(settings));
    // On this connection, because the server may be left without a port.
    await setAll(call, Object.entries(settings)).catch(async (error: unknown) => {
      await restore(call);
      throw error;
    });
  };
  return {
    text: conf.tls === null ? `switch ${title} to TLS, without a restart` : `have ${title} read its TLS files again`,
    apply: () => run(apply),
    undo: async () => (before.length === 0 ? undefined : run(restore)),
  };
}

function readAll(call: Call, names: readonly string[]) {
  return Promise.all(names.map(async (name) => [name, settingOf(await call('CONFIG', 'GET', name)) ?? ''] as const));
}

/** The ports are sent together, so that an interrupted command does not leave the server without one. */
async function setAll(call: Call, values: readonly (readonly [string, string])[]): Promise<void> {
  // A server with TLS accepts another key only together with its certificate. Redis 6.2 cannot set both at once.
  await call('CONFIG', 'SET', ...values.filter(([name]) => name.endsWith('-file')).flat()).catch(() => undefined);
  const sent: Promise<unknown>[] = [];
  for (const [name, value] of values) {
    sent.push(call('CONFIG', 'SET', name, value));
    if (!name.endsWith('port')) await Promise.all(sent);
  }
  await Promise.all(sent);
}

/** The local server may still present a certificate that has expired, or is from a former authority. */
function unverified() {
  return prepareTls({ ca: null, cert: null, key: null, rejectUnauthorized: false });
}

const CONNECT_TIMEOUT_MS = 5000;

/** Setting one file, even to the same path, makes the server read all of them. */
export async function reloadTls({ auth, engineKeys }: GroupEntry, server: Address, files: IssuedFiles): Promise<void> {
  if ((await portState(server, CONNECT_TIMEOUT_MS, systemTimers)) === 'refused') return;
  const logins = (auth?.passwords ?? [auth?.password ?? null]).map((password) => ({
    user: auth?.user ?? null,
    password,
  }));
  const target = { ...server, tls: unverified(), renamed: renamedIn(engineKeys) };
  await administer(target, logins, (call) => call('CONFIG', 'SET', 'tls-cert-file', files.certFile));
}
