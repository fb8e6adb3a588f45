// The state of a server as its local monitor relays it, and its conversion to a probe result.

import * as z from 'zod/mini';
import { healthyReport, serverId, type Position, type ProbeResult } from '../../../sentinel/index.js';
import { readAddress } from '../../platform/endpoint/host-port.js';

export const nameSchema = z.string().check(z.regex(/^[\w.:,/@+=-]{1,100}$/));

/** `host:port` of a server. */
export const addressSchema = z.string().check(z.refine((text) => readAddress(text) !== null));

const count = z.int().check(z.gte(0));

/** The concern for a program that is running but not serving. */
export const NOT_READY = { word: 'not ready', text: null, stopsWrites: true } as const;

/** A hash for each file, or other part of the configuration, by its name. */
export const fingerprintSchema = z
  .record(z.string().check(z.regex(/^\P{C}{1,200}$/u)), nameSchema)
  .check(z.refine((hashes) => JSON.stringify(hashes).length <= 8000));

export const identityFields = {
  name: z.optional(nameSchema),
  role: z.optional(nameSchema),
  fingerprint: z.optional(fingerprintSchema),
};

export const memberStateSchema = z.union([
  z.object({ kind: z.enum(['refused', 'silent', 'loading']) }),
  z.object({
    kind: z.literal('faulty'),
    fault: z.enum(['no-agent', 'bad-script', 'unhealthy', 'tls-error']),
    detail: z.string().check(z.maxLength(1000)),
  }),
  z.object({
    kind: z.literal('answered'),
    instance: nameSchema,
    /** Null on a master. `downMs`: null unless the link is known to have been up. */
    upstream: z.nullable(z.object({ follows: addressSchema, isLinked: z.boolean(), downMs: z.nullable(count) })),
    isFenced: z.boolean(),
    /** Null if unknown. */
    offset: z.nullable(count),
    /** A replica without a complete copy, which not even an operator can promote. */
    isIncomplete: z.optional(z.boolean()),
    /** The program reports that it is not serving yet. */
    isUnready: z.optional(z.boolean()),
    /** A sentence for the operator. */
    whyUnpromotable: z.optional(z.string().check(z.maxLength(1000))),
    token: z.optional(z.int()),
    ...identityFields,
  }),
]);

export type MemberState = z.output<typeof memberStateSchema>;

export function resultOf(state: MemberState): ProbeResult {
  if (state.kind !== 'answered') return state;
  const { instance, isFenced, offset, name, role, token, whyUnpromotable: text } = state;
  const link = state.upstream;
  const upstream = link && {
    master: serverId(link.follows),
    isLinked: link.isLinked,
    downMs: link.downMs,
    isSyncing: state.isIncomplete === true,
  };
  const details = Object.entries({ name, member_role: role, token });
  return {
    ...healthyReport(instance, upstream?.master ?? null),
    // The offset of a replica that was never linked may be unrelated to this group's writes.
    position: upstream?.downMs === null ? null : positionAt(offset),
    isFenced: upstream === null ? isFenced : null,
    upstream,
    ...(state.isIncomplete === true ? { hasData: false, position: null } : {}),
    details: Object.fromEntries(details.flatMap(([key, value]) => (value === undefined ? [] : [[key, value]]))),
    ...(state.isUnready === true ? { concerns: [NOT_READY] } : {}),
    ...(text === undefined ? {} : { isUnpromotable: true, concerns: [{ word: upstream && 'not promotable', text }] }),
  };
}

/** All servers share one lineage. */
export function positionAt(offset: number | null): Position | null {
  return offset === null ? null : { lineage: 'one', offset, ancestors: [] };
}
