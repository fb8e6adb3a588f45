// Keeps an engine informed of the lease and the group state.

import {
  detachmentHere,
  holdsLease,
  leaseEndMs,
  leavingServer,
  mayHaveUnfenced,
  serversOf,
  votersOf,
  type State,
  type GroupState,
} from '../../sentinel/index.js';
import type { Engine } from '../engines/contract/engine.js';

/** Call the result after each step. It always reports the lease, and reports the group when it has changed. */
export function engineNotifier(engine: Engine): (state: State) => void {
  let notified: GroupState | null | undefined;
  let wasWitness = false;
  let notifiedTimeline: number | undefined;
  return (state) => {
    const { groupState, highestTimeline } = state.record;
    const untilMs = holdsLease(state) ? leaseEndMs(state) : 0;
    engine.noteLease?.({ untilMs, hasGroupState: groupState !== null, mayHaveUnfenced: mayHaveUnfenced(state) });
    const detachment = detachmentHere(state);
    if (groupState === notified && wasWitness === (detachment !== null) && highestTimeline === notifiedTimeline) return;
    notifiedTimeline = highestTimeline;
    notified = groupState;
    wasWitness = detachment !== null;
    const leaving = leavingServer(state);
    const master = groupState?.phase === 'stable' ? groupState.master : null;
    engine.noteGroup?.({
      servers: serversOf(state),
      voters: votersOf(state),
      ...(leaving && { leaving }),
      master,
      ...(detachment && { detachment }),
      ...(highestTimeline === undefined ? {} : { highestTimeline }),
    });
  };
}
