import type { GroupDocument } from '../group.js';
import type { MonitorDocument } from '../monitor.js';
import type { ServerDocument } from '../server.js';

/**
 * A group with its table, as the live page shows it among all others. It has only fields that stay the same while
 * nothing happens, so that it is sent only when something has.
 */
export interface GroupOverview
  extends Pick<
    GroupDocument,
    'group' | 'engine' | 'state' | 'phase' | 'master' | 'target' | 'last_changed_at' | 'notes' | 'summary'
  > {
  readonly servers: readonly Pick<ServerDocument, 'server' | 'role' | 'role_label' | 'status' | 'is_ok'>[];
  readonly monitors: readonly Pick<MonitorDocument, 'monitor' | 'is_live'>[];
}

/** Takes the fields from the document of the group; pure. */
export function groupOverview(document: GroupDocument): GroupOverview {
  const { group, engine, state, phase, master, target, last_changed_at, notes, servers, monitors } = document;
  return {
    group,
    engine,
    state,
    phase,
    master,
    target,
    last_changed_at,
    notes,
    ...(document.summary === undefined ? {} : { summary: document.summary }),
    servers: servers.map(({ server, role, role_label, status, is_ok }) => ({
      server,
      role,
      ...(role_label === undefined ? {} : { role_label }),
      status,
      is_ok,
    })),
    monitors: monitors.map(({ monitor, is_live }) => ({ monitor, is_live })),
  };
}
