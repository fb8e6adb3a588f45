// Condenses the state of servers and groups into a severity and a headline.

import type { GroupStatus } from '../../../api/group-status.js';
import type { GroupOverview } from '../../../api/live.js';
import type { TimelineEntry } from '../../../api/history.js';
import type { ServerDocument } from '../../../api/server.js';
import { ageText } from './format.js';

export type Severity = 'ok' | 'warning' | 'critical';

/** Each severity has its own symbol, for readers who cannot distinguish the colors. */
export const SYMBOLS: Readonly<Record<Severity, string>> = { ok: '✓', warning: '!', critical: '✕' };

export interface Summary {
  readonly severity: Severity;
  readonly text: string;
}

/** Most severe first. */
const SUMMARIES: Readonly<Record<GroupStatus, Summary>> = {
  'no-master': { severity: 'critical', text: 'No master' },
  'no-writes': { severity: 'critical', text: 'Clients cannot write' },
  'no-quorum': { severity: 'critical', text: 'No quorum: failover is not possible' },
  degraded: { severity: 'warning', text: 'Degraded, but accepting writes' },
  ok: { severity: 'ok', text: 'Healthy' },
};

const ALL_HEALTHY: Summary = { severity: 'ok', text: 'All groups are healthy' };

type GroupHealth = Pick<GroupOverview, 'group' | 'state' | 'servers'>;

/** What the group's state means for its clients. */
export function summaryOf({ state, servers }: GroupHealth): Summary {
  const isRefusing = servers.some(({ role, status }) => role === 'master' && status.kind === 'writes-refused');
  const isFenced = state === 'no-quorum' && isRefusing;
  return isFenced ? { severity: 'critical', text: 'No quorum: clients cannot write' } : SUMMARIES[state];
}

/** Has the severity of the worst group. */
export function summaryOfAll(groups: readonly GroupHealth[]): Summary {
  const unhealthy = groups.filter(({ state }) => state !== 'ok').toSorted(bySeverity);
  const [worst] = unhealthy;
  if (worst === undefined) return groups.length === 1 ? SUMMARIES.ok : ALL_HEALTHY;
  const { severity, text } = summaryOf(worst);
  if (unhealthy.length === 1) return { severity, text: `${worst.group}: ${text}` };
  return { severity, text: `${unhealthy.length} of ${groups.length} groups need attention` };
}

/** Sorts the most severe state first. */
export function bySeverity(a: GroupHealth, b: GroupHealth): number {
  const order = Object.keys(SUMMARIES);
  return order.indexOf(a.state) - order.indexOf(b.state);
}

type Mastership = Pick<GroupOverview, 'state' | 'master' | 'target' | 'summary'>;

/** The master's age comes from the history, because a pause or a new member also changes the group state. */
export function masterText(
  { state, master, target, summary }: Mastership,
  history: readonly Pick<TimelineEntry, 'event' | 'at'>[],
  nowUnixMs: number,
): string {
  if (master === null) return summary ?? 'There is no master yet.';
  if (target !== null) return `${target} is replacing ${master}.`;
  if (state === 'no-master') return `${master} was the last master.`;
  const change = history.findLast(({ event }) => event === 'master-changed');
  if (change === undefined) return `${master} is the master.`;
  return `${master} has been master for ${ageText(nowUnixMs - Date.parse(change.at))}.`;
}

/** The statuses in which clients cannot use the server, or an operator must intervene. */
const CRITICAL_STATUSES: ReadonlySet<string> = new Set([
  'down',
  'faulty',
  'writes-refused',
  'no-quorum',
  'claims-master',
  'not-master',
  'failed',
  'takeover',
  'diverged-writes-not-saved',
]);

export function severityOfServer({ is_ok, status }: Pick<ServerDocument, 'is_ok' | 'status'>): Severity {
  if (is_ok) return 'ok';
  return CRITICAL_STATUSES.has(status.kind) ? 'critical' : 'warning';
}
