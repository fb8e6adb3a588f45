import type { GroupState } from '../../../sentinel/index.js';
import type { Host } from '../model/host.js';
import type { Observer, Site } from '../model/site.js';
import { GroupStateHolders } from '../model/group-state-holders.js';
import { Violation } from '../model/violation.js';
import { watchDecisions } from './decisions.js';
import { isMajorityOf, isSameVoters } from '../model/voters.js';

export function watchMembers(site: Site): Observer {
  const holders = new GroupStateHolders();
  const decisions = watchDecisions(site, ({ host, groupState, before }) => {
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
    throw new Violation('members', `${monitor} writes other voters than were agreed: ${groupState.voters.join(', ')}`);
  }
  const disks = holders.of(before);
  for (const voters of [before.voters, next.voters]) {
    if (isMajorityOf(voters, disks)) continue;
    const text = `${monitor} changes the voters, and ${disks.size} disks have the plan, no majority of ${voters.join(', ')}`;
    throw new Violation('members', text);
  }
}
