// Emits the events that no single input causes: a new master accepts writes (ADR 0014), writes remain refused, or a
// pause has expired.

import { serversOf } from '../kernel/index.js';
import { emitEvent, healthOf, type State } from '../state/state.js';
import { isDue, startTimer } from '../state/timers.js';
import { currentPause } from '../maintenance/restrictions.js';
import { ANNOUNCE_TIMEOUT_MS, isMasterWritable } from '../master/writable.js';
import { isUnfencing, writeStop } from '../fencing/write-stop.js';
import { statusOf } from './status.js';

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

/** The check of the writes is too expensive to run on every step. */
const CHECK_MS = 250;

/** Every change of master refuses writes briefly. Only a refusal that lasts this long is an event. */
const LASTING_MS = 1000;

export function reportLastingEvents(state: State): void {
  const { lasting, now } = state;
  checkPause(state);
  if (now - lasting.checkedAtMs >= CHECK_MS) checkWrites(state);
  if (lasting.refusal !== null) startTimer(state, 'announcement');
}

function checkWrites(state: State): void {
  const { lasting, now, record } = state;
  const server = record.groupState?.master;
  lasting.checkedAtMs = now;
  if (server === undefined) return;
  // A new master is an event of its own.
  if (lasting.refusal?.server !== server) lasting.refusal = null;
  const stop = writeStop(state);
  if (stop === null) {
    const isOver = isMasterWritable(state) && healthOf(state, server).evidence === null;
    if (lasting.refusal?.isReported === true && !isOver) return;
    if (lasting.refusal?.isReported === true) emitEvent(state, { kind: 'writesResumed', server });
    lasting.refusal = null;
    return;
  }
  // Otherwise the peers would blame the lease. An unfence that is quick needs no heartbeat.
  if (lasting.refusal?.isReported === false && isUnfencing(state)) state.isHeartbeatDue = true;
  lasting.refusal ??= { server, sinceMs: now, isReported: false };
  if (lasting.refusal.isReported || now - lasting.refusal.sinceMs < LASTING_MS) return;
  lasting.refusal.isReported = true;
  emitEvent(state, { kind: 'writesRefused', server, cause: stop.cause });
}

/** Resuming removes the pause from the group state and is reported as a request, so only expiry is reported here. */
function checkPause(state: State): void {
  const { lasting, record } = state;
  const isPaused = currentPause(state) !== null;
  if (lasting.isPaused && !isPaused && record.groupState?.pause !== null) emitEvent(state, { kind: 'pauseEnded' });
  lasting.isPaused = isPaused;
}
