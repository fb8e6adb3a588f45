// Compares the settings of two servers.

import type { Row, Session } from './session.js';

/** Settings that are specific to a host, or to its server's current role. */
const HOST_SETTINGS =
  '^(primary_|recovery_target|unix_socket_|synchronous_standby_names$|synchronized_standby_slots$|listen_addresses$|port$|cluster_name$)|_(file|directory|dir)$';

/** The settings that should match on all servers. Values may contain passwords: compare them, never print them. */
export function readSettings(session: Session): Promise<readonly Row[]> {
  return session.query(`select name, setting, source in ('configuration file', 'command line') as is_set
    from pg_settings where name !~ '${HOST_SETTINGS}' order by name`);
}

/** Names the settings that differ, and that at least one of the servers sets explicitly. */
export function differences(one: readonly Row[], other: readonly Row[]): readonly string[] {
  const others = new Map(other.map((row) => [row['name'], row]));
  return one.flatMap(({ name, setting, is_set }) => {
    const twin = others.get(name);
    const isDifferent = twin !== undefined && twin['setting'] !== setting && [is_set, twin['is_set']].includes('t');
    return isDifferent ? (name ?? []) : [];
  });
}

const MAX_NAMES = 20;

export function namesText(names: readonly string[]): string {
  return `${names.slice(0, MAX_NAMES).join(', ')}${names.length > MAX_NAMES ? ' and more' : ''}`;
}
