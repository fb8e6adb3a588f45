// The schema of a monitor's persistent state.

import * as z from 'zod/mini';
import {
  AMENDMENT_FIELDS,
  ancestorsSchema as ANCESTORS,
  countSchema as COUNT,
  epochSchema as EPOCH,
  monitorSchema as MONITOR,
  nameSchema as NAME,
  serverSchema as SERVER,
  textSchema as TEXT,
  timeMsSchema as TIME_MS,
} from '../platform/values/schemas.js';

const position = z.strictObject({ lineage: NAME, offset: COUNT, ancestors: ANCESTORS });

const former = z.array(z.strictObject({ monitor: z.nullable(MONITOR), server: z.nullable(SERVER), atUnixMs: TIME_MS }));

const membership = z.strictObject({ order: z.array(SERVER), voters: z.array(MONITOR), former });

const pause = z.strictObject({ forMs: COUNT, untilUnixMs: TIME_MS, reason: TEXT, revision: z.optional(COUNT) });

const groupState = z.strictObject({
  epoch: EPOCH,
  version: COUNT,
  phase: z.enum(['stable', 'promoting', 'switchover']),
  master: z.optional(SERVER),
  target: z.nullable(SERVER),
  order: z.array(SERVER),
  voters: z.array(MONITOR),
  former,
  pause: z.nullable(pause),
  next: z.nullable(membership),
  forced: z.optional(SERVER),
  firstPosition: z.optional(position),
  failed: z.optional(z.strictObject({ server: SERVER, by: MONITOR, atUnixMs: TIME_MS })),
  shortLived: z.optional(z.array(SERVER)),
  soleVoter: z.optional(MONITOR),
  isDisarmed: z.optional(z.literal(true)),
  ...AMENDMENT_FIELDS,
  sinceUnixMs: TIME_MS,
});

const record = z.strictObject({
  promised: EPOCH,
  votedFor: z.nullable(MONITOR),
  groupState: z.nullable(groupState),
  highWaterMark: z.nullable(position),
  highestTimeline: z.optional(COUNT),
  longestLeaseMs: TIME_MS,
  pausedMs: z.optional(COUNT),
});

/** Parsed as entries, because `z.record` would drop a group named `__proto__`. */
export const groupsSchema = z.pipe(
  z.transform((input) => (typeof input === 'object' && input !== null ? Object.entries(input) : input)),
  z.array(z.tuple([z.string(), record])),
);

/** The state file without its checksum. */
export const stateSchema = z.strictObject({
  format: z.literal('quorate-state'),
  level: z.int(),
  run_id: z.string().check(z.regex(/^[0-9a-f]{40}$/)),
  sequence: COUNT,
  groups: groupsSchema,
});
