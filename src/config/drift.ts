import { hostOf, type GroupState } from '../../sentinel/index.js';
import { AppError } from '../platform/errors.js';
import type { GroupConfig, MonitorConfig } from './config.js';
import type { Issue } from './file/problem.js';

/** The members of each group of a monitor, as its record or its memory has them. */
export type Records = ReadonlyMap<string, { readonly groupState: Members | null }>;
type Members = Pick<GroupState, 'voters' | 'order'>;

/**
 * Where a configuration names other members than the agreed group state. This is normal after a change of members, until
 * somebody edits the file. The monitors use the group state. Only a monitor without a state file begins with the
 * configuration.
 */
export function driftIssues(config: MonitorConfig, records: Records): Issue[] {
  const known = config.groups.flatMap((group, place) => {
    const groupState = records.get(group.name)?.groupState ?? null;
    return groupState === null || group.isWatched ? [] : [{ group, place, groupState }];
  });
  return [
    ...known.flatMap(({ group, groupState }) => absentSelf(config, group, groupState)),
    ...known.flatMap(({ group, groupState }) => lackingPeers(config, group, groupState)),
    ...(known.length === config.groups.length
      ? surplusPeers(
          config,
          known.map(({ groupState }) => groupState),
        )
      : []),
    ...known.flatMap(({ group, place, groupState }) => serverIssues(group, place, groupState)),
  ];
}

/**
 * Refuses a changed RESP port, because the group state names each monitor with its port. With another port a monitor is a
 * stranger to its own group; if all monitors change it, none can vote. Throws AppError E_CONFIG.
 */
export function requireKnownPort({ monitor, groups }: MonitorConfig, records: Records): void {
  for (const { name, isWatched } of groups) {
    const voters = records.get(name)?.groupState?.voters ?? [];
    const [known, ...more] = voters.filter((voter) => hostOf(voter) === hostOf(monitor));
    if (known === undefined || known === monitor || more.length > 0 || isWatched) continue;
    throw new AppError(
      'E_CONFIG',
      `monitor.resp_port: this monitor votes in group ${name} as ${known}, not as ${monitor}`,
      {
        hint: `Keep the port. To change it, remove this host and add it with the new port (docs/guides/members.md), one host after the other.`,
      },
    );
  }
}

function absentSelf({ monitor }: MonitorConfig, { name }: GroupConfig, { voters }: Members): Issue[] {
  if (voters.includes(monitor)) return [];
  const hint = 'run ts add host on a member of the group, or remove the group from this file';
  return [{ path: ['monitor', 'address'], problem: `is no voter of group ${name}`, hint }];
}

function lackingPeers({ monitor, peers }: MonitorConfig, { name }: GroupConfig, { voters }: Members): Issue[] {
  const lacking = voters.filter((voter) => voter !== monitor && !peers.includes(voter));
  if (lacking.length === 0) return [];
  const problem = `lacks ${lacking.join(', ')}, which ${lacking.length === 1 ? 'votes' : 'vote'} in group ${name}`;
  return [
    { path: ['monitor', 'peers'], problem, hint: 'add the missing ones here, or remove them with ts remove host' },
  ];
}

/** All groups share the peers: a peer is surplus only when it votes in none of them. */
function surplusPeers({ peers }: MonitorConfig, groupStates: readonly Members[]): Issue[] {
  const surplus = peers.filter((peer) => groupStates.every(({ voters }) => !voters.includes(peer)));
  const hint = 'remove it here, or add it with ts add host';
  return surplus.map((peer) => ({
    path: ['monitor', 'peers'],
    problem: `${peer} votes in no group of this monitor`,
    hint,
  }));
}

function serverIssues({ name, servers }: GroupConfig, place: number, { order }: Members): Issue[] {
  const path = ['groups', place, 'servers'];
  const lacking = order.filter((server) => !servers.includes(server));
  const missing =
    lacking.length === 0
      ? []
      : [
          {
            path,
            problem: `lacks ${lacking.join(', ')} of group ${name}`,
            hint: 'add the missing ones here, or remove them with ts remove host',
          },
        ];
  const surplus = servers.flatMap((server, at) =>
    order.includes(server)
      ? []
      : [
          {
            path: [...path, at],
            problem: `${server} is not in group ${name}`,
            hint: 'remove the line, or add the server with ts add host',
          },
        ],
  );
  return [...missing, ...surplus];
}
