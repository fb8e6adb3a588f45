import type { GroupStatus } from '../../../../api/group-status.js';
import type { GroupOverview } from '../../../../api/live.js';
import type { Tone } from './tone.js';

/** What to read first: whether all is well. */
export interface Summary {
  readonly tone: Tone;
  readonly text: string;
}

/** Most serious first. */
const STATES: Readonly<Record<GroupStatus, Summary>> = {
  'no-master': { tone: 'bad', text: 'No server is master' },
  'no-writes': { tone: 'bad', text: 'Clients cannot write' },
  'no-quorum': { tone: 'bad', text: 'Too few monitors answer: no failover is possible' },
  degraded: { tone: 'warning', text: 'Clients can write, but something is wrong' },
  ok: { tone: 'good', text: 'All is well' },
};

type Known = Pick<GroupOverview, 'group' | 'state' | 'servers'>;

/** What the state of a group means for its clients. */
export function summaryOf({ state, servers }: Known): Summary {
  const isRefusing = servers.some(({ role, status }) => role === 'master' && status.kind === 'writes-refused');
  const isCutOff = state === 'no-quorum' && isRefusing;
  return isCutOff ? { tone: 'bad', text: 'Clients cannot write: too few monitors answer' } : STATES[state];
}

/** Sums up all groups: as bad as the worst of them. */
export function summaryOfAll(groups: readonly Known[]): Summary {
  const troubled = groups.filter(({ state }) => state !== 'ok').toSorted(bySeriousness);
  const [worst] = troubled;
  if (worst === undefined) return STATES.ok;
  const { tone, text } = summaryOf(worst);
  if (troubled.length === 1) return { tone, text: `${worst.group}: ${text}` };
  return { tone, text: `${troubled.length} of ${groups.length} groups need attention` };
}

/** Puts the group with the most serious state first. */
export function bySeriousness(a: Known, b: Known): number {
  const order = Object.keys(STATES);
  return order.indexOf(a.state) - order.indexOf(b.state);
}
