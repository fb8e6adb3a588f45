// Explains why a monitor rejected a vote or cannot vote, and which voters a quorum is missing.

import type { MuteCause, RefusedVote, VoteRefusal, VoterCount } from '../../sentinel/index.js';

/** Why a monitor cannot vote, without a full stop. */
export function muteText(cause: MuteCause): string {
  switch (cause.kind) {
    case 'diskFailed':
      return cause.reason;
    case 'diskStuck':
      return 'its disk has been unresponsive for more than ten seconds';
    case 'noState':
      return 'it has no state for this group yet';
    case 'notMember':
      return 'it is not a member of this group';
  }
}

/** Why a candidate was not elected, without a full stop. */
export function refusedVotesText(refusals: readonly RefusedVote[]): string {
  if (refusals.length === 0) return 'too few voters responded';
  return refusals.map(({ voter, refusal }) => `${voter} ${voteRefusalText(refusal)}`).join('; ');
}

/** Why a voter rejected a candidate; the voter is the subject of the sentence. */
export function voteRefusalText(refusal: VoteRefusal): string {
  switch (refusal.kind) {
    case 'muted':
      return `cannot vote: ${muteText(refusal.cause)}`;
    case 'notVoter':
      return `does not recognize ${refusal.candidate} as a voter of this group`;
    case 'epochPromised':
      return `promised epoch ${refusal.epoch} to ${refusal.to ?? 'its leader'}`;
    case 'masterUnfenced':
      return `is waiting because ${refusal.master} may still accept writes`;
    case 'leasePromised':
      return `has promised ${refusal.localMonitor} a lease that expires in ${refusal.leftMs} ms`;
    case 'leaseForgotten':
      return `was restarted, and may have promised a lease that expires in ${refusal.leftMs} ms`;
    case 'masterUp':
      return `does not consider ${refusal.master} down`;
    case 'masterDown':
      return `considers ${refusal.master} down`;
    case 'failoversPaused':
      return 'reports that automatic failovers are paused';
    case 'busy':
      return 'is busy with another change';
  }
}

export function voterCountText(counts: readonly VoterCount[]): string {
  return counts.map(countText).join('; for the membership change also: ');
}

function countText({ voters, needed, usable, missing, isFixedMaster }: VoterCount): string {
  if (isFixedMaster === true && missing.length > 0)
    return `${missing.join(', ')}, which alone votes for the fixed master, is unreachable`;
  const able = usable < voters - missing.length ? ' and able to vote' : '';
  const who = missing.length === 0 ? '' : `; missing: ${missing.join(', ')}`;
  return `${usable} of ${voters} monitors are reachable${able}, ${needed} are needed${who}`;
}
