// The resource behind `ts why`: the last failover of a group and a forecast of the next.

import * as z from 'zod/mini';
import type { FailoverBudget, Forecast } from '../../sentinel/index.js';
import { withGroup } from '../texts/advice.js';
import { lossText, prospectText } from '../texts/forecast-text.js';
import { factDocument, factSchemaWith } from './fact.js';
import { timelineEntrySchema } from './history.js';
import { documentSchema, numberOrNull, string, type Infer } from './schema.js';

export const whyDocumentSchema = documentSchema(() => ({
  /** The name of the group. */
  group: string,
  /** The responding monitor. */
  monitor: string,
  /**
   * `servers` for a [watched group](../concepts/watched-groups.md), in which case `servers`, `hosts` and `budget` are
   * empty.
   */
  elected_by: z.enum(['monitors', 'servers']),
  /** The last master change, and the last outage since then that did not lead to a failover. */
  history: z.array(timelineEntrySchema),
  /** Whether each `server` would be promoted now. */
  servers: z.array(factSchemaWith({ server: string })),
  /** The effect of losing each `host`. Empty while the master is down or changing. */
  hosts: z.array(factSchemaWith({ host: string })),
  /** The phases of a failover after the loss of the master's host. Empty if no server could take over. */
  budget: z.array(budgetDocumentSchema),
}));
export type WhyDocument = Infer<typeof whyDocumentSchema>;

export interface WhySource extends Pick<WhyDocument, 'group' | 'monitor' | 'history'> {
  /** Null for a watched group. */
  readonly forecast: Forecast | null;
  /** How long the last failover took; null if none is known. */
  readonly last: FailoverTimes | null;
  /** The group that the commands in the forecast must name, if any. */
  readonly namedGroup?: string | null;
}

export function whyDocument({ forecast, last, namedGroup = null, ...known }: WhySource): WhyDocument {
  const { servers, hosts, budget } = forecast ?? { servers: [], hosts: [], budget: null };
  return {
    ...known,
    elected_by: forecast === null ? 'servers' : 'monitors',
    servers: servers.map((each) => ({
      ...factDocument(each, withGroup(prospectText(each), namedGroup)),
      server: each.server,
    })),
    hosts: hosts.map((each) => ({ ...factDocument(each, withGroup(lossText(each), namedGroup)), host: each.host })),
    budget: budget === null ? [] : budgetDocuments(budget, last),
  };
}

/** One phase of a failover. */
const budgetDocumentSchema = documentSchema(() => ({
  /** The phase, as explained under [`ts why`](ts.md#ts-why). */
  phase: z.enum(['detect', 'fence', 'vote', 'promote', 'address']),
  /** The current upper bound; null if the phase does not apply to this group. */
  max_ms: numberOrNull,
  /** Its duration in the last failover; null if unknown. */
  last_ms: numberOrNull,
}));
export type BudgetDocument = Infer<typeof budgetDocumentSchema>;

/** The duration of each phase of a past failover; null if the events do not show it. */
export type FailoverTimes = { readonly [Part in keyof FailoverBudget]: number | null };

function budgetDocuments(max: FailoverBudget, last: FailoverTimes | null): readonly BudgetDocument[] {
  return [
    { phase: 'detect', max_ms: max.noticeMs, last_ms: last?.noticeMs ?? null },
    { phase: 'fence', max_ms: max.fenceMs, last_ms: last?.fenceMs ?? null },
    { phase: 'vote', max_ms: max.voteMs, last_ms: last?.voteMs ?? null },
    { phase: 'promote', max_ms: max.promoteMs, last_ms: last?.promoteMs ?? null },
    { phase: 'address', max_ms: max.addressMs, last_ms: last?.addressMs ?? null },
  ];
}
