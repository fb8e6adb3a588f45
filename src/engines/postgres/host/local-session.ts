import { openSession, type Session, type SessionOptions } from '../sql/session.js';
import { AGENT_NAME } from '../sql/facts.js';
import { readPidFile } from './data-directory.js';
import type { Site } from './site.js';

/** A session of the superuser, through the socket file of the server. Throws when the server has none. */
export function openLocal(site: Site, more: Pick<SessionOptions, 'database' | 'isReplication'> = {}): Session {
  const found = readPidFile(site);
  if (found === null) throw new Error('it does not run');
  if (!found.socketDir.startsWith('/')) throw new Error('it has no socket file: set unix_socket_directories');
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
