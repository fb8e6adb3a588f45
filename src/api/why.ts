// The resource behind `ts why`: the last failover of a group and a forecast of the next.

import * as z from 'zod/mini';
import type { FailoverBudget, Forecast } from '../../sentinel/index.js';
import { lossText, prospectText } from '../texts/forecast-text.js';
import { factDocument, factSchemaWith } from './fact.js';
import { timelineEntrySchema } from './history.js';
import { documentSchema, numberOrNull, string, type Infer } from './schema.js';

/** What happened last to the master of a group, and what would happen next. */
export const whyDocumentSchema = documentSchema(() => ({
  group: string,
  /** The responding monitor. */
  monitor: string,
  /** `servers`: Quorate only watches the group, so the lists below are empty. */
  elected_by: z.enum(['monitors', 'servers']),
  /** The last change of the master, and the last time since then that the master was down and kept its role. */
  history: z.array(timelineEntrySchema),
  /** Whether each server would be promoted now. */
  servers: z.array(factSchemaWith({ server: string })),
  /** What happens if a host is lost now. Empty while the master is down or is being changed. */
  hosts: z.array(factSchemaWith({ host: string })),
  /** Empty if no server would take the master's place. */
  budget: z.array(budgetDocumentSchema),
}));
export type WhyDocument = Infer<typeof whyDocumentSchema>;

export interface WhySource extends Pick<WhyDocument, 'group' | 'monitor' | 'history'> {
  /** Null where the servers elect their master themselves. */
  readonly forecast: Forecast | null;
  /** How long the last failover took; null if none is known. */
  readonly last: FailoverTimes | null;
}

export function whyDocument({ forecast, last, ...known }: WhySource): WhyDocument {
  const { servers, hosts, budget } = forecast ?? { servers: [], hosts: [], budget: null };
  return {
    ...known,
    elected_by: forecast === null ? 'servers' : 'monitors',
    servers: servers.map((each) => ({ ...factDocument(each, prospectText(each)), server: each.server })),
    hosts: hosts.map((each) => ({ ...factDocument(each, lossText(each)), host: each.host })),
    budget: budget === null ? [] : budgetDocuments(budget, last),
  };
}

/** One part of a failover. */
const budgetDocumentSchema = documentSchema(() => ({
  part: z.enum(['notice', 'fence', 'vote', 'promote', 'address']),
  /** How long it may take now; null where the group has no such part. */
  max_ms: numberOrNull,
  /** How long it took the last time; null if that is not known. */
  last_ms: numberOrNull,
}));
export type BudgetDocument = Infer<typeof budgetDocumentSchema>;

/** How long the parts of a past failover took, in ms; null where the events do not show it. */
export type FailoverTimes = { readonly [Part in keyof FailoverBudget]: number | null };

function budgetDocuments(max: FailoverBudget, last: FailoverTimes | null): readonly BudgetDocument[] {
  return [
    { part: 'notice', max_ms: max.noticeMs, last_ms: last?.noticeMs ?? null },
    { part: 'fence', max_ms: max.fenceMs, last_ms: last?.fenceMs ?? null },
    { part: 'vote', max_ms: max.voteMs, last_ms: last?.voteMs ?? null },
    { part: 'promote', max_ms: max.promoteMs, last_ms: last?.promoteMs ?? null },
    { part: 'address', max_ms: max.addressMs, last_ms: last?.addressMs ?? null },
  ];
}
