// What a host records and tells the others about a removed group, and what follows from the records of several hosts.

import * as z from 'zod/mini';
import { majorityOf, monitorId, serverId, type GroupState, type ServerId } from '../../../sentinel/index.js';

const server = z.pipe(z.string(), z.transform(serverId));

export const releaseRecordSchema = z.object({
  /** The group's key. */
  key: z.string(),
  /** A revision that no longer has the group. */
  revision: z.int(),
  untilUnixMs: z.number(),
  /** The servers to release, on all hosts. */
  servers: z.array(server),
  /** This host's group state when it stopped the group; null if it had none. `master` is null during a change. */
  last: z.nullable(
    z.object({
      epoch: z.int(),
      version: z.int(),
      master: z.nullable(server),
      voters: z.array(z.pipe(z.string(), z.transform(monitorId))),
    }),
  ),
  /** One for each server that this host releases. `problem` is null before the first attempt. */
  results: z.array(z.object({ server, isReleased: z.boolean(), problem: z.nullable(z.string()) })),
});

export type ReleaseRecord = z.output<typeof releaseRecordSchema>;

/** Everything in it is on that host's disk, except for the problems. */
export interface ReleaseReport {
  /** The host runs no group that this revision lacks, and will not after a restart. */
  readonly revision: number;
  readonly records: readonly ReleaseRecord[];
}

export function lastStateOf(state: GroupState | null): ReleaseRecord['last'] {
  if (state === null) return null;
  const { epoch, version, phase, master = null, voters, next } = state;
  return { epoch, version, master: phase === 'stable' && next === null ? master : null, voters: [...voters] };
}

/**
 * Null while a majority of the voters may still run the group, and so could replace its master. Once a majority has
 * stopped, the newest of its group states includes every change that was begun on a server. `master` is null if that is
 * a change in progress, or if too few of them had a group state. `hosts` vote in a group that never formed.
 */
export function finalStateOf(
  { key, revision }: Pick<ReleaseRecord, 'key' | 'revision'>,
  reports: ReadonlyMap<string, ReleaseReport>,
  hosts: readonly string[],
): { readonly master: ServerId | null } | null {
  const recordOf = (host: string) => reports.get(host)?.records.find((each) => each.key === key);
  const [newest] = [...reports.keys()]
    .flatMap((host) => recordOf(host)?.last ?? [])
    .toSorted((a, b) => b.epoch - a.epoch || b.version - a.version);
  const voters = newest?.voters ?? hosts;
  const isMajority = (test: (voter: string) => boolean) => voters.filter(test).length >= majorityOf(voters.length);
  if (!isMajority((voter) => recordOf(voter) !== undefined || (reports.get(voter)?.revision ?? 0) >= revision))
    return null;
  return { master: isMajority((voter) => (recordOf(voter)?.last ?? null) !== null) ? (newest?.master ?? null) : null };
}
