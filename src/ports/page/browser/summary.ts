// Condenses the state of a group into a severity and a headline.

import type { GroupStatus } from '../../../api/group-status.js';
import type { GroupOverview } from '../../../api/overview.js';
import type { TimelineEntry } from '../../../api/history.js';
import type { Severity } from '../../../api/severity.js';
import { ageText } from './format.js';

/** Each severity has its own symbol, for readers who cannot distinguish the colors. */
export const SYMBOLS: Readonly<Record<Severity, string>> = { ok: '✓', notice: 'i', warning: '!', critical: '✕' };

export interface Summary {
  readonly severity: Severity;
  readonly text: string;
}

const SUMMARIES: Readonly<Record<GroupStatus, Summary>> = {
  'no-master': { severity: 'critical', text: 'No master' },
  'no-writes': { severity: 'critical', text: 'Clients cannot write' },
  'no-quorum': { severity: 'critical', text: 'No quorum: failover is not possible' },
  degraded: { severity: 'warning', text: 'Degraded, but accepting writes' },
  ok: { severity: 'ok', text: 'Healthy' },
};

/** What the group's state means for its clients. */
export function summaryOf({ state, servers }: Pick<GroupOverview, 'state' | 'servers'>): Summary {
  const isRefusing = servers.some(({ role, status }) => role === 'master' && status.kind === 'writes-refused');
  const isFenced = state === 'no-quorum' && isRefusing;
  return isFenced ? { severity: 'critical', text: 'No quorum: clients cannot write' } : SUMMARIES[state];
}

type Mastership = Pick<GroupOverview, 'state' | 'master' | 'target' | 'summary'>;

/** The master's age comes from the history, because a pause or a new member also changes the group state. */
export function masterText(
  { state, master, target, summary }: Mastership,
  history: readonly Pick<TimelineEntry, 'event' | 'at'>[],
  nowUnixMs: number,
  nameOf: (address: string) => string = String,
): string {
  if (master === null) return summary ?? 'There is no master yet.';
  if (target !== null) return `${nameOf(target)} is replacing ${nameOf(master)}.`;
  if (state === 'no-master') return `${nameOf(master)} was the last master.`;
  const change = history.findLast(({ event }) => event === 'master-changed');
  if (change === undefined) return `${nameOf(master)} is the master.`;
  return `${nameOf(master)} has been master for ${ageText(nowUnixMs - Date.parse(change.at))}.`;
}
