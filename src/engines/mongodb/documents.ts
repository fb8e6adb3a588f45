// Schemas for the MongoDB replies that Quorate reads.

import * as z from 'zod/mini';

const name = z.string().check(z.maxLength(300));

const memberSchema = z.object({
  name,
  stateStr: z.string().check(z.maxLength(40)),
  /** 0 if it is unreachable. */
  health: z.optional(z.number()),
  self: z.optional(z.boolean()),
  optimeDate: z.optional(z.date()),
  configVersion: z.optional(z.number()),
});

/** The reply to `replSetGetStatus`. */
export const statusSchema = z.object({
  set: name,
  /** Excludes new members that do not have the data yet. */
  votingMembersCount: z.optional(z.number()),
  term: z.optional(z.number()),
  /** The responding member's clock. */
  date: z.optional(z.date()),
  optimes: z.optional(
    z.object({ lastAppliedWallTime: z.optional(z.date()), lastCommittedWallTime: z.optional(z.date()) }),
  ),
  members: z.array(memberSchema),
});

export type SetStatus = z.output<typeof statusSchema>;

/** The reply to `replSetGetConfig`. Unknown fields are preserved, because the document is sent back. */
export const configSchema = z.object({
  config: z.looseObject({
    version: z.number(),
    members: z.array(
      z.looseObject({
        host: name,
        votes: z.number(),
        priority: z.number(),
        arbiterOnly: z.optional(z.boolean()),
        secondaryDelaySecs: z.optional(z.number()),
      }),
    ),
  }),
});

export type SetConfig = z.output<typeof configSchema>['config'];

/** The reply to a query for one oplog entry. */
export const oplogSchema = z.object({ cursor: z.object({ firstBatch: z.array(z.object({ wall: z.date() })) }) });

/** One member's latest view of the replica set. */
export interface MemberView {
  readonly status: SetStatus;
  readonly config: SetConfig;
  /** Its own entry in the status. */
  readonly own: SetStatus['members'][number];
}

/** The member's lag behind the primary; null if unknown. */
export function lagSecondsOf({ members }: SetStatus, member: string): number | null {
  const primary = members.find(({ stateStr }) => stateStr === 'PRIMARY')?.optimeDate;
  const own = members.find((each) => each.name === member)?.optimeDate;
  return primary === undefined || own === undefined ? null : Math.max(0, (primary.getTime() - own.getTime()) / 1000);
}

/** Whether the member is RECOVERING without catching up. A restart would only repeat an initial sync or a rollback. */
export function isStuck(before: MemberView | null, { own, status }: MemberView, maxDelayMs: number): boolean {
  const lagSeconds = lagSecondsOf(status, own.name);
  const hasAdvanced = before?.own.optimeDate?.getTime() !== own.optimeDate?.getTime();
  return own.stateStr === 'RECOVERING' && (!hasAdvanced || (lagSeconds !== null && 1000 * lagSeconds <= maxDelayMs));
}

/** An arbiter's reply to `hello`. Arbiters have no users, so under access control they allow nothing else. */
export const arbiterSchema = z.object({
  arbiterOnly: z.literal(true),
  me: name,
  setName: name,
  primary: z.optional(name),
});

export type ArbiterHello = z.output<typeof arbiterSchema>;

const helloSchema = z.object({ secondary: z.boolean(), primary: z.optional(name), setVersion: z.number() });

/** Whether a reply to `hello` shows the same state, primary and configuration as the view. */
export function isUnchanged(reply: unknown, { own, status, config }: MemberView): boolean {
  const { data: hello } = helloSchema.safeParse(reply);
  const primary = status.members.find(({ stateStr }) => stateStr === 'PRIMARY')?.name;
  return (
    hello?.secondary === (own.stateStr === 'SECONDARY') &&
    hello.primary === primary &&
    hello.setVersion === config.version
  );
}
