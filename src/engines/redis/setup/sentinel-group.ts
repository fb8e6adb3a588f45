// Examines a group that Redis Sentinel supervises, before Quorate takes it over. It changes nothing.

import { existsSync } from 'node:fs';
import { splitAddress } from '../../../platform/endpoint/host-port.js';
import { AppError, errorMessage } from '../../../platform/errors.js';
import type { EngineSettings, Tls } from '../../contract/engine-kind.js';
import { refusal, type Preparation } from '../../contract/setup.js';
import type { RedisAuth } from '../connection/greeting.js';
import { parseInfo, type InfoFields } from '../connection/info.js';
import { renamedIn } from '../connection/renamed.js';
import { textOf } from '../connection/reply.js';
import { prepareTls } from '../connection/socket.js';
import { administer, type Target } from './admin.js';
import { findBypass } from './local-server.js';
import { readRedisConf } from './redis-conf.js';
import { missingRights, type MissingRights } from './rights.js';
import { planAdoption } from './setup.js';

export { refusal };

type Group = EngineSettings & { readonly name: string };

export interface ExaminedServer {
  readonly server: string;
  readonly info: InfoFields;
  readonly missing: MissingRights;
}

/**
 * `running` are the group's servers that accept connections. Returns them, with the master first. Once the
 * move `isUnderway`, a master that has restarted serves its replicas only when it is finished, so they need no link.
 * @throws AppError E_SETUP unless Quorate has its rights on all, and all replicate from one master
 */
export async function examineGroup(
  group: Group,
  running: readonly string[],
  isUnderway: boolean,
): Promise<readonly ExaminedServer[]> {
  const servers = await Promise.all(running.map((server) => examine(group, server)));
  requireRights(group, servers);
  const [master, second] = servers.filter(({ info }) => info.get('role') === 'master');
  if (master === undefined)
    throw refusal(
      `the master of ${group.name} is down`,
      `Start it, or ${isUnderway ? BY_HAND : 'wait until Sentinel has replaced it'}.`,
    );
  if (second !== undefined)
    throw refusal(`both ${master.server} and ${second.server} are masters of ${group.name}`, STRAY_HINT);
  const replicas = servers.filter((each) => each !== master);
  const stray = replicas.find(
    ({ info }) =>
      info.get('master_link_status') !== 'up' || info.get('master_replid') !== master.info.get('master_replid'),
  );
  if (stray !== undefined && !isUnderway)
    throw refusal(`${stray.server} does not replicate from ${master.server}`, STRAY_HINT);
  return [master, ...replicas];
}

const BY_HAND =
  'if too few Sentinels remain to replace it, run REPLICAOF NO ONE on the replica with the highest offset, and repeat the command';

const STRAY_HINT =
  "Wait until Sentinel has repaired that, and repeat the command. If the server has left the group, first run SENTINEL RESET '*' on this Sentinel.";

async function examine(group: Group, server: string): Promise<ExaminedServer> {
  try {
    return await administer(targetOf(group, server), [loginOf(group)], async (call, _, link) => {
      const info = parseInfo(textOf(await call('INFO')));
      return { server, info, missing: await missingRights(link, Number.parseInt(info.get('redis_version') ?? '')) };
    });
  } catch (cause) {
    throw new AppError('E_SETUP', `cannot use ${server} of ${group.name}: ${errorMessage(cause)}`, {
      cause,
      hint: 'Nothing was changed. Check the server, and the auth-user, auth-pass and tls- lines of this Sentinel.',
    });
  }
}

function requireRights({ name, auth }: Group, servers: readonly ExaminedServer[]): void {
  const renaming = servers.find(({ missing }) => missing.unknown.length > 0);
  if (renaming !== undefined) {
    const commands = renaming.missing.unknown;
    throw refusal(
      `${renaming.server} does not know ${commands.join(', ')}, which Quorate needs`,
      `If redis.conf renames a command, run on each Sentinel: SENTINEL SET ${name} rename-command ${commands[0]} NEW-NAME\nIf it disables one, remove that rename-command line, and restart the server.`,
    );
  }
  const lacking = servers.filter(({ missing }) => missing.rules.length > 0);
  if (lacking.length === 0) return;
  const [user, rules] = [auth?.user ?? 'default', new Set(lacking.flatMap(({ missing }) => missing.rules))];
  throw refusal(
    `the user ${user} lacks rights that Quorate needs, on ${lacking.map(({ server }) => server).join(', ')}`,
    `Run this on each of these servers, save it with ACL SAVE or in the user's line of redis.conf, and repeat the command:\n  ACL SETUSER ${user} ${[...rules].join(' ')}`,
  );
}

/** For the server on this host. */
export async function planLocalServer(
  group: Group,
  { server, info }: ExaminedServer,
  directory: string,
): Promise<Preparation> {
  const file = info.get('config_file') ?? '';
  if (!existsSync(file)) {
    const advice = `leave ${server} as it is, because its redis.conf is not on this host; see docs/start/install.md#redis`;
    const target = targetOf(group, server);
    return {
      steps: [],
      later: [advice],
      bypass: await findBypass({ title: server, target }, loginOf(group), target.host),
    };
  }
  const conf = { ...readRedisConf(file), address: targetOf(group, server) };
  return planAdoption(conf, loginOf(group), directory);
}

export interface SentinelAccess {
  readonly logins: readonly RedisAuth[];
  readonly tls: Tls | null;
}

/** False if the Sentinel does not tell. The servers then show a failover, as soon as it has changed one. */
export async function isFailingOver(
  sentinel: string,
  group: string,
  { logins, tls }: SentinelAccess,
): Promise<boolean> {
  const target = { ...splitAddress(sentinel), tls: tls && prepareTls({ ...tls, rejectUnauthorized: tls.isVerified }) };
  const reply = await administer(target, logins, (call) => call('SENTINEL', 'MASTER', group)).catch(() => null);
  const fields: readonly unknown[] = reply?.kind === 'value' && Array.isArray(reply.value) ? reply.value : [];
  return /o_down|failover_in_progress/.test(String(fields[fields.indexOf('flags') + 1]));
}

function targetOf({ tls, engineKeys }: Group, server: string): Target {
  const prepared = tls && prepareTls({ ...tls, rejectUnauthorized: tls.isVerified });
  return { ...splitAddress(server), tls: prepared, renamed: renamedIn(engineKeys) };
}

function loginOf({ auth }: Group): RedisAuth {
  return { user: auth?.user ?? null, password: auth?.password ?? null };
}
