import fc from 'fast-check';
import { MAX_ANCESTORS, epoch, monitorId, serverId, type Message } from '../../../../sentinel/index.js';
import { joinAddress } from '../../../../src/platform/endpoint/host-port.js';

const count = fc.nat({ max: Number.MAX_SAFE_INTEGER });
const anEpoch = count.map(epoch);
const name = fc.string({ minLength: 1, maxLength: 30, unit: 'grapheme' });
const host = fc.oneof(fc.ipV4(), fc.ipV6(), fc.domain());
const address = fc.tuple(host, fc.integer({ min: 1, max: 65_535 })).map(([at, port]) => joinAddress(at, port));
const server = address.map(serverId);
const monitor = address.map(monitorId);
const text = fc.string({ maxLength: 60, unit: 'grapheme' });
const orNull = <T>(of: fc.Arbitrary<T>): fc.Arbitrary<T | null> => fc.option(of, { nil: null });
const timeMs = fc.double({ min: 0, max: 8e15, noNaN: true }).map((ms) => Math.abs(ms));

const position = fc.record({
  lineage: name,
  offset: count,
  ancestors: fc.array(fc.record({ lineage: name, forkOffset: count }), { maxLength: MAX_ANCESTORS }),
});
const members = {
  order: fc.array(server, { maxLength: 5 }),
  voters: fc.array(monitor, { maxLength: 5 }),
  former: fc.array(fc.record({ monitor: orNull(monitor), server: orNull(server), atUnixMs: timeMs }), {
    maxLength: 3,
  }),
};
const groupState = fc.record({
  epoch: anEpoch,
  version: count,
  phase: fc.constantFrom('stable', 'promoting', 'switchover'),
  master: server,
  target: orNull(server),
  ...members,
  pause: orNull(fc.record({ forMs: count, untilUnixMs: timeMs, reason: text })),
  next: orNull(fc.record(members)),
  firstPosition: position,
  isDisarmed: fc.constant(true),
  sinceUnixMs: timeMs,
});
const view = fc.record({
  server,
  evidence: orNull(fc.constantFrom('refused', 'silent', 'loading', 'fenced', 'unfence-failed', 'role-mismatch')),
  isDown: fc.boolean(),
  role: orNull(fc.constantFrom('master', 'replica')),
  follows: orNull(server),
  isLinked: fc.boolean(),
  isSyncing: fc.boolean(),
  refusal: orNull(fc.constantFrom('cannot-save', 'memory-full', 'few-replicas')),
  priority: orNull(count),
  position: orNull(position),
  fault: orNull(fc.constantFrom('wrong-password', 'no-permission', 'other-engine', 'too-old')),
  faultDetail: orNull(text),
  answeredAgoMs: orNull(timeMs),
  divergence: orNull(
    fc.oneof(
      fc.record({ kind: fc.constant('underway'), percent: orNull(count) }),
      fc.record({ kind: fc.constant('failed'), reason: text }),
    ),
  ),
});
const member = { monitor: orNull(monitor), server: orNull(server) };
const change = fc.oneof(
  fc.record({ kind: fc.constant('order'), order: fc.array(server, { maxLength: 5 }) }),
  fc.record({ kind: fc.constant('failover'), acceptLossBytes: count }),
  fc.record({ kind: fc.constant('add'), ...member, before: orNull(server) }),
  fc.record({ kind: fc.constant('remove'), ...member }),
);
const addressNote = fc.record({
  kind: fc.constantFrom('virtualAddressProblem', 'virtualAddressWarning', 'virtualAddressIncident'),
  host: text,
  reason: text,
});
const muted = fc.oneof(
  fc.record({ kind: fc.constant('diskFailed'), reason: text }),
  fc.record({ kind: fc.constantFrom('diskStuck', 'noState', 'notMember') }),
);
const leftMs = timeMs;
const refusal = fc.oneof(
  fc.record({ kind: fc.constant('muted'), cause: muted }),
  fc.record({ kind: fc.constant('notVoter'), candidate: monitor }),
  fc.record({ kind: fc.constant('epochPromised'), epoch: anEpoch, to: orNull(monitor) }),
  fc.record({ kind: fc.constantFrom('masterUnfenced', 'masterUp', 'masterDown'), master: server }),
  fc.record({ kind: fc.constant('leasePromised'), localMonitor: monitor, leftMs }),
  fc.record({ kind: fc.constant('leaseForgotten'), leftMs }),
  fc.record({ kind: fc.constant('busy') }),
);
const outcome = fc.oneof(
  fc.record({ kind: fc.constantFrom('late', 'changeEnding', 'noMaster') }),
  fc.record({ kind: fc.constant('otherRequest'), change }),
  fc.record({ kind: fc.constant('masterNotStopped'), master: server, forceCandidate: orNull(server) }),
  fc.record({
    kind: fc.constant('notElected'),
    refusals: fc.array(fc.record({ voter: monitor, refusal }), { maxLength: 3 }),
  }),
  fc.record({
    kind: fc.constant('masterSwitched'),
    master: server,
    former: orNull(server),
    followers: fc.array(server, { maxLength: 5 }),
  }),
);

const action = fc.oneof(
  fc.record({ kind: fc.constant('promote'), server, isReturn: fc.boolean() }),
  fc.record({ kind: fc.constant('follow'), server, master: server, keepsClients: fc.boolean() }),
  fc.record({ kind: fc.constant('hold'), server, timeoutMs: timeMs }),
  fc.record({ kind: fc.constant('resume'), server, disconnectsClients: fc.boolean() }),
);
const result = fc.oneof(
  fc.record({ isDone: fc.constant(true), position: orNull(position) }),
  fc.record({ isDone: fc.constant(false), reason: text }),
);

const actionRefusal = fc.oneof(
  fc.record({ kind: fc.constant('notLocalMonitor'), monitor }),
  fc.record({ kind: fc.constantFrom('epochImpossible', 'epochPromised'), epoch: anEpoch }),
  fc.record({ kind: fc.constant('tooLate') }),
);

/** Every kind of message, with random contents. */
export const aMessage: fc.Arbitrary<Message> = fc.oneof(
  fc.record({
    kind: fc.constant('heartbeat'),
    seq: count,
    everyMs: timeMs,
    echoes: fc.array(fc.record({ monitor: monitor, seq: count, heldMs: timeMs, durableEpoch: anEpoch }), {
      maxLength: 4,
    }),
    diskMs: timeMs,
    withdrawals: count,
    promised: anEpoch,
    durableEpoch: anEpoch,
    version: orNull(fc.record({ epoch: anEpoch, version: count })),
    master: orNull(server),
    leads: orNull(anEpoch),
    views: fc.array(view, { maxLength: 4 }),
    lease: orNull(fc.record({ lengthMs: fc.nat(600_000) })),
    longestLeaseMs: fc.nat(600_000),
    promise: orNull(fc.record({ localMonitor: monitor, leftMs: timeMs })),
    abstainsMs: timeMs,
    highWaterMark: orNull(position),
    heldMs: orNull(timeMs),
    obstacle: orNull(text),
    virtualAddressNotes: fc.array(addressNote, { maxLength: 3 }),
    muted: orNull(muted),
  }),
  fc.record({
    kind: fc.constant('linkHeartbeat'),
    seq: count,
    withdrawals: count,
    load: fc.record({ lateMs: timeMs, backlogMs: timeMs, postponedMs: timeMs }),
  }),
  fc.record({ kind: fc.constant('linkAck'), seq: count, withdrawals: count }),
  fc.record({ kind: fc.constant('withdrawal'), group: name, withdrawals: count }),
  fc.record({ kind: fc.constant('groupState'), groupState }),
  fc.record({ kind: fc.constant('invite'), monitor: monitor }),
  fc.record({ kind: fc.constant('leased'), seq: count }),
  fc.record({ kind: fc.constant('release'), seq: count }),
  fc.record({
    kind: fc.constant('voteRequest'),
    epoch: anEpoch,
    purpose: fc.constantFrom('failover', 'change'),
    groupState: orNull(groupState),
  }),
  fc.record({
    kind: fc.constant('vote'),
    epoch: anEpoch,
    isGranted: fc.boolean(),
    refusal: orNull(refusal),
    freeInMs: fc.double({ min: 0, max: 3_600_000, noNaN: true }).map((ms) => Math.abs(ms)),
    promised: anEpoch,
    groupState: orNull(groupState),
    highWaterMark: orNull(position),
  }),
  fc.record({ kind: fc.constant('write'), groupState }),
  fc.record({
    kind: fc.constant('written'),
    epoch: anEpoch,
    version: count,
    isStored: fc.boolean(),
    promised: anEpoch,
  }),
  fc.record({
    kind: fc.constant('actionRequest'),
    epoch: anEpoch,
    seq: count,
    heard: fc.record({ seq: count, agoMs: timeMs }),
    withinMs: timeMs,
    action,
  }),
  fc.record({ kind: fc.constant('actionResult'), epoch: anEpoch, seq: count, result }),
  fc.record({ kind: fc.constant('actionRefused'), epoch: anEpoch, seq: count, refusal: actionRefusal }),
  fc.record({ kind: fc.constant('request'), id: name, change }),
  fc.record({ kind: fc.constant('response'), id: name, outcome }),
  fc.record({
    kind: fc.constant('observation'),
    views: fc.array(view, { maxLength: 3 }),
    master: orNull(fc.record({ server, version: count, sinceUnixMs: timeMs })),
  }),
) as fc.Arbitrary<Message>;

/** The smallest message, for tests that need any message. */
export const INVITE: Message = { kind: 'invite', monitor: monitorId('10.0.0.5:26379') };
