// Wire schemas for the core's messages.

import * as z from 'zod/mini';
import {
  MAX_CONCERNS,
  MAX_MEMBERS,
  type ActionResult,
  type VirtualAddressNote,
  type DelegatedAction,
  type Evidence,
  type Fault,
  type SaveProgress,
  type Message,
  type Phase,
  type Position,
  type GroupState,
  type View,
} from '../../../sentinel/index.js';
import {
  AMENDMENT_FIELDS,
  ancestorsSchema as ancestors,
  countSchema as count,
  epochSchema as epoch,
  levelsSchema,
  listSchema as list,
  monitorSchema as monitor,
  nameSchema as name,
  serverSchema as server,
  textSchema as text,
  timeMsSchema as timeMs,
} from '../../platform/values/schemas.js';
import {
  actionRefusalSchema,
  changeSchema as change,
  muteCauseSchema as muteCause,
  pauseSchema as pause,
  outcomeSchema as outcome,
  voteRefusalSchema as voteRefusal,
  writeRefusalSchema as refusal,
} from './request-schema.js';

/** Above any configurable lease. Longer ones are rejected, because a voter would honour the promise. */
const MAX_LEASE_MS = 3_600_000;

const leaseMs = z.number().check(z.gte(0), z.lte(MAX_LEASE_MS));

const position: z.ZodMiniType<Position> = z.object({ lineage: name, offset: count, ancestors });

const phase: z.ZodMiniType<Phase> = z.enum(['stable', 'promoting', 'switchover']);
const former = list(z.object({ monitor: z.nullable(monitor), server: z.nullable(server), atUnixMs: timeMs }));
const groupState: z.ZodMiniType<GroupState> = z.object({
  epoch,
  version: count,
  phase,
  master: z.optional(server),
  target: z.nullable(server),
  order: list(server),
  voters: list(monitor),
  former,
  pause: z.nullable(pause),
  next: z.nullable(z.object({ order: list(server), voters: list(monitor), former })),
  forced: z.optional(server),
  firstPosition: z.optional(position),
  failed: z.optional(z.object({ server, by: monitor, atUnixMs: timeMs })),
  shortLived: z.optional(list(server)),
  soleVoter: z.optional(monitor),
  isDisarmed: z.optional(z.literal(true)),
  ...AMENDMENT_FIELDS,
  sinceUnixMs: timeMs,
});

const evidence: z.ZodMiniType<Evidence> = z.enum([
  'refused',
  'silent',
  'loading',
  'fenced',
  'unfence-failed',
  'role-mismatch',
  'restore',
  'crash-loop',
]);
const fault: z.ZodMiniType<Fault> = z.enum([
  'wrong-password',
  'no-permission',
  'other-engine',
  'tls-error',
  'too-old',
  'no-agent',
  'not-ready',
  'other-cluster',
  'unhealthy',
  'paused',
  'maintenance',
  'bad-script',
  'no-route',
]);
const divergence: z.ZodMiniType<SaveProgress> = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('underway'), percent: z.nullable(count) }),
  z.object({ kind: z.literal('failed'), reason: text }),
]);
const view: z.ZodMiniType<View> = z.object({
  server,
  evidence: z.nullable(evidence),
  isDown: z.boolean(),
  role: z.nullable(z.enum(['master', 'replica'])),
  follows: z.nullable(server),
  isLinked: z.boolean(),
  isSyncing: z.boolean(),
  refusal: z.nullable(refusal),
  priority: z.nullable(count),
  position: z.nullable(position),
  fault: z.nullable(fault),
  faultDetail: z.nullable(text),
  answeredAgoMs: z.nullable(timeMs),
  divergence: z.nullable(divergence),
  formerLineage: z.optional(name),
  isRestored: z.optional(z.literal(true)),
  isUnpromotable: z.optional(z.literal(true)),
  isClosed: z.optional(z.literal(true)),
  mayDiscard: z.optional(z.literal(true)),
  activity: z.optional(
    z.enum(['saving', 'shutting-down', 'loading', 'slow-command', 'unknown', 'suspended', 'killed']),
  ),
  safeguards: z.optional(
    z.object({
      watchdog: z.optional(z.enum(['filter', 'guard'])),
      startsClosed: z.optional(z.boolean()),
      startsFenced: z.optional(z.literal(true)),
      waitsFor: z.optional(count),
      hasPowerFenceFailed: z.optional(z.literal(true)),
    }),
  ),
  concerns: z.optional(
    z
      .array(
        z.object({
          word: z.nullable(name),
          text: z.nullable(text),
          stopsWrites: z.optional(z.literal(true)),
          isNotice: z.optional(z.literal(true)),
        }),
      )
      .check(z.maxLength(MAX_CONCERNS)),
  ),
});

export const isValidView = (value: unknown): boolean => view.safeParse(value).success;
const addressNote: z.ZodMiniType<VirtualAddressNote> = z.object({
  kind: z.enum(['virtualAddressProblem', 'virtualAddressWarning', 'virtualAddressIncident']),
  host: text,
  reason: text,
});

export const isValidNote = (value: unknown): boolean => addressNote.safeParse(value).success;

const action: z.ZodMiniType<DelegatedAction> = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('promote'),
    server,
    isReturn: z.boolean(),
    witnesses: z.optional(z.int().check(z.gte(0), z.lte(MAX_MEMBERS))),
    source: z.optional(server),
  }),
  z.object({ kind: z.literal('follow'), server, master: server, keepsClients: z.boolean() }),
  z.object({ kind: z.literal('hold'), server, timeoutMs: timeMs }),
  z.object({ kind: z.literal('resume'), server, disconnectsClients: z.boolean() }),
]);
const actionResult: z.ZodMiniType<ActionResult> = z.union([
  z.object({ isDone: z.literal(true), position: z.nullable(position) }),
  z.object({ isDone: z.literal(false), reason: text }),
]);

export const groupSchema: z.ZodMiniType<string> = name;

/** The type makes a missing message kind a compile error. */
export const MESSAGE_SCHEMAS: { readonly [K in Message['kind']]: z.ZodMiniType<Extract<Message, { kind: K }>> } = {
  linkHeartbeat: z.object({
    kind: z.literal('linkHeartbeat'),
    seq: count,
    withdrawals: count,
    load: z.object({ lateMs: timeMs, backlogMs: timeMs, postponedMs: timeMs }),
  }),
  linkAck: z.object({ kind: z.literal('linkAck'), seq: count, withdrawals: count }),
  withdrawal: z.object({ kind: z.literal('withdrawal'), group: name, withdrawals: count }),
  // Compiled, because nearly all bytes on a link are heartbeats.
  heartbeat: z.compile(
    z.object({
      kind: z.literal('heartbeat'),
      seq: count,
      everyMs: timeMs,
      withdrawals: count,
      rest: z.optional(z.enum(['quiet', 'asleep'])),
      echoes: list(z.object({ monitor, seq: count, heldMs: timeMs, durableEpoch: epoch })),
      diskMs: timeMs,
      promised: epoch,
      durableEpoch: epoch,
      version: z.nullable(z.object({ epoch, version: count })),
      master: z.nullable(server),
      leads: z.nullable(epoch),
      views: list(view),
      lease: z.nullable(z.object({ lengthMs: leaseMs, grantedBy: z.optional(list(monitor)) })),
      longestLeaseMs: leaseMs,
      promise: z.nullable(z.object({ localMonitor: monitor, leftMs: timeMs })),
      abstainsMs: timeMs,
      highWaterMark: z.nullable(position),
      heldMs: z.nullable(timeMs),
      obstacle: z.nullable(text),
      unfenceFailure: z.optional(text),
      isUnfencing: z.optional(z.literal(true)),
      abandonment: z.optional(evidence),
      muted: z.nullable(muteCause),
      virtualAddressNotes: list(addressNote),
      pausedMs: z.optional(count),
      isDrained: z.optional(z.literal(true)),
      highestTimeline: z.optional(z.uint32()),
      masterFence: z.optional(z.enum(['own', 'heard'])),
      levels: z.optional(levelsSchema),
    }),
  ),
  groupState: z.object({ kind: z.literal('groupState'), groupState }),
  leased: z.object({ kind: z.literal('leased'), seq: count, withdrawals: z.optional(count) }),
  release: z.object({ kind: z.literal('release'), seq: count }),
  invite: z.object({ kind: z.literal('invite'), monitor }),
  voteRequest: z.object({
    kind: z.literal('voteRequest'),
    epoch,
    purpose: z.enum(['failover', 'change']),
    isRequested: z.optional(z.literal(true)),
    groupState: z.nullable(groupState),
  }),
  vote: z.object({
    kind: z.literal('vote'),
    epoch,
    isGranted: z.boolean(),
    refusal: z.nullable(voteRefusal),
    freeInMs: leaseMs,
    promised: epoch,
    groupState: z.nullable(groupState),
    highWaterMark: z.nullable(position),
  }),
  write: z.object({ kind: z.literal('write'), groupState }),
  written: z.object({
    kind: z.literal('written'),
    epoch,
    version: count,
    isStored: z.boolean(),
    promised: epoch,
  }),
  actionRequest: z.object({
    kind: z.literal('actionRequest'),
    epoch,
    seq: count,
    heard: z.object({ seq: count, agoMs: timeMs }),
    withinMs: timeMs,
    action,
  }),
  actionResult: z.object({ kind: z.literal('actionResult'), epoch, seq: count, result: actionResult }),
  actionRefused: z.object({ kind: z.literal('actionRefused'), epoch, seq: count, refusal: actionRefusalSchema }),
  request: z.object({ kind: z.literal('request'), id: name, change }),
  response: z.object({ kind: z.literal('response'), id: name, outcome }),
  observation: z.object({
    kind: z.literal('observation'),
    views: list(view),
    master: z.nullable(z.object({ server, version: count, sinceUnixMs: timeMs })),
    isDrained: z.optional(z.literal(true)),
    wantsReply: z.optional(z.literal(true)),
  }),
};
