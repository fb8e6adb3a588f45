import type { TimelineEntry } from '../../../../api/history.js';
import type { GroupOverview } from '../../../../api/live.js';
import { ageText } from './age.js';

type Mastership = Pick<GroupOverview, 'state' | 'master' | 'target' | 'summary'>;

/** Who is master, and since when, if the history has that: a pause or a new member changes the table, too. Pure. */
export function masterText(
  { state, master, target, summary }: Mastership,
  history: readonly Pick<TimelineEntry, 'event' | 'at'>[],
  nowUnixMs: number,
): string {
  if (master === null) return summary ?? 'There is no master yet.';
  if (target !== null) return `${target} takes the place of ${master}.`;
  if (state === 'no-master') return `${master} was master.`;
  const change = history.findLast(({ event }) => event === 'master-changed');
  if (change === undefined) return `${master} is the master.`;
  return `${master} has been master for ${ageText(nowUnixMs - Date.parse(change.at))}.`;
}
