import type { GroupPicture, ServerPicture } from '../../../sentinel/index.js';

/** The state of a group in one word, for load balancers, exit codes and alerts. */
export type GroupState = 'ok' | 'degraded' | 'no-writes' | 'no-quorum' | 'no-master';

/** Uses only what the monitors agree on, never this monitor's own view, so that all of them give the same answer. */
export function groupState(picture: GroupPicture): GroupState {
  if (!picture.hasQuorum) return 'no-quorum';
  if (picture.workers?.isActiveActive === true) {
    // A member whose state is unknown may work.
    const unknown = picture.servers.filter(({ status }) => status.kind === 'unknown').length;
    if (picture.workers.working + unknown < picture.workers.needed) return 'no-writes';
  } else if (!hasMaster(picture)) return 'no-master';
  if (picture.writeStop !== null || isClosedToClients(picture)) return 'no-writes';
  return isAllWell(picture) ? 'ok' : 'degraded';
}

/** Whether the server does what its role asks for. */
export function isServing({ status }: ServerPicture): boolean {
  return ['ok', 'degraded', 'takeover', 'syncLost'].includes(status.kind);
}

/** Whether the engine has found that no master would take the write of a new client. */
function isClosedToClients({ servers }: GroupPicture): boolean {
  const masters = servers.filter(({ role, isOdown }) => role === 'master' && !isOdown);
  return masters.length > 0 && masters.every(({ status }) => status.kind === 'concern' && status.stopsWrites === true);
}

function hasMaster({ master, phase, servers }: GroupPicture): boolean {
  const holder = servers.find(({ server }) => server === master);
  return holder !== undefined && !holder.isOdown && phase !== 'promoting';
}

function isAllWell({ phase, notes, servers, monitors }: GroupPicture): boolean {
  return (
    phase === 'stable' &&
    // A receiver of events that is down changes nothing for the clients, or for a failover.
    notes.every(({ kind }) => kind === 'channelFailing') &&
    servers.every(({ status }) => status.kind === 'ok') &&
    monitors.every(({ isLive, muted }) => isLive && muted === null)
  );
}

/** Whether an operator is about to restart the host of the monitor. */
export function isDrained({ notes }: GroupPicture, monitor: string): boolean {
  return notes.some((note) => note.kind === 'hostDrained' && note.monitor === monitor);
}
