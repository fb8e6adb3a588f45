// Explains why a monitor rejected a vote or cannot vote, and which voters a quorum is missing.

import type { MuteCause, RefusedVote, VoteRefusal, VoterCount } from '../../sentinel/index.js';

/** Why a monitor cannot vote, without a full stop. */
export function muteText(cause: MuteCause): string {
  switch (cause.kind) {
    case 'diskFailed':
      return cause.reason;
    case 'diskStuck':
      return 'its disk has not answered for more than ten seconds';
    case 'noState':
      return 'it has no memory of this group yet';
    case 'notMember':
      return 'it is not a member of this group';
  }
}

/** Why a candidate was not elected, without a full stop. */
export function refusedVotesText(refusals: readonly RefusedVote[]): string {
  if (refusals.length === 0) return 'too few voters answered';
  return refusals.map(({ voter, refusal }) => `${voter} ${voteRefusalText(refusal)}`).join('; ');
}

/** Why a voter does not vote for a candidate; the voter is the subject of the sentence. */
export function voteRefusalText(refusal: VoteRefusal): string {
  switch (refusal.kind) {
    case 'muted':
      return `cannot vote: ${muteText(refusal.cause)}`;
    case 'notVoter':
      return `does not know ${refusal.candidate} as a voter of this group`;
    case 'epochPromised':
      return `promised epoch ${refusal.epoch} to ${refusal.to ?? 'its leader'}`;
    case 'masterUnfenced':
      return `waits because ${refusal.master} may still take writes`;
    case 'leasePromised':
      return `has promised ${refusal.localMonitor} a lease, which ends in ${refusal.leftMs} ms`;
    case 'leaseForgotten':
      return `was restarted, and may have promised a lease that runs for ${refusal.leftMs} ms more`;
    case 'masterUnfenceable':
      return `waits because the lost master had no monitor that fences it, and may take writes for ${refusal.leftMs} ms more`;
    case 'masterUp':
      return `does not find ${refusal.master} down`;
    case 'masterDown':
      return `finds ${refusal.master} down`;
    case 'failoversPaused':
      return 'knows that automatic failovers are paused';
    case 'busy':
      return 'works on another change';
  }
}

/** The counts of the voters in words, for the refusal of a request and for the note about a missing quorum. */
export function voterCountText(counts: readonly VoterCount[]): string {
  return counts.map(countText).join('; during the change of members also: ');
}

function countText({ voters, needed, usable, missing }: VoterCount): string {
  const able = usable < voters - missing.length ? ' and able to vote' : '';
  const who = missing.length === 0 ? '' : `; missing: ${missing.join(', ')}`;
  return `${usable} of ${voters} monitors are present${able}, ${needed} are needed${who}`;
}
