// Prevents a monitor from voting while its persistent state is missing, stale or unwritable, and recovers from that.

import { isImpossible } from './epoch-check.js';
import { promiseMs } from '../model/config.js';
import type { Epoch, MonitorId } from '../model/ids.js';
import { isMember, isPresent, votersOf } from '../members/members.js';
import type { Heartbeat } from '../model/message.js';
import { electionMs, noteWritten, leaderTimeoutMs } from '../members/pace.js';
import { majorityOf, peersNeededToRecover } from '../model/quorum.js';
import type { DurableRecord } from '../model/record.js';
import { emitEvent, save, persistRecord, type State } from '../state/state.js';
import { compareGroupStates } from '../model/group-state.js';

const PERSIST_RETRY_MS = 1000;

/**
 * A monitor without persistent state may have voted in an earlier run. Before voting again it must hear from enough
 * voters to intersect every majority that it may have been part of, and promise at least their highest epoch. It learns
 * their group state first, because its configuration may list former voters.
 */
export function maybeRecoverState(state: State): void {
  if (!state.isRecovering) return;
  const voters = votersOf(state);
  const heard = voters.filter((voter) => voter !== state.config.self && isRecoverySource(state, voter));
  const isOutside = !isMember(state, state.config.self);
  if (heard.length < (isOutside ? majorityOf(voters.length) : peersNeededToRecover(voters.length))) return;
  const beats = heard.flatMap((voter) => state.peers.get(voter)?.heartbeat ?? []);
  const promised = Math.max(
    state.record.promised,
    ...beats.map((beat) => Math.max(beat.promised, reportedBefore(state, beat))),
  );
  // A candidate that received this monitor's vote just before the state was lost may still be campaigning.
  if (promised > 0 && state.now - state.startedAtMs < electionMs(state)) return;
  state.isRecovering = false;
  state.isHeartbeatDue = true;
  // If no epoch was ever promised, there was no group state and so no lease. A former member owes nothing either: the
  // group adds it again only after its old promises have expired.
  const owedMs = Math.max(...beats.map(({ longestLeaseMs }) => longestLeaseMs));
  const isFree = promised === 0 || isOutside;
  state.lease.owedUntilMs = isFree ? state.now : Math.max(state.lease.owedUntilMs, state.startedAtMs + owedMs);
  const { record } = state;
  const votedFor = promised > record.promised ? null : record.votedFor;
  // After another restart the monitor must wait just as long.
  const longestLeaseMs = Math.max(record.longestLeaseMs, promiseMs(state.config), isFree ? 0 : owedMs);
  save(state, { promised: promised as Epoch, votedFor, longestLeaseMs });
}

/**
 * Whether the voter is present and has no later group state than this monitor. A later group state may name other
 * voters.
 */
function isRecoverySource(state: State, voter: MonitorId): boolean {
  const version = state.peers.get(voter)?.heartbeat?.version ?? null;
  return isPresent(state, voter) && compareGroupStates(version, state.record.groupState) <= 0;
}

/**
 * Detects a state file or host restored from an old copy. If a peer remembers a later promise, this monitor recovers as
 * if it had no state. If it has already acted on the stale state, two group states may share a version, which only an
 * operator can resolve.
 */
export function checkForStaleState(state: State, from: MonitorId, beat: Heartbeat): void {
  const { master, version } = beat;
  const { config, record } = state;
  const reported = reportedBefore(state, beat);
  if (reported > record.promised && !state.isRecovering) {
    state.isRecovering = true;
    state.isHeartbeatDue = true;
    const epochs = { remembered: reported, promised: record.promised };
    emitEvent(state, { kind: 'stateOutdated', monitor: config.self, by: from, ...epochs });
  }
  if (
    compareGroupStates(record.groupState, version) === 0 &&
    record.groupState !== null &&
    master !== record.groupState.master
  ) {
    state.disputed = { by: from, atMs: state.now };
  }
}

/** The highest promised epoch that this monitor ever reported to the peer as durable. */
function reportedBefore(state: State, { echoes }: Heartbeat): number {
  const reported = echoes.find(({ monitor }) => monitor === state.config.self)?.durableEpoch ?? (0 as Epoch);
  return isImpossible(state, reported) ? 0 : reported;
}

/** After a failed write, the monitor makes no promises until the disk recovers. */
export function onPersistFailed(state: State, reason: string): void {
  const cause = { kind: 'diskFailed', reason } as const;
  if (state.muted === null) {
    state.isHeartbeatDue = true;
    emitEvent(state, { kind: 'monitorMuted', monitor: state.config.self, cause });
  }
  noteWritten(state, null);
  state.muted = cause;
  state.nextPersistAtMs = state.now + PERSIST_RETRY_MS;
}

/** Records what is durable. After a disk failure, voting resumes once the latest record is on disk. */
export function onPersisted(state: State, written: DurableRecord): void {
  const isVoteForOther = written.promised > state.durable.promised && written.votedFor !== state.config.self;
  // A rival does not campaign again while it believes that this vote is still being written.
  if (written.promised > state.durable.promised && state.leadership.state === 'idle' && !isVoteForOther)
    state.isHeartbeatDue = true;
  state.durable = written;
  noteWritten(state, written);
  if (isVoteForOther) state.standDownUntilMs = state.now + leaderTimeoutMs(state);
  if (state.muted === null) return;
  if (!isSamePromise(written, state.record)) {
    state.nextPersistAtMs = state.now;
    return;
  }
  state.muted = null;
  state.nextPersistAtMs = null;
  state.isHeartbeatDue = true;
  emitEvent(state, { kind: 'monitorUnmuted', monitor: state.config.self });
}

export function maybeRetryPersist(state: State): void {
  if (state.nextPersistAtMs === null || state.now < state.nextPersistAtMs) return;
  state.nextPersistAtMs = state.now + PERSIST_RETRY_MS;
  persistRecord(state);
}

/** Whether both records hold the same promises. The high-water mark is ignored, because the persisted one may lag. */
function isSamePromise(a: DurableRecord, b: DurableRecord): boolean {
  const isSameVote = a.promised === b.promised && a.votedFor === b.votedFor;
  const isSameGroupState =
    a.groupState === b.groupState ||
    (a.groupState !== null && b.groupState !== null && compareGroupStates(a.groupState, b.groupState) === 0);
  return isSameVote && isSameGroupState && a.longestLeaseMs === b.longestLeaseMs;
}
