// Checks the feature level, in a world whose monitors run the instance that stores the cluster configuration.

import type { GroupState, Value } from '../../../sentinel/index.js';
import type { Cluster, Observer } from '../model/cluster.js';
import type { Host } from '../model/host.js';
import { Violation } from '../model/violation.js';
import { holdsForMajority } from '../model/voters.js';

/** A leader relies on heartbeats. This covers their validity and their delay on a slow network. */
const HEARTBEAT_AGE_MS = 5000;

/**
 * - `level-rise`: a level is first proposed only just after every host has run a build that supports it.
 * - `level-fall`: no revision in force has a lower level than an earlier one.
 * - `level-in-force`: a monitor works or writes at a level only if its build supports it, and a majority has stored it.
 */
export function watchFeatureLevel(cluster: Cluster): Observer {
  const hosts = [...cluster.hosts.values()];
  /** When each host last ran a build with a level, by `monitor level`. */
  const supportedAtMs = new Map<string, number>();
  /** The hosts that have had a revision on their disks, by its text. */
  const storedBy = new Map<string, Set<string>>();
  const proposed = new Set<string>();
  const levels = new Map<number, number>();

  const checkProposal = (leader: Host, { value, proposal }: GroupState): void => {
    if (proposal === undefined || proposed.has(proposal.text)) return;
    proposed.add(proposal.text);
    if (proposal.level <= (value?.level ?? 1)) return;
    // A leader that was paused reads old heartbeats as new ones.
    const { now } = cluster.scheduler;
    const sinceMs = (now - leader.awakeSinceMs < HEARTBEAT_AGE_MS ? leader.stoppedAtMs : now) - HEARTBEAT_AGE_MS;
    const behind = hosts.find(
      ({ monitor }) => (supportedAtMs.get(`${monitor} ${proposal.level}`) ?? -Infinity) < sinceMs,
    );
    if (behind !== undefined)
      throw new Violation('level-rise', `${leader.monitor} proposes level ${proposal.level} without ${behind.monitor}`);
  };
  const checkInForce = (host: Host, { revision, level, text }: Value): void => {
    const voters = [...cluster.hosts.keys()];
    if (!holdsForMajority(voters, (voter) => storedBy.get(text)?.has(voter) === true))
      throw new Violation('level-in-force', `${host.monitor} works at level ${level} before a majority has stored it`);
    if (level < (levels.get(revision - 1) ?? 0))
      throw new Violation('level-fall', `revision ${revision} lowers the level to ${level}`);
    levels.set(revision, level);
  };
  const checkHost = (host: Host): void => {
    if (host.state === null) return;
    const { oldest = 1, newest = 1 } = host.state.config.levels ?? {};
    for (let level = oldest; level <= newest; level++)
      supportedAtMs.set(`${host.monitor} ${level}`, cluster.scheduler.now);
    const { groupState } = host.state.record;
    if (groupState === null) return;
    const unsupported = revisionsIn(groupState).find(({ level }) => level < oldest || level > newest);
    if (unsupported !== undefined)
      throw new Violation(
        'level-in-force',
        `${host.monitor} accepts level ${unsupported.level}, which its build lacks`,
      );
    checkProposal(host, groupState);
    if (groupState.value !== undefined) checkInForce(host, groupState.value);
  };

  return {
    onStored: ({ monitor }, { groupState }) => {
      for (const { text } of revisionsIn(groupState))
        storedBy.set(text, (storedBy.get(text) ?? new Set()).add(monitor));
    },
    afterEvent: () => hosts.forEach(checkHost),
  };
}

function revisionsIn(groupState: GroupState | null): readonly Value[] {
  return [groupState?.value, groupState?.proposal].filter((each) => each !== undefined);
}
