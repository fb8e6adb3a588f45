// Opens sessions from this host: to the local server, and to the other servers of its group.

import { openSession, type Session, type SessionOptions } from '../sql/session.js';
import { AGENT_NAME } from '../sql/facts.js';
import { readPidFile } from './data-directory.js';
import type { Site } from './site.js';
import type { ServerId } from '../../../../sentinel/index.js';
import { splitAddress } from '../../../platform/endpoint/host-port.js';
import { within } from '../../../platform/timers.js';

/** A superuser session over the Unix socket. Throws if the server has none. */
export function openLocal(
  site: Pick<Site, 'dataDir' | 'owner' | 'asOwner'>,
  more: Pick<SessionOptions, 'database' | 'isReplication'> = {},
): Session {
  const found = readPidFile(site);
  if (found === null) throw new Error('it is not running');
  if (!found.socketDir.startsWith('/')) throw new Error('it has no Unix socket: set unix_socket_directories');
  const { socketDir: host, port } = found;
  return openSession({
    host,
    port,
    user: site.owner,
    password: '',
    tls: null,
    name: AGENT_NAME,
    asUser: site.asOwner,
    ...more,
  });
}

/** Uses a session, and closes it. */
export async function using<T>(session: Session, use: (session: Session) => Promise<T>): Promise<T> {
  try {
    return await use(session);
  } finally {
    session.close();
  }
}

const TIMEOUT_MS = 3000;

/** Connects over the network as the group's role. Rejects on failure or timeout. */
export function queryServer<T>(
  { login, timers }: Pick<Site, 'login' | 'timers'>,
  server: ServerId,
  query: (session: Session) => Promise<T>,
): Promise<T> {
  const session = openSession({ ...splitAddress(server), ...login, name: AGENT_NAME, isReplication: true });
  const onTimeout = (): Promise<T> => Promise.reject(new Error(`${server} does not respond`));
  return using(session, () => within({ timers, timeoutMs: TIMEOUT_MS, work: query(session), onTimeout }));
}

/** Omits the local server, and those to which the group's role cannot connect. */
export async function systemIdsOf(site: Site, servers: readonly ServerId[]): Promise<ReadonlyMap<ServerId, string>> {
  const queries = servers
    .filter((server) => server !== site.server)
    .map(async (server) => {
      const [row] = await queryServer(site, server, (session) => session.query('IDENTIFY_SYSTEM')).catch(() => []);
      return row === undefined ? [] : [[server, row['systemid'] ?? ''] as const];
    });
  return new Map((await Promise.all(queries)).flat());
}
