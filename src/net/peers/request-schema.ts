// Wire schemas for operator requests, their outcomes, and refusals.

import * as z from 'zod/mini';
import {
  MAX_MEMBERS,
  type ActionRefusal,
  type Change,
  type MuteCause,
  type Outcome,
  type Pause,
  type AbortCause,
  type VoteRefusal,
  type WriteRefusal,
} from '../../../sentinel/index.js';
import {
  countSchema as count,
  epochSchema as epoch,
  listSchema as list,
  monitorSchema as monitor,
  nameSchema as name,
  restoreSchema,
  serverSchema as server,
  textSchema as text,
  timeMsSchema as timeMs,
  valueSchema as value,
} from '../../platform/values/schemas.js';

export const writeRefusalSchema: z.ZodMiniType<WriteRefusal> = z.enum([
  'cannot-save',
  'memory-full',
  'few-replicas',
  'locked',
  'stalled',
  'no-connections',
  'misconfigured',
]);

export const pauseSchema: z.ZodMiniType<Pause> = z.object({
  forMs: count,
  untilUnixMs: timeMs,
  reason: text,
  revision: z.optional(count),
});

const host = { monitor: z.nullable(monitor), server: z.nullable(server) };

/** Excludes resets, which are never forwarded to another monitor. */
export const changeSchema: z.ZodMiniType<Change> = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('order'), order: list(server) }),
  z.object({ kind: z.literal('failover'), acceptLossBytes: count, isPlanned: z.optional(z.literal(true)) }),
  z.object({ kind: z.literal('force'), server }),
  z.object({ kind: z.literal('restore'), restore: z.nullable(restoreSchema) }),
  z.object({ kind: z.literal('pause'), pause: z.nullable(pauseSchema), revision: z.optional(count) }),
  z.object({ kind: z.literal('store'), value }),
  z.object({ kind: z.literal('add'), ...host, before: z.nullable(server) }),
  z.object({ kind: z.literal('remove'), ...host }),
]);

const unfit = z.enum([
  'unreachable',
  'no-monitor',
  'priority-0',
  'never-promote',
  'failed',
  'unpromotable',
  'never-synced',
  'leaving',
  'unknown-age',
  'link-down-too-long',
  'too-far-behind',
  'unconfirmed',
]);
const voterCount = z.object({
  voters: count,
  needed: count,
  usable: count,
  missing: list(monitor),
  isFixedMaster: z.optional(z.literal(true)),
});

export const actionRefusalSchema: z.ZodMiniType<ActionRefusal> = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('notLocalMonitor'), monitor }),
  z.object({ kind: z.literal('epochImpossible'), epoch }),
  z.object({ kind: z.literal('epochPromised'), epoch }),
  z.object({ kind: z.literal('tooLate') }),
]);

const abortCause: z.ZodMiniType<AbortCause> = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('successorLate'), timeoutMs: timeMs }),
  z.object({ kind: z.literal('masterLost') }),
  z.object({ kind: z.literal('addressStays'), reason: z.nullable(text) }),
  z.object({ kind: z.literal('actionFailed'), reason: text }),
  z.object({ kind: z.literal('localMonitorAbsent'), server }),
  z.object({ kind: z.literal('localMonitorLate'), localMonitor: monitor }),
  z.object({ kind: z.literal('localMonitorRefused'), refusal: actionRefusalSchema }),
  z.object({ kind: z.literal('leaderLost') }),
  z.object({ kind: z.literal('notPromoted'), server }),
]);

export const muteCauseSchema: z.ZodMiniType<MuteCause> = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('diskFailed'), reason: text }),
  z.object({ kind: z.literal('diskStuck') }),
  z.object({ kind: z.literal('noState') }),
  z.object({ kind: z.literal('notMember') }),
]);

export const voteRefusalSchema: z.ZodMiniType<VoteRefusal> = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('muted'), cause: muteCauseSchema }),
  z.object({ kind: z.literal('notVoter'), candidate: monitor }),
  z.object({ kind: z.literal('epochPromised'), epoch, to: z.nullable(monitor) }),
  z.object({ kind: z.literal('masterUnfenced'), master: server }),
  z.object({ kind: z.literal('leasePromised'), localMonitor: monitor, leftMs: timeMs }),
  z.object({ kind: z.literal('leaseForgotten'), leftMs: timeMs }),
  z.object({ kind: z.literal('masterUp'), master: server }),
  z.object({ kind: z.literal('masterDown'), master: server }),
  z.object({ kind: z.literal('failoversPaused'), leftMs: timeMs }),
  z.object({ kind: z.literal('busy') }),
]);

const of = <K extends Outcome['kind'], F extends z.core.$ZodLooseShape>(kind: K, fields: F) =>
  z.object({ kind: z.literal(kind), ...fields });

/** The type makes a missing outcome kind a compile error. */
const OUTCOMES: { readonly [K in Outcome['kind']]: z.ZodMiniType<Extract<Outcome, { readonly kind: K }>> } = {
  masterSwitched: of('masterSwitched', { master: server, former: z.nullable(server), followers: list(server) }),
  orderSet: of('orderSet', { order: list(server), master: server, isNew: z.boolean() }),
  masterSettled: of('masterSettled', { master: server }),
  masterUp: of('masterUp', { master: server, server }),
  restoreSet: of('restoreSet', { restore: z.nullable(restoreSchema) }),
  restoreConflict: of('restoreConflict', { restore: z.nullable(restoreSchema) }),
  pauseSet: of('pauseSet', { pause: z.nullable(pauseSchema) }),
  membersSet: of('membersSet', { servers: list(server), voters: list(monitor) }),
  memberSettled: of('memberSettled', { change: z.enum(['add', 'remove']), member: server }),
  stored: of('stored', { revision: count }),
  revisionConflict: of('revisionConflict', { revision: count }),
  levelTooLow: of('levelTooLow', { level: count }),
  levelUnsupported: of('levelUnsupported', { level: count, monitors: list(monitor) }),
  notMember: of('notMember', { monitor, group: name, voters: list(monitor) }),
  onlyWatched: of('onlyWatched', { group: name }),
  noHostNamed: of('noHostNamed', {}),
  duplicateServer: of('duplicateServer', { server }),
  serverUnknown: of('serverUnknown', { server, servers: list(server) }),
  serversMissing: of('serversMissing', { servers: list(server) }),
  memberUnknown: of('memberUnknown', { member: server, members: z.array(server).check(z.maxLength(2 * MAX_MEMBERS)) }),
  duplicateHost: of('duplicateHost', { other: server }),
  changeEnding: of('changeEnding', {}),
  failoverUnderway: of('failoverUnderway', {}),
  otherRequest: of('otherRequest', { change: changeSchema }),
  otherChangeFinished: of('otherChangeFinished', {}),
  resetWaits: of('resetWaits', { waitMs: timeMs }),
  hostAlive: of('hostAlive', { member: server }),
  noServerLeft: of('noServerLeft', {}),
  otherLeader: of('otherLeader', {}),
  masterSuspect: of('masterSuspect', { master: server }),
  masterDown: of('masterDown', { master: server }),
  masterDownInPause: of('masterDownInPause', { master: server }),
  fixedMasterDown: of('fixedMasterDown', { master: server }),
  tooManyRequests: of('tooManyRequests', {}),
  monitorMuted: of('monitorMuted', { monitor, cause: muteCauseSchema }),
  noQuorum: of('noQuorum', { counts: list(voterCount) }),
  notElected: of('notElected', { refusals: list(z.object({ voter: monitor, refusal: voteRefusalSchema })) }),
  membersNotAgreed: of('membersNotAgreed', {}),
  majorityLost: of('majorityLost', {}),
  votersAbsent: of('votersAbsent', { count: voterCount }),
  noMaster: of('noMaster', {}),
  onlyServer: of('onlyServer', { server }),
  noReplica: of('noReplica', {
    forceCandidate: z.optional(server),
    replicas: list(z.object({ server, unfit: z.nullable(unfit) })),
  }),
  noReplicaLeft: of('noReplicaLeft', {}),
  promotionFailed: of('promotionFailed', { server }),
  powerFenceFailed: of('powerFenceFailed', { server, target: server, abortCause }),
  masterNotStopped: of('masterNotStopped', { master: server, forceCandidate: z.nullable(server) }),
  serverSilent: of('serverSilent', { server }),
  serverUnfit: of('serverUnfit', { server, unfit }),
  writesWouldEnd: of('writesWouldEnd', { servers: list(z.object({ server, cause: writeRefusalSchema })) }),
  memberIsMaster: of('memberIsMaster', { master: server, others: list(server) }),
  groupTooLarge: of('groupTooLarge', { max: count }),
  masterFixed: of('masterFixed', {}),
  serverUnmonitored: of('serverUnmonitored', { server }),
  tooFewAcknowledgers: of('tooFewAcknowledgers', { acknowledgements: count, left: count }),
  noDataQuorum: of('noDataQuorum', { server, acknowledgements: count, behind: list(server) }),
  stillAcknowledging: of('stillAcknowledging', { server, master: server }),
  tooFewReplicas: of('tooFewReplicas', { min: count, left: count }),
  quorumTooHigh: of('quorumTooHigh', { quorum: count, left: count }),
  newMonitorSilent: of('newMonitorSilent', { monitor, by: monitor }),
  newMonitorMuted: of('newMonitorMuted', { monitor, cause: muteCauseSchema }),
  newMonitorForeign: of('newMonitorForeign', { monitor }),
  newServerFaulty: of('newServerFaulty', { server, detail: text }),
  newServerSilent: of('newServerSilent', { server }),
  newServerFollowed: of('newServerFollowed', { server, replicas: list(server) }),
  late: of('late', {}),
  coordinatorTimeout: of('coordinatorTimeout', { coordinator: monitor }),
  coordinatorAbstains: of('coordinatorAbstains', { coordinator: monitor, leftMs: timeMs }),
  coordinatorLost: of('coordinatorLost', { coordinator: monitor }),
  localMonitorSilent: of('localMonitorSilent', { localMonitor: monitor, by: monitor }),
  rollbackTimeout: of('rollbackTimeout', { master: server }),
  paused: of('paused', {}),
  unanswered: of('unanswered', {}),
  rolledBack: of('rolledBack', { master: server, abortCause }),
};

export const outcomeSchema: z.ZodMiniType<Outcome> = z.union(Object.values(OUTCOMES));
