import * as z from 'zod/mini';
import {
  ancestorsSchema as ANCESTORS,
  countSchema as COUNT,
  epochSchema as EPOCH,
  monitorSchema as MONITOR,
  nameSchema as NAME,
  serverSchema as SERVER,
  textSchema as TEXT,
  timeMsSchema as TIME_MS,
} from '../platform/values/schemas.js';

/** Before version 4 a position had one ancestor at most. */
const oldPosition = z.pipe(
  z.strictObject({
    lineage: NAME,
    offset: COUNT,
    parent: z.nullable(z.strictObject({ lineage: NAME, forkOffset: COUNT })),
  }),
  z.transform(({ parent, ...place }) => ({ ...place, ancestors: parent === null ? [] : [parent] })),
);

const position = z.union([z.strictObject({ lineage: NAME, offset: COUNT, ancestors: ANCESTORS }), oldPosition]);

const former = z.array(z.strictObject({ monitor: z.nullable(MONITOR), server: z.nullable(SERVER), atUnixMs: TIME_MS }));

const membership = z.strictObject({ order: z.array(SERVER), voters: z.array(MONITOR), former });

const pause = z.strictObject({ forMs: COUNT, untilUnixMs: TIME_MS, reason: TEXT });

/** Versions before 5 had no pause. Version 1 had no changes of members: no former members, and no pending change. */
const groupState = z.strictObject({
  epoch: EPOCH,
  version: COUNT,
  phase: z.enum(['stable', 'promoting', 'switchover']),
  master: SERVER,
  target: z.nullable(SERVER),
  order: z.array(SERVER),
  voters: z.array(MONITOR),
  former: z._default(former, []),
  pause: z._default(z.nullable(pause), null),
  next: z._default(z.nullable(membership), null),
  forced: z.optional(SERVER),
  failed: z.optional(z.strictObject({ server: SERVER, by: MONITOR, atUnixMs: TIME_MS })),
  shortLived: z.optional(z.array(SERVER)),
  sinceUnixMs: TIME_MS,
});

/** `leasedAmong` was also written by programs that held leases in place of redis-sentinel. It has no effect now. */
const record = z.strictObject({
  promised: EPOCH,
  votedFor: z.nullable(MONITOR),
  groupState: z.nullable(groupState),
  highWaterMark: z.nullable(position),
  highestTimeline: z.optional(COUNT),
  longestLeaseMs: z._default(TIME_MS, 0),
  pausedMs: z.optional(COUNT),
  leasedAmong: z.optional(z.array(MONITOR)),
  discovered: z.strictObject({ servers: z.array(SERVER), monitors: z.array(MONITOR) }),
});

/** Records by group; as entries, because a record leaves out a group that is named `__proto__`. */
export const groupsSchema = z.pipe(
  z.transform((input) => (typeof input === 'object' && input !== null ? Object.entries(input) : input)),
  z.array(z.tuple([z.string(), record])),
);

/** The state file without its checksum; versions 1 and 2, which had no journal beside them, are read, too. */
export const stateSchema = z.strictObject({
  format: z.literal('quorate-state'),
  version: z.literal([1, 2, 3, 4, 5, 6]),
  run_id: z.string().check(z.regex(/^[0-9a-f]{40}$/)),
  sequence: z._default(COUNT, 0),
  groups: groupsSchema,
});
