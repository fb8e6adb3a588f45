// Whether a guarantee is in force for a group, within the status resource. src/monitor/groups/guarantees.ts decides that.

import * as z from 'zod/mini';
import { documentSchema, orNull, string, stringOrNull, type Infer } from './schema.js';

export const GUARANTEES = ['never-two-masters', 'always-a-master', 'no-silent-data-loss'] as const;
export type Guarantee = (typeof GUARANTEES)[number];

export const GUARANTEE_TITLES: Readonly<Record<Guarantee, string>> = {
  'never-two-masters': 'never two masters',
  'always-a-master': 'always a master',
  'no-silent-data-loss': 'no silent data loss',
};

export const guaranteeSchema = documentSchema(() => ({
  /** Its section on the [guarantees page](../concepts/guarantees.md). */
  guarantee: z.enum(GUARANTEES),
  /** Null if the responding monitor has no evidence either way. */
  is_in_force: orNull(z.boolean()),
  /** Present if Quorate never gives this guarantee to such a group, so that there is nothing to repair. */
  is_by_design: z.optional(z.literal(true)),
  /** The evidence, or what is missing, as a sentence. */
  reason: string,
  /** What to do; null if there is nothing to do. */
  advice: stringOrNull,
}));
export type GuaranteeDocument = Infer<typeof guaranteeSchema>;
