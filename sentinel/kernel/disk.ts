// Keeps the record on disk, and keeps a monitor from voting while its record is missing, stale or unwritable.

import { promiseMs } from '../model/config.js';
import { compareGroupStates, type DurableRecord } from '../model/group-state.js';
import type { Epoch, MonitorId } from '../model/ids.js';
import type { Heartbeat } from '../model/message.js';
import { majorityOf, peersNeededToRecover } from '../model/quorum.js';
import type { MuteCause } from '../model/request.js';
import { isMember, votersOf } from './electorate.js';
import type { Kernel, KernelView } from './state.js';

/** The part of the record that the kernel stores for the policy, and never reads. */
export type Annotations = Partial<Pick<DurableRecord, 'highWaterMark' | 'highestTimeline' | 'pausedMs'>>;

/** Why this monitor could not keep a promise, or null. */
export function whyMuted({ muted, isRecovering }: KernelView): MuteCause | null {
  return muted ?? (isRecovering ? { kind: 'noState' } : null);
}

/**
 * Updates the record. Promises sent afterwards wait until it is on disk (`pipeline.ts`). While the disk is failing, the
 * change stays in memory, is promised to nobody, and is written by the next retry.
 *
 * The first record already includes the lease length, so that no lease has to wait for it. A monitor that is recovering
 * lost state writes nothing: after a restart it would mistake that record for everything it ever promised.
 */
export function save(kernel: Kernel, change: Partial<DurableRecord>): void {
  const longestLeaseMs = Math.max(kernel.record.longestLeaseMs, promiseMs(kernel.config));
  kernel.record = { ...kernel.record, longestLeaseMs, ...change };
  if (kernel.muted === null) persist(kernel);
}

export function persist(kernel: Kernel): void {
  if (kernel.isRecovering) return;
  kernel.writing = kernel.record;
  kernel.effects.push({ kind: 'persist', record: kernel.record });
}

/** The annotations reach the disk with the next record. */
export function annotate(kernel: Kernel, annotations: Annotations): void {
  kernel.record = { ...kernel.record, ...annotations };
}

/** After a disk failure, voting resumes once the latest promises are on disk. */
export function onPersisted(kernel: Kernel, written: DurableRecord): void {
  const { record } = kernel;
  kernel.durable = written;
  if (kernel.writing === written) kernel.writing = null;
  if (kernel.muted === null) return;
  const isSameVote = written.promised === record.promised && written.votedFor === record.votedFor;
  const isSameGroupState = compareGroupStates(written.groupState, record.groupState) === 0;
  if (!isSameVote || !isSameGroupState || written.longestLeaseMs !== record.longestLeaseMs) return;
  kernel.muted = null;
  kernel.isHeartbeatDue = true;
}

export function onPersistFailed(kernel: Kernel, reason: string): void {
  kernel.isHeartbeatDue ||= kernel.muted === null;
  kernel.muted = { kind: 'diskFailed', reason };
  kernel.writing = null;
}

/** The record is older than one that a peer remembers, so the monitor recovers as if it had none. */
export function distrustRecord(kernel: Kernel): void {
  kernel.isRecovering = true;
  kernel.isHeartbeatDue = true;
}

/** What a peer has said since this monitor lost its state. */
export type PeerReport = Pick<Heartbeat, 'version' | 'promised' | 'longestLeaseMs'>;

/**
 * A monitor without persistent state may have voted in an earlier run. Before voting again it must hear from enough
 * voters to intersect every majority that it may have been part of, and promise at least their highest epoch. A voter
 * with a later group state does not count yet, because that may name other voters.
 */
export function recover(kernel: Kernel, reports: ReadonlyMap<MonitorId, PeerReport>): void {
  const { config, record, promises } = kernel;
  const voters = votersOf(kernel);
  const heard = voters
    .flatMap((voter) => (voter === config.self ? [] : (reports.get(voter) ?? [])))
    .filter(({ version }) => compareGroupStates(version, record.groupState) <= 0);
  const isOutside = !isMember(kernel, config.self);
  const needed = isOutside ? majorityOf(voters.length) : peersNeededToRecover(voters.length);
  if (!kernel.isRecovering || heard.length < needed) return;
  const promised = Math.max(record.promised, ...heard.map((report) => report.promised)) as Epoch;
  kernel.isRecovering = false;
  kernel.isHeartbeatDue = true;
  // If no epoch was ever promised, there was no group state and so no lease. A former member owes nothing either: the
  // group adds it again only after its old promises have expired.
  const isFree = promised === 0 || isOutside;
  const owedMs = isFree ? 0 : Math.max(0, ...heard.map(({ longestLeaseMs }) => longestLeaseMs));
  promises.owedUntilMs = isFree ? kernel.now : Math.max(promises.owedUntilMs, kernel.startedAtMs + owedMs);
  const votedFor = promised > record.promised ? null : record.votedFor;
  // After another restart the monitor must wait just as long.
  save(kernel, { promised, votedFor, longestLeaseMs: Math.max(record.longestLeaseMs, promiseMs(config), owedMs) });
}
