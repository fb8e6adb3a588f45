import { serversOf, votersOf } from '../../../sentinel/index.js';
import type { State, Table } from '../../../sentinel/index.js';
import type { Engine } from '../../engines/contract/engine.js';

/** The function to call after each step. It tells the engine of the group at first, and whenever the table has changed. */
export function groupTeller(engine: Engine): (state: State) => void {
  let told: Table | null | undefined;
  return (state) => {
    const { table } = state.record;
    if (table === told) return;
    told = table;
    const master = table?.phase === 'stable' ? table.master : null;
    engine.noteGroup?.({ servers: serversOf(state), voters: votersOf(state), master });
  };
}
