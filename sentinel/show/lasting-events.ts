// Emits the events that no single input causes: writes remain refused, or a pause has expired.

import { startTimer } from '../state/timers.js';
import { isMasterWritable } from '../fencing/master-writable.js';
import { isUnfencing, writeStop } from '../fencing/write-stop.js';
import { currentPause } from '../state/pause.js';
import { healthOf } from '../state/server-health.js';
import { emitEvent, type State } from '../state/state.js';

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
