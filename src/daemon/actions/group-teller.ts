import { holdsLease, leaseEndMs, serversOf, votersOf } from '../../../sentinel/index.js';
import type { State, Table } from '../../../sentinel/index.js';
import type { Engine } from '../../engines/contract/engine.js';

/** The function to call after each step. It tells the engine of the group at first, and whenever the table or the lease has changed. */
export function groupTeller(engine: Engine): (state: State) => void {
  let told: Table | null | undefined;
  return (state) => {
    const { table } = state.record;
    engine.noteLease?.({ untilMs: holdsLease(state) ? leaseEndMs(state) : 0, age: ageOf(table) });
    if (table === told) return;
    told = table;
    const master = table?.phase === 'stable' ? table.master : null;
    engine.noteGroup?.({ servers: serversOf(state), voters: votersOf(state), master });
  };
}

/** After a power cut a later epoch may use the last versions again, so an epoch counts for more than they do. */
function ageOf(table: Table | null): number {
  return table === null ? 0 : 10 * table.epoch + table.version;
}
