// The overall health of a group, derived from its snapshot.

import type { GroupSnapshot, ServerSnapshot } from '../../sentinel/index.js';

/** Used by load balancers, exit codes and alerts. */
export const GROUP_STATUSES = ['ok', 'degraded', 'no-writes', 'no-quorum', 'no-master'] as const;
export type GroupStatus = (typeof GROUP_STATUSES)[number];

/** Uses only what the monitors agree on, never the local view, so that all of them report the same status. */
export function groupStatus(snapshot: GroupSnapshot): GroupStatus {
  if (!snapshot.hasQuorum) return 'no-quorum';
  if (snapshot.workers?.isActiveActive === true) {
    // A member of unknown status may be serving.
    const unknown = snapshot.servers.filter(({ status }) => status.kind === 'unknown').length;
    if (snapshot.workers.working + unknown < snapshot.workers.needed) return 'no-writes';
  } else if (!hasMaster(snapshot)) return 'no-master';
  if (snapshot.writeStop !== null || rejectsNewClients(snapshot)) return 'no-writes';
  return isHealthy(snapshot) ? 'ok' : 'degraded';
}

export function isServing({ status }: ServerSnapshot): boolean {
  return ['ok', 'degraded', 'takeover', 'syncLost'].includes(status.kind);
}

/** Whether the engine reports that no master would accept a write from a new client. */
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
    // A failing notification channel affects neither clients nor failover.
    notes.every(({ kind }) => kind === 'channelFailing' || kind === 'notice') &&
    servers.every(({ status }) => status.kind === 'ok') &&
    monitors.every(({ isLive, muted }) => isLive && muted === null)
  );
}

export function isDrained({ notes }: GroupSnapshot, monitor: string): boolean {
  return notes.some((note) => note.kind === 'hostDrained' && note.monitor === monitor);
}
