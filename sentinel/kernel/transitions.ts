// The complete list of the kernel's transitions. Two masters never accept writes, in whatever order and with whatever
// arguments the policy calls them. README.md has the proof, and what it assumes.

import type { MonitorId } from '../model/ids.js';
import type { LinkMessage } from '../model/message.js';
import { transition } from './invariants.js';
import type { Links, LinksView, StandingView } from './state.js';
import * as disk from './disk.js';
import * as electorate from './electorate.js';
import * as fences from './fence.js';
import * as lease from './lease.js';
import * as links from './links.js';
import * as promises from './promises.js';
import * as register from './register.js';
import * as votes from './votes.js';

// Facts. The policy passes each on as it has received it, or not at all.
export const passTime = transition((kernel, now: number) => void (kernel.now = Math.max(kernel.now, now)));
export const onPersisted = transition(disk.onPersisted);
export const onPersistFailed = transition(disk.onPersistFailed);
export const recover = transition(disk.recover);
export const noteRemoval = transition(electorate.noteRemoval);
export const onVote = transition(votes.onVote);
export const noteLeader = transition(votes.noteLeader);
export const onWrite = transition(register.onWrite);
export const onWritten = transition(register.onWritten);
export const learn = transition(register.learn);
export const onHeartbeat = transition(register.onHeartbeat);
export const onStopped = transition(register.onStopped);
export const onLeased = transition(lease.onLeased);
export const onRelease = transition(promises.onRelease);
export const standingOf = transition<[MonitorId, number], StandingView | null>(links.standingOf);
export const onFenceResult = transition(fences.onFenceResult);
export const onUnfenceResult = transition(fences.onUnfenceResult);
export const onExited = transition(fences.onExited);

// Proposals. The kernel refuses those that are unsafe.
export const annotate = transition(disk.annotate);
export const saveAnnotations = transition<[disk.Annotations], void>(disk.save);
export const persist = transition(disk.persist);
export const distrustRecord = transition(disk.distrustRecord);
export const campaign = transition(votes.campaign);
export const vote = transition(votes.vote);
export const takeOffice = transition(votes.takeOffice);
export const write = transition(register.write);
export const requestLease = transition(lease.requestLease);
export const applyRenewals = transition(lease.applyRenewals);
export const stopRequesting = transition(lease.stopRequesting);
export const releaseLease = transition(lease.releaseLease);
export const grantLease = transition(promises.grantLease);
export const stopRenewing = transition(promises.stopRenewing);
export const leaveLinks = transition(links.leaveLinks);
export const fence = transition(fences.fence);
export const unfence = transition(fences.unfence);
export const distrustFence = transition(fences.distrustFence);
export const wantDisarmed = transition(fences.wantDisarmed);

// An operator's decision, which replaces the proof.
export const impose = transition(register.impose);

// The links, which all groups share.
export function beginLinkHeartbeat(view: LinksView, now: number): number {
  return links.beginHeartbeat(view as Links, now);
}

export function onLinkMessage(view: LinksView, from: MonitorId, message: LinkMessage, now: number): links.LinkNews {
  return links.onLinkMessage(view as Links, from, message, now);
}

export function resetLink(view: LinksView, peer: MonitorId): void {
  links.resetLink(view as Links, peer);
}
