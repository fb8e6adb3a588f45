import {
  detachmentHere,
  holdsLease,
  leaseEndMs,
  leavingServer,
  mayHaveOpened,
  serversOf,
  votersOf,
  type State,
  type Table,
} from '../../../sentinel/index.js';
import type { Engine } from '../../engines/contract/engine.js';

/** The function to call after each step. It tells the engine of the group at first, and whenever the table or the lease has changed. */
export function groupTeller(engine: Engine): (state: State) => void {
  let told: Table | null | undefined;
  let wasWitness = false;
  let toldTimeline: number | undefined;
  return (state) => {
    const { table, highestTimeline } = state.record;
    const untilMs = holdsLease(state) ? leaseEndMs(state) : 0;
    engine.noteLease?.({ untilMs, hasTable: table !== null, mayHaveOpened: mayHaveOpened(state) });
    const detachment = detachmentHere(state);
    if (table === told && wasWitness === (detachment !== null) && highestTimeline === toldTimeline) return;
    toldTimeline = highestTimeline;
    told = table;
    wasWitness = detachment !== null;
    const leaving = leavingServer(state);
    const master = table?.phase === 'stable' ? table.master : null;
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
