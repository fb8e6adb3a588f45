// Detects differences between the configured members and the agreed group state. Drift is normal after a membership
// change, until the file is updated. The group state takes precedence: only a monitor without a state file starts from
// the configuration.

import { CLUSTER, hostOf, type GroupState } from '../../../sentinel/index.js';
import { AppError } from '../../platform/errors.js';
import { unpackRegister } from './register.js';
import { decodeRevision, groupNameOf, type Revision } from './revision.js';
import type { GroupConfig, MonitorConfig } from '../config.js';
import { describeIssue, type Issue } from '../file/problem.js';
import { readFileSync } from 'node:fs';
import { readIfExists } from '../../platform/files/optional-file.js';
import { journalOf, stateIn } from '../../store/state-reader.js';
import { parseSource } from '../file/source.js';

/** The members of each group, from the state file or the running monitor. */
export type Records = ReadonlyMap<string, { readonly groupState: Members | null }>;
type Members = Pick<GroupState, 'voters' | 'order'>;

/** The state file has them by key. */
export function byGroupName(records: Records): Records {
  return new Map([...records].map(([key, record]) => [groupNameOf(key), record]));
}

function driftIssues(config: MonitorConfig, records: Records): Issue[] {
  const known = config.groups.flatMap((group, index) => {
    const groupState = records.get(group.name)?.groupState ?? null;
    return groupState === null || group.isWatched ? [] : [{ group, index, groupState }];
  });
  return [
    ...known.flatMap(({ group, groupState }) => absentSelf(config, group, groupState)),
    ...known.flatMap(({ group, groupState }) => missingPeers(config, group, groupState)),
    ...(known.length === config.groups.length
      ? surplusPeers(
          config,
          known.map(({ groupState }) => groupState),
        )
      : []),
    ...known.flatMap(({ group, index, groupState }) => serverIssues(group, index, groupState)),
  ];
}

/**
 * Rejects a changed RESP port. Monitor IDs include the port, so the monitor would no longer be a member; if all changed
 * it, none could vote.
 * @throws AppError E_CONFIG
 */
export function requireKnownPort({ monitor, groups }: MonitorConfig, records: Records): void {
  for (const { name, isWatched } of [...groups, { name: CLUSTER, isWatched: false }]) {
    const voters = records.get(name)?.groupState?.voters ?? [];
    const [known, ...more] = voters.filter((voter) => hostOf(voter) === hostOf(monitor));
    if (known === undefined || known === monitor || more.length > 0 || isWatched) continue;
    throw new AppError(
      'E_CONFIG',
      `monitor.resp_port: this monitor votes in ${name === CLUSTER ? 'the cluster' : `group ${name}`} as ${known}, not as ${monitor}`,
      {
        hint: `Restore the previous port. To change it, remove this host and add it with the new port (docs/guides/members.md), one host at a time.`,
      },
    );
  }
}

function absentSelf({ monitor }: MonitorConfig, { name }: GroupConfig, { voters }: Members): Issue[] {
  if (voters.includes(monitor)) return [];
  const hint = 'run ts add host on a member of the group, or remove the group from this file';
  return [{ path: ['monitor', 'address'], problem: `is not a voter in group ${name}`, hint }];
}

function missingPeers({ monitor, peers }: MonitorConfig, { name }: GroupConfig, { voters }: Members): Issue[] {
  const unlisted = voters.filter((voter) => voter !== monitor && !peers.includes(voter));
  if (unlisted.length === 0) return [];
  const problem = `is missing ${unlisted.join(', ')}, which ${unlisted.length === 1 ? 'votes' : 'vote'} in group ${name}`;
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
    problem: `${peer} is not a voter in any group`,
    hint,
  }));
}

function serverIssues({ name, servers }: GroupConfig, index: number, { order }: Members): Issue[] {
  const path = ['groups', index, 'servers'];
  const unlisted = order.filter((server) => !servers.includes(server));
  const missing =
    unlisted.length === 0
      ? []
      : [
          {
            path,
            problem: `is missing ${unlisted.join(', ')} from group ${name}`,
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

/**
 * Compares the file with the local state file, returning lines of the form `FILE:LINE:COLUMN key: problem; hint`. Empty
 * if the state is unreadable.
 * @throws AppError E_CONFIG if the monitor would not start
 */
export function readDrift(config: MonitorConfig, file: string): readonly string[] {
  const state = readState(config.stateFile);
  if (state === null) return [];
  const records = byGroupName(state);
  requireKnownPort(config, records);
  const issues = driftIssues(config, records);
  if (issues.length === 0) return [];
  const source = parseSource(readFileSync(file, 'utf8'));
  return issues.map((issue) => {
    const { line, column, text } = describeIssue(issue, source);
    return `${file}:${line}:${column}  ${text}`;
  });
}

/** The revision in the local state file. Null if there is none, or if this user cannot read the file. */
export function readStoredRevision({ stateFile }: MonitorConfig): Revision | null {
  const value = readState(stateFile)?.get(CLUSTER)?.groupState?.value;
  return value === undefined ? null : decodeRevision(unpackRegister(value).configuration);
}

/** Ignores a damaged state file: the daemon reports it when it starts. */
function readState(stateFile: string) {
  try {
    const journal = journalOf(stateFile);
    const texts = {
      text: readFileSync(stateFile, 'utf8'),
      journal: readIfExists(journal),
    };
    return stateIn(texts, stateFile).records;
  } catch {
    return null;
  }
}
