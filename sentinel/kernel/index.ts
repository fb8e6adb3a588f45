// The safety kernel's interface: read-only queries, and under the name `kernel` the transitions that change its state.

import * as kernel from './transitions.js';

export { kernel };
export { whyMuted, type Annotations, type PeerReport } from './disk.js';
export { configuredQuorum, currentVoters, decidingVoters, electorates, guardedServer, isEnough } from './electorate.js';
export { isLocalServer, isMember, isSameElectorate, localMaster, localMonitorOf, localServer } from './electorate.js';
export { neededOf, ownRemoval, serversOf, soleVoterOf, votersOf } from './electorate.js';
export { mayDisarm, mayUnfence, watchdogCommandOf, type WatchdogCommand } from './fence.js';
export { createLink, createLinks, firstNumber } from './links.js';
export { endWrite, isPromise, newPipeline, pushEffects } from './pipeline.js';
export type { OutgoingEffect, Performer, Pipeline } from './pipeline.js';
export { abstainsUntilMs, canPromise, freeAtMs, isBoundByFormerVoters, leaseForbids, mayGrant } from './promises.js';
export { isCommitted, isCommittedInTerm, masterFence } from './register.js';
export { createKernel, send, type KernelView, type LinksView, type LinkView, type StandingView } from './state.js';
export { hasWon, haveVotersChanged, voteOf, whyNoVote } from './votes.js';
