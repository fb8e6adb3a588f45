// The overall health of a group, derived from its snapshot.

import type { GroupSnapshot, ServerSnapshot } from '../../sentinel/index.js';

/** The state of a group in one word, for load balancers, exit codes and alerts. */
export const GROUP_STATUSES = ['ok', 'degraded', 'no-writes', 'no-quorum', 'no-master'] as const;
export type GroupStatus = (typeof GROUP_STATUSES)[number];

/** Uses only what the monitors agree on, never this monitor's own view, so that all of them give the same answer. */
export function groupStatus(snapshot: GroupSnapshot): GroupStatus {
  if (!snapshot.hasQuorum) return 'no-quorum';
  if (snapshot.workers?.isActiveActive === true) {
    // A member whose state is unknown may work.
    const unknown = snapshot.servers.filter(({ status }) => status.kind === 'unknown').length;
    if (snapshot.workers.working + unknown < snapshot.workers.needed) return 'no-writes';
  } else if (!hasMaster(snapshot)) return 'no-master';
  if (snapshot.writeStop !== null || rejectsNewClients(snapshot)) return 'no-writes';
  return isHealthy(snapshot) ? 'ok' : 'degraded';
}

/** Whether the server does what its role asks for. */
export function isServing({ status }: ServerSnapshot): boolean {
  return ['ok', 'degraded', 'takeover', 'syncLost'].includes(status.kind);
}

/** Whether the engine has found that no master would take the write of a new client. */
function rejectsNewClients({ servers }: GroupSnapshot): boolean {
  const masters = servers.filter(({ role, isOdown }) => role === 'master' && !isOdown);
  return masters.length > 0 && masters.every(({ status }) => status.kind === 'concern' && status.stopsWrites === true);
}

function hasMaster({ master, phase, servers }: GroupSnapshot): boolean {
  const holder = servers.find(({ server }) => server === master);
  return holder !== undefined && !holder.isOdown && phase !== 'promoting';
}

function isHealthy({ phase, notes, servers, monitors }: GroupSnapshot): boolean {
  return (
    phase === 'stable' &&
    // A receiver of events that is down changes nothing for the clients, or for a failover.
    notes.every(({ kind }) => kind === 'channelFailing') &&
    servers.every(({ status }) => status.kind === 'ok') &&
    monitors.every(({ isLive, muted }) => isLive && muted === null)
  );
}

/** Whether an operator is about to restart the host of the monitor. */
export function isDrained({ notes }: GroupSnapshot, monitor: string): boolean {
  return notes.some((note) => note.kind === 'hostDrained' && note.monitor === monitor);
}
