// Keeps an engine informed of the lease and the group state.

import {
  acknowledgementsOf,
  detachmentHere,
  holdsLease,
  leaseEndMs,
  leaseInUse,
  leavingServer,
  mayHaveUnfenced,
  serversOf,
  votersOf,
  type CoreConfig,
  type State,
  type GroupState,
} from '../../../sentinel/index.js';
import type { Engine } from '../../engines/contract/engine.js';

/** Call the result after each step. It always reports the lease, and reports the group when it or the settings have changed. */
export function engineNotifier(engine: Engine): (state: State) => void {
  let notified: GroupState | null | undefined;
  let notifiedConfig: CoreConfig | undefined;
  let wasWitness = false;
  let wasStale = true;
  let notifiedTimeline: number | undefined;
  return (state) => {
    const { groupState, highestTimeline } = state.record;
    const untilMs = holdsLease(state) ? leaseEndMs(state) : 0;
    const lengthMs = leaseInUse(state).lengthMs;
    engine.noteLease?.({
      untilMs,
      lengthMs,
      longestMs: state.record.longestLeaseMs,
      hasGroupState: groupState !== null,
      mayHaveUnfenced: mayHaveUnfenced(state),
    });
    const detachment = detachmentHere(state);
    const mayBeStale = !holdsLease(state);
    const isKnown = groupState === notified && state.config === notifiedConfig && mayBeStale === wasStale;
    if (isKnown && wasWitness === (detachment !== null) && highestTimeline === notifiedTimeline) return;
    notifiedConfig = state.config;
    notifiedTimeline = highestTimeline;
    notified = groupState;
    wasStale = mayBeStale;
    wasWitness = detachment !== null;
    const leaving = leavingServer(state);
    const master = groupState?.phase === 'stable' ? (groupState.master ?? null) : null;
    engine.noteGroup?.({
      servers: serversOf(state),
      voters: votersOf(state),
      ...(leaving && { leaving }),
      master,
      ...(detachment && { detachment }),
      ...(highestTimeline === undefined ? {} : { highestTimeline }),
      policy: {
        acknowledgements: acknowledgementsOf(state).required,
        mayBeStale,
        leaseMs: state.config.lease.lengthMs,
        ...(state.config.isKillForbidden === true && { isKillForbidden: true }),
      },
    });
  };
}
