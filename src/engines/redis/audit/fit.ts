// Checks that a server is compatible with the rest of its group. Settings and users are not replicated, and differences
// have no effect while it is a replica, so the audits of a group compare what they have read.
import type { ServerId } from '../../../../sentinel/index.js';
import { authArguments, type RedisAuth } from '../connection/greeting.js';
import type { RedisLink } from '../connection/link.js';
import { settingOf } from '../connection/reply.js';
import { createSession, type RedisPeer, type SessionOptions } from '../session/session.js';
import type { Finding } from './finding.js';

/** The settings read by a server's last audit. */
export interface Profile {
  /** The AUTH arguments that it uses for replication; null if it has none, or Quorate's own. */
  readonly login: readonly string[] | null;
  /** The values of `COMPARED`. */
  readonly settings: readonly (string | null)[];
}

export type Profiles = Map<ServerId, Profile>;

/** What clients would notice after a failover. */
const COMPARED = [
  'maxmemory',
  'maxmemory-policy',
  'save',
  'appendonly',
  'appendfsync',
  'databases',
  'notify-keyspace-events',
  'maxclients',
  'timeout',
];

/** Unreadable settings count as unset. Quorate's own login is omitted here, because a rotation may retire it later. */
export async function readProfile(link: RedisLink, auth: RedisAuth): Promise<Profile> {
  const setting = async (name: string) => settingOf(await link.call('CONFIG', 'GET', name)) || null;
  const [user, password, ...settings] = await Promise.all([
    setting('masteruser'),
    setting('masterauth'),
    ...COMPARED.map(setting),
  ]);
  const isOwn =
    (user ?? 'default') === (auth.user ?? 'default') &&
    (auth.passwords ?? [auth.password]).some((own) => own === password);
  return {
    settings,
    login: password === null || isOwn ? null : authArguments({ user, password }),
  };
}

export async function checkFit(
  own: Profile,
  others: readonly Profile[],
  options: SessionOptions,
): Promise<readonly Finding[]> {
  return [...((await refusesLogin(others, options)) ? [CLOSED] : []), ...differing(own, others)];
}

/** Reports the server that disagrees with most of the others. */
function differing(own: Profile, others: readonly Profile[]): readonly Finding[] {
  const names = COMPARED.filter(
    (_, index) => 2 * others.filter(({ settings }) => settings[index] !== own.settings[index]).length > others.length,
  );
  const problem = `differs from the other servers in ${names.join(', ')}`;
  return names.length === 0
    ? []
    : [{ problem, hint: 'unless that is intended, use CONFIG SET, and edit its redis.conf', isNotice: true }];
}

const CLOSED: Finding = {
  problem: 'refuses the masteruser and masterauth of another server, which could not replicate from it',
  hint: 'users and passwords are not replicated: create them on every server',
  isMisconfigured: true,
};

const LOGIN_TIMEOUT_MS = 2000;

/** Uses a throwaway connection, because AUTH changes its user. */
async function refusesLogin(others: readonly Profile[], options: SessionOptions): Promise<boolean> {
  const logins = others.flatMap(({ login }) => (login === null ? [] : [login]));
  if (logins.length === 0) return false;
  const task = async ({ link }: RedisPeer): Promise<boolean> =>
    (await Promise.all(logins.map((login) => link.call('AUTH', ...login)))).some(({ kind }) => kind === 'error');
  const session = createSession(options);
  try {
    return await session.run({ kind: 'query', timeoutMs: LOGIN_TIMEOUT_MS, task, otherwise: () => false });
  } finally {
    await session.close();
  }
}
