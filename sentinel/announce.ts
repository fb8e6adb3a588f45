// Announces a new master to clients (ADR 0014).

import { isDue } from './state/timers.js';
import { serversOf } from './kernel/index.js';
import { ANNOUNCE_TIMEOUT_MS, isMasterWritable } from './fencing/master-writable.js';
import { statusOf } from './show/status.js';
import { emitEvent, type State } from './state/state.js';

/** Sends clients to the new master when it accepts writes, or after `ANNOUNCE_TIMEOUT_MS`. */
export function maybeAnnounceMaster(state: State): void {
  const { unreportedSwitch } = state;
  const master = state.record.groupState?.master;
  if (unreportedSwitch === null || master === undefined) return;
  const isOverdue = isDue(state, 'announcement', unreportedSwitch.sinceMs + ANNOUNCE_TIMEOUT_MS);
  if (!isOverdue && !isMasterWritable(state) && !isTableOk(state)) return;
  state.unreportedSwitch = null;
  if (unreportedSwitch.from === master) return;
  emitEvent(state, { kind: 'masterChanged', former: unreportedSwitch.from, master }, unreportedSwitch.version);
}

/** The table uses the views of each server's local monitor, which can be newer than this monitor's own probes. */
function isTableOk(state: State): boolean {
  return serversOf(state).every((server) => statusOf(state, server).kind === 'ok');
}
