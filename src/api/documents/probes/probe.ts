import type { GroupSnapshot } from '../../../../sentinel/index.js';
import { statusText } from '../../../texts/status-text.js';
import { groupStatus, type GroupStatus } from '../group-status.js';
import type { OwnServer } from './own-server.js';

/** What a monitor tells a load balancer about the server on its own host. */
export interface ProbeDocument {
  readonly group: string;
  /** The state of the group. */
  readonly state: GroupStatus;
  /** Null where the host has no server of the group, or several. */
  readonly server: string | null;
  readonly role: 'master' | 'replica' | null;
  readonly lag_bytes: number | null;
  /** The status of the server, as the table shows it. */
  readonly text: string;
}

/** Makes the public document; pure. */
export function probeDocument(snapshot: GroupSnapshot, own: OwnServer | null): ProbeDocument {
  return {
    group: snapshot.group,
    state: groupStatus(snapshot),
    server: own?.server.server ?? null,
    role: own?.server.role ?? null,
    lag_bytes: own?.server.lagBytes ?? null,
    text: own === null ? 'this host does not have exactly one server of the group' : statusText(own.server.status),
  };
}
