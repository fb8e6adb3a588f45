// Rules for host names. A monitor and a server are on the same host only if that host is spelled the same.

import { isHostName, joinAddress } from '../../platform/endpoint/host-port.js';
import { isSameName } from '../../platform/endpoint/own-address.js';
import { endpoint } from '../../platform/values/address.js';
import { valueOf } from '../../platform/values/reading.js';
import { valueAt, type Path } from '../file/path.js';
import type { Issue } from '../file/problem.js';
import { isWatched } from './watched-checks.js';

/** PostgreSQL truncates `application_name`, by which a master knows its standbys, to this many bytes. */
const MAX_POSTGRES_ID = 63;

export function monitorHostsIn(data: unknown): readonly string[] {
  const listed = [valueAt(data, ['monitor', 'address']), valueAt(data, ['monitor', 'peers'])].flat();
  return listed.flatMap((each) => valueOf(endpoint, each)?.host ?? []);
}

export function hostNameIssues(data: unknown, group: Path, monitors = monitorHostsIn(data)): Issue[] {
  const servers = valueAt(data, [...group, 'servers']);
  return (Array.isArray(servers) ? servers : []).flatMap((each: unknown, index) => {
    const server = valueOf(endpoint, each);
    if (server === null) return [];
    const { host, port } = server;
    const isLed = !isWatched(data, group);
    const isPostgres = valueAt(data, [...group, 'engine']) === 'postgres';
    const found = [
      isLed && !monitors.includes(host) && spellingIssue(host, monitors),
      isLed && isPostgres && joinAddress(host, port ?? 5432).length > MAX_POSTGRES_ID && TOO_LONG,
      isHostName(host) && valueAt(data, [...group, 'address_mode']) === 'keepalived' && KEEPALIVED,
    ];
    return found.flatMap((issue) => (issue === false ? [] : { path: [...group, 'servers', index], ...issue }));
  });
}

/** Such a server would silently lose its local monitor, and with it every fence that needs one. */
function spellingIssue(host: string, monitors: readonly string[]): Omit<Issue, 'path'> | false {
  const similar = monitors.find((monitor) => isHostName(host) && isHostName(monitor) && isSameName(host, monitor));
  if (similar !== undefined) return { problem: 'is spelled differently from its monitor', hint: `write ${similar}` };
  if (monitors.length === 0 || monitors.some((monitor) => isHostName(monitor) === isHostName(host))) return false;
  const [its, theirs] = isHostName(host) ? ['a host name', 'IP address'] : ['an IP address', 'name'];
  return {
    problem: `is ${its}, but the monitors are listed by ${theirs}`,
    hint: `write each host in the same way everywhere: ${[...new Set(monitors)].join(', ')}`,
  };
}

const TOO_LONG = {
  problem: `is too long for PostgreSQL, which allows ${MAX_POSTGRES_ID} characters with the port`,
  hint: 'use a shorter name for that host',
};

const KEEPALIVED = {
  problem: 'is a host name, but keepalived.conf needs fixed IP addresses',
  hint: 'use address_mode: quorate, or list the hosts by IP address',
};
