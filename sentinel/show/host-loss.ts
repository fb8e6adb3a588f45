import { currentBackoff, type Backoff } from '../detection/confirmation.js';
import { successors, whyExcluded } from '../detection/successor.js';
import type { Exclusion } from '../detection/selection.js';
import { linkedReplicas, type WriteStop } from '../fencing/write-stop.js';
import { hasQuorum, isPresent, localMonitorOf, minReplicas, serversOf } from '../members/members.js';
import { hostOf, type ServerId } from '../model/ids.js';
import type { VoterCount } from '../model/quorum.js';
import type { PauseNotice } from '../model/group-state.js';
import { pauseNotice } from '../state/pause.js';
import { healthOf } from '../state/server-health.js';
import type { State } from '../state/state.js';
import { voterCounts } from './voter-count.js';
import { withoutHost } from './without-host.js';

/** What follows if a host is lost. `stop`: why the master would refuse writes then; null when it would take them. */
export type HostLoss =
  | { readonly kind: 'masterStays' | 'masterReplaced'; readonly master: ServerId; readonly stop: WriteStop | null }
  /** The master is lost, and nobody can take its place. */
  | { readonly kind: 'noSuccessor'; readonly replicas: readonly ExcludedReplica[] }
  /** The master is lost, and `successor` could take its place, but an operator has paused automatic failovers. */
  | ({ readonly kind: 'paused'; readonly successor: ServerId } & PauseNotice)
  /** The master is lost, and its successor has to wait. */
  | ({ readonly kind: 'backoff' } & Backoff)
  /** `master`: it goes on without a quorum, because it has no lease; null when clients cannot write any more. */
  | { readonly kind: 'quorumLost'; readonly counts: readonly VoterCount[]; readonly master: ServerId | null };

/** A replica that cannot be promoted. */
export type ExcludedReplica = { readonly server: ServerId } & Exclusion;

/** What follows if the host is lost now. The group must be at rest, with this master. */
export function lossOf(state: State, master: ServerId, host: string): HostLoss {
  const after = withoutHost(state, host);
  const isMasterLost = hostOf(master) === host;
  if (after === null || !hasQuorum(after)) {
    const counts = after === null ? voterCounts(state).map((count) => ({ ...count, usable: 0 })) : voterCounts(after);
    return { kind: 'quorumLost', counts, master: isMasterLost || isLeased(state, master) ? null : master };
  }
  if (!isMasterLost) return { kind: 'masterStays', master, stop: stopOf(after, master) };
  const [successor] = successors(after);
  if (successor === undefined) return { kind: 'noSuccessor', replicas: excludedReplicas(after, master) };
  const pause = pauseNotice(after);
  if (pause !== null) return { kind: 'paused', successor, ...pause };
  const backoff = currentBackoff(after);
  if (backoff !== null) return { kind: 'backoff', ...backoff };
  return { kind: 'masterReplaced', master: successor, stop: stopOf(after, successor) };
}

/** Whether the master is fenced when its lease ends. */
function isLeased(state: State, master: ServerId): boolean {
  const localMonitor = localMonitorOf(state, master);
  return state.config.lease !== null && localMonitor !== null && isPresent(state, localMonitor);
}

function excludedReplicas(state: State, master: ServerId): readonly ExcludedReplica[] {
  return serversOf(state).flatMap((server) => {
    const exclusion = server === master ? null : whyExcluded(state, server);
    return exclusion === null ? [] : [{ server, ...exclusion }];
  });
}

/** Why `master` would refuse writes. The other replicas of the present master count as its replicas. */
function stopOf(state: State, master: ServerId): WriteStop | null {
  const { report } = healthOf(state, master);
  const refusal = report?.refusal ?? null;
  if (refusal !== null && refusal !== 'few-replicas') return { cause: refusal };
  // Without leases Quorate sets no such limit, and the engine of application processes has none.
  if (state.config.lease === null || report?.hasData === null) return null;
  const followers = linkedReplicas(state, state.record.groupState?.master ?? master);
  const linked = followers.filter((server) => server !== master).length;
  const needed = minReplicas(state);
  return linked < needed ? { cause: 'few-replicas', linked, needed } : null;
}
