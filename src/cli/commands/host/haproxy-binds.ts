// The addresses on which HAProxy listens for each group, from the values of `--bind`.

import { joinAddress, readHost, readPort, splitGiven, type Address } from '../../../platform/endpoint/host-port.js';
import { AppError } from '../../../platform/errors.js';

export interface Listeners {
  readonly group: string;
  readonly defaultPort: number;
  /** They use consecutive ports. */
  readonly count: number;
}

/** For each group, the addresses of each of its listeners. Throws E_USAGE for a value that cannot work. */
export function bindsOf(groups: readonly Listeners[], values: readonly string[]): readonly (readonly string[])[] {
  const given = values.map((value) => readBind(value, groups));
  const taken = new Map<number, readonly (Address & { group: string })[]>();
  const take = (group: string, host: string, port: number): string => {
    if (port > 65_535) throw usage(`${group} needs two consecutive ports`, 'Choose a lower port.');
    // HAProxy would start, and the kernel would divide the connections between both listeners.
    const rival = taken.get(port)?.find((each) => each.host === host || [each.host, host].some(isWildcard));
    if (rival !== undefined && (rival.group !== group || rival.host === host))
      throw usage(
        `port ${port} is bound twice, for ${rival.group} and for ${group}`,
        `Select one group with --group, or give each its own port, as in --bind '${group}=*:8443'.`,
      );
    taken.set(port, [...(taken.get(port) ?? []), { group, host, port }]);
    return joinAddress(host, port);
  };
  return groups.map(({ group, defaultPort, count }) => {
    const candidates = [group, null].map((name) => given.filter((each) => each.group === name));
    const binds = candidates.find((each) => each.length > 0) ?? [{ host: '127.0.0.1', port: null }];
    return Array.from({ length: count }, (_, index) =>
      binds.map(({ host, port }) => take(group, host, (port ?? defaultPort) + index)).join(','),
    );
  });
}

function readBind(value: string, groups: readonly Listeners[]) {
  const equals = value.indexOf('=');
  const group = equals === -1 ? null : value.slice(0, equals);
  const given = splitGiven(value.slice(equals + 1));
  const host = given.host === '*' ? '*' : readHost(given.host);
  const port = given.port === null ? null : readPort(given.port);
  if (host === null || (given.port !== null && port === null))
    throw usage(`"${value}" is not an address`, "Write [GROUP=]HOST[:PORT], such as 10.0.0.20 or 'web=*:8181'.");
  const names = groups.map((each) => each.group);
  if (group !== null && !names.includes(group))
    throw usage(`"${group}" is not among the groups to print`, `They are: ${names.join(', ')}.`);
  return { group, host, port };
}

function isWildcard(host: string): boolean {
  return ['*', '0.0.0.0', '::'].includes(host);
}

function usage(problem: string, hint: string): AppError {
  return new AppError('E_USAGE', `--bind: ${problem}`, { hint });
}
