import type { Table } from '../../../sentinel/index.js';
import type { Host } from '../model/host.js';
import type { Observer, Site } from '../model/site.js';
import { TableHolders } from '../model/table-holders.js';
import { Violation } from '../model/violation.js';
import { watchDecisions } from './decisions.js';
import { isMajorityOf, isSameVoters } from '../model/voters.js';

/**
 * Checks that voters change one at a time. A leader replaces the old voters only when a majority of the old and one of
 * the new voters have the plan on disk.
 */
export function watchMembers(site: Site): Observer {
  const holders = new TableHolders();
  const decisions = watchDecisions(site, ({ host, table, before }) => {
    if (before !== null && isStepOf(before, table)) checkStep(host, { before, table, holders });
  });
  return {
    ...decisions,
    onStored: (host, record) => {
      decisions.onStored?.(host, record);
      holders.add(host.monitor, record.table);
    },
  };
}

interface Step {
  readonly before: Table;
  readonly table: Table;
  readonly holders: TableHolders;
}

/** Whether the table is the next version after `before`, with other voters. */
function isStepOf(before: Table, { epoch, version, voters }: Table): boolean {
  return before.epoch === epoch && before.version + 1 === version && !isSameVoters(before.voters, voters);
}

function checkStep({ monitor }: Host, { before, table, holders }: Step): void {
  const { next } = before;
  if (next === null || !isSameVoters(next.voters, table.voters)) {
    throw new Violation('members', `${monitor} writes other voters than were agreed: ${table.voters.join(', ')}`);
  }
  const disks = holders.of(before);
  for (const voters of [before.voters, next.voters]) {
    if (isMajorityOf(voters, disks)) continue;
    const text = `${monitor} changes the voters, and ${disks.size} disks have the plan, no majority of ${voters.join(', ')}`;
    throw new Violation('members', text);
  }
}
