// Checks `members`: the voters change one step at a time, and only after a majority of both the old and the new voters
// has the plan on disk.

import type { GroupState } from '../../../sentinel/index.js';
import type { Host } from '../model/host.js';
import type { Observer, Cluster } from '../model/cluster.js';
import { GroupStateHolders, watchDecisions } from './decisions.js';
import { Violation } from '../model/violation.js';
import { isMajorityOf, isSameVoters } from '../model/voters.js';

export function watchMembers(cluster: Cluster): Observer {
  const holders = new GroupStateHolders();
  const decisions = watchDecisions(cluster, ({ host, groupState, before }) => {
    if (before !== null && isStepOf(before, groupState)) checkStep(host, { before, groupState, holders });
  });
  return {
    ...decisions,
    onStored: (host, record) => {
      decisions.onStored?.(host, record);
      holders.add(host.monitor, record.groupState);
    },
  };
}

interface Step {
  readonly before: GroupState;
  readonly groupState: GroupState;
  readonly holders: GroupStateHolders;
}

/** Whether the group state directly follows `before` and has different voters. */
function isStepOf(before: GroupState, { epoch, version, voters }: GroupState): boolean {
  return before.epoch === epoch && before.version + 1 === version && !isSameVoters(before.voters, voters);
}

function checkStep({ monitor }: Host, { before, groupState, holders }: Step): void {
  const { next } = before;
  if (next === null || !isSameVoters(next.voters, groupState.voters)) {
    throw new Violation(
      'members',
      `${monitor} writes voters that differ from the plan: ${groupState.voters.join(', ')}`,
    );
  }
  const disks = holders.of(before);
  for (const voters of [before.voters, next.voters]) {
    if (isMajorityOf(voters, disks)) continue;
    const text = `${monitor} changes the voters, but the ${disks.size} disks with the plan are not a majority of ${voters.join(', ')}`;
    throw new Violation('members', text);
  }
}
