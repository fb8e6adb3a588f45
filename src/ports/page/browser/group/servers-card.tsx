import { useState } from 'preact/hooks';
import type { GroupDocument } from '../../../../api/group.js';
import { ActDialog } from '../acting/act-dialog.js';
import { possibleActs, type Act } from '../acting/acts.js';
import { ServerTable } from '../pieces/server-table.js';

/** The servers, and what an operator can do. */
export function ServersCard({ group }: { group: GroupDocument }) {
  const [chosen, choose] = useState<Act | null>(null);
  const acts = possibleActs(group);
  return (
    <section class="card">
      <h2>Servers</h2>
      <ServerTable servers={group.servers} />
      {acts.length > 0 && (
        <details class="acts">
          <summary>Move the master, or pause failovers</summary>
          {acts.map((act) => (
            <button key={act.title} onClick={() => choose(act)}>
              {act.title}
            </button>
          ))}
        </details>
      )}
      {chosen !== null && <ActDialog act={chosen} onClose={() => choose(null)} />}
    </section>
  );
}
