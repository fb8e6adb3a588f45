import * as z from 'zod/mini';
import { healthyReport, serverId, type Position, type ProbeResult } from '../../../sentinel/index.js';
import { readAddress } from '../../platform/endpoint/host-port.js';

/** A short text that a program may give as its name. */
export const wordSchema = z.string().check(z.regex(/^[\w.:,/@+=-]{1,100}$/));

/** `host:port` of a server. */
export const addressSchema = z.string().check(z.refine((text) => readAddress(text) !== null));

const count = z.int().check(z.gte(0));

/** The concern of a program that runs, but does not serve. */
export const NOT_READY = { word: 'not ready', text: null, stopsWrites: true } as const;

/** What a program may say of itself. */
export const identityFields = {
  name: z.optional(wordSchema),
  role: z.optional(wordSchema),
  fingerprint: z.optional(wordSchema),
};

/** The state of a server as the monitor on its host knows it, and tells it to the others. */
export const memberStateSchema = z.union([
  z.object({ kind: z.enum(['refused', 'silent', 'loading']) }),
  z.object({
    kind: z.literal('faulty'),
    fault: z.enum(['no-agent', 'bad-script']),
    detail: z.string().check(z.maxLength(1000)),
  }),
  z.object({
    kind: z.literal('answered'),
    instance: wordSchema,
    /** Null on a master. `downMs`: null unless the link is known to have been up. */
    upstream: z.nullable(z.object({ follows: addressSchema, isLinked: z.boolean(), downMs: z.nullable(count) })),
    isFenced: z.boolean(),
    /** Null where it is unknown. */
    offset: z.nullable(count),
    /** The program says that it does not serve yet. */
    isUnready: z.optional(z.boolean()),
    /** A sentence for the operator. */
    whyUnpromotable: z.optional(z.string().check(z.maxLength(1000))),
    token: z.optional(z.int()),
    ...identityFields,
  }),
]);

export type MemberState = z.output<typeof memberStateSchema>;

/** The same for the core. */
export function resultOf(state: MemberState): ProbeResult {
  if (state.kind !== 'answered') return state;
  const { instance, isFenced, offset, name, role, fingerprint, token, whyUnpromotable: text } = state;
  const link = state.upstream;
  const upstream = link && {
    master: serverId(link.follows),
    isLinked: link.isLinked,
    downMs: link.downMs,
    isSyncing: false,
  };
  const details = Object.entries({ name, member_role: role, fingerprint, token });
  return {
    ...healthyReport(instance, upstream?.master ?? null),
    // The offset of a replica that was never linked need not count the writes of this group.
    position: upstream?.downMs === null ? null : positionAt(offset),
    isFenced: upstream === null ? isFenced : null,
    upstream,
    details: Object.fromEntries(details.flatMap(([key, value]) => (value === undefined ? [] : [[key, value]]))),
    ...(state.isUnready === true ? { concerns: [NOT_READY] } : {}),
    ...(text === undefined ? {} : { isUnpromotable: true, concerns: [{ word: upstream && 'not promotable', text }] }),
  };
}

/** All servers count in one lineage. */
export function positionAt(offset: number | null): Position | null {
  return offset === null ? null : { lineage: 'one', offset, ancestors: [] };
}
