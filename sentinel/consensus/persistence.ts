// Prevents a monitor from voting while its persistent state is missing, stale or unwritable, and recovers from that.

import { compareGroupStates, type DurableRecord } from '../model/group-state.js';
import type { Epoch, MonitorId } from '../model/ids.js';
import type { Heartbeat } from '../model/message.js';
import { isMember, kernel, type PeerReport } from '../kernel/index.js';
import { emitEvent, type State } from '../state/state.js';
import { isDue } from '../state/timers.js';
import { isPresent } from '../members/presence.js';
import { electionMs, leaderTimeoutMs, noteWritten } from '../links/pace.js';
import { isImpossible } from './epoch-check.js';

const PERSIST_RETRY_MS = 1000;

/** Lets the kernel recover from the loss of the persistent state, by what the voters that are present have said. */
export function maybeRecoverState(state: State): void {
  if (!state.isRecovering) return;
  const reports = new Map<MonitorId, PeerReport>();
  for (const [monitor, { heartbeat: beat }] of state.peers) {
    if (beat === null || !isMember(state, monitor) || !isPresent(state, monitor)) continue;
    reports.set(monitor, { ...beat, promised: Math.max(beat.promised, reportedBefore(state, beat)) as Epoch });
  }
  // A candidate that received this monitor's vote just before the state was lost may still be campaigning.
  const hasEpochs = [state.record, ...reports.values()].some(({ promised }) => promised > 0);
  if (!hasEpochs || isDue(state, 'abstention', state.startedAtMs + electionMs(state))) kernel.recover(state, reports);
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
    kernel.distrustRecord(state);
    const epochs = { remembered: reported, promised: record.promised };
    emitEvent(state, { kind: 'stateOutdated', monitor: config.self, by: from, ...epochs });
  }
  const isSameVersion = version !== null && compareGroupStates(record.groupState, version) === 0;
  if (isSameVersion && master !== (record.groupState?.master ?? null)) state.disputed = { by: from, atMs: state.now };
}

/** The highest promised epoch that this monitor ever reported to the peer as durable. */
function reportedBefore(state: State, { echoes }: Heartbeat): number {
  const reported = echoes.find(({ monitor }) => monitor === state.config.self)?.durableEpoch ?? (0 as Epoch);
  return isImpossible(state, reported) ? 0 : reported;
}

/** After a failed write, the monitor makes no promises until the disk recovers. */
export function onPersistFailed(state: State, reason: string): void {
  const cause = { kind: 'diskFailed', reason } as const;
  if (state.muted === null) emitEvent(state, { kind: 'monitorMuted', monitor: state.config.self, cause });
  noteWritten(state);
  kernel.onPersistFailed(state, reason);
  state.nextPersistAtMs = state.now + PERSIST_RETRY_MS;
}

/** Records what is durable. After a disk failure, voting resumes once the latest record is on disk. */
export function onPersisted(state: State, written: DurableRecord): void {
  const isVoteForOther = written.promised > state.durable.promised && written.votedFor !== state.config.self;
  // A rival does not campaign again while it believes that this vote is still being written.
  if (written.promised > state.durable.promised && state.leadership.state === 'idle' && !isVoteForOther)
    state.isHeartbeatDue = true;
  const wasMuted = state.muted !== null;
  noteWritten(state);
  kernel.onPersisted(state, written);
  if (isVoteForOther) state.standDownUntilMs = state.now + leaderTimeoutMs(state);
  state.nextPersistAtMs = state.muted === null ? null : state.now;
  if (wasMuted && state.muted === null) emitEvent(state, { kind: 'monitorUnmuted', monitor: state.config.self });
}

export function maybeRetryPersist(state: State): void {
  if (state.nextPersistAtMs === null || state.now < state.nextPersistAtMs) return;
  state.nextPersistAtMs = state.now + PERSIST_RETRY_MS;
  kernel.persist(state);
}
