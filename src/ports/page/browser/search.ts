// Selects the groups that the first page shows.

import type { GroupOverview } from '../../../api/overview.js';
import { bySeverity } from '../../../api/severity.js';

/** The groups in which every word occurs in the name, engine, state, master or a virtual address. Unhealthy ones first. */
export function searchGroups(groups: readonly GroupOverview[], query: string): readonly GroupOverview[] {
  const words = query.toLowerCase().split(/\s+/);
  const isMatch = ({ group, engine, state, master, virtual_addresses }: GroupOverview): boolean => {
    const text = [group, engine, state, master, ...virtual_addresses].join(' ').toLowerCase();
    return words.every((word) => text.includes(word));
  };
  return groups.filter(isMatch).toSorted(bySeverity);
}
