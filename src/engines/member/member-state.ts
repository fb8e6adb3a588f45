import * as z from 'zod/mini';
import { healthyReport, serverId } from '../../../sentinel/index.js';
import type { ProbeResult } from '../../../sentinel/index.js';
import { readAddress } from '../../endpoint/host-port.js';

/** A short text that a program may give as its name. */
export const wordShape = z.string().check(z.regex(/^[\w.:,/@+=-]{1,100}$/));

/** `host:port` of a server. */
export const addressShape = z.string().check(z.refine((text) => readAddress(text) !== null));

/** What a program may say of itself. */
export const identityFields = {
  name: z.optional(wordShape),
  role: z.optional(wordShape),
  fingerprint: z.optional(wordShape),
};

/** The state of a server as the monitor on its host knows it, and tells it to the others. */
export const memberStateShape = z.union([
  z.object({ kind: z.enum(['refused', 'silent', 'loading']) }),
  z.object({
    kind: z.literal('faulty'),
    fault: z.enum(['no-agent', 'bad-script']),
    detail: z.string().check(z.maxLength(1000)),
  }),
  z.object({
    kind: z.literal('answered'),
    instance: wordShape,
    follows: z.nullable(addressShape),
    isLinked: z.boolean(),
    isFenced: z.boolean(),
    offset: z.int().check(z.gte(0)),
    token: z.optional(z.int()),
    ...identityFields,
  }),
]);

export type MemberState = z.output<typeof memberStateShape>;

/** The same for the core. All servers count in one history. */
export function resultOf(state: MemberState): ProbeResult {
  if (state.kind !== 'answered') return state;
  const { instance, isLinked, isFenced, offset, name, role, fingerprint, token } = state;
  const master = state.follows === null ? null : serverId(state.follows);
  const details = Object.entries({ name, member_role: role, fingerprint, token });
  return {
    ...healthyReport(instance, master),
    position: { history: 'one', offset, ancestors: [] },
    isFenced: master === null ? isFenced : null,
    upstream: master === null ? null : { master, isLinked, downMs: 0, isSyncing: false },
    details: Object.fromEntries(details.flatMap(([key, value]) => (value === undefined ? [] : [[key, value]]))),
  };
}
