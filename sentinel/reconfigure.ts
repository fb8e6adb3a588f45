// Applies new settings to a running monitor. Monitors receive them at different times, so no guarantee may depend on two
// monitors having the same ones; README.md explains why none does.

import { periodsOf, promiseMs, type CoreConfig } from './model/config.js';
import type { InputOf } from './model/input.js';
import { kernel, localServer } from './kernel/index.js';
import { VirtualAddressHold } from './state/master.js';
import type { State } from './state/state.js';
import { startTimer } from './state/timers.js';
import { enrol } from './links/liveness.js';
import { canBeGranted, leaseInUse } from './lease/lease.js';

export function onReconfigured(state: State, input: InputOf<'reconfigured'>): void {
  const before = state.config;
  const config: CoreConfig = { ...input.config, unixOffsetMs: before.unixOffsetMs };
  state.config = config;
  const relied = state.leaseLength.shorter ?? before.lease;
  state.leaseLength.shorter = relied.lengthMs < config.lease.lengthMs ? relied : null;
  setPeriods(state);
  // A voter grants a longer lease only once that length is on its disk.
  if (promiseMs(config) > state.record.longestLeaseMs) kernel.saveAnnotations(state, {});
  // Another unfence passes any new limits to the master, and proves that its watchdog is armed.
  if (state.fence.state === 'unfenced') state.guard.minReplicas = null;
  if (input.hasNewAddresses === true || config.hasVirtualAddress !== before.hasVirtualAddress)
    state.virtualAddress = new VirtualAddressHold();
  // Before the first group state, the members come from the settings.
  state.connections.isStale = true;
}

/**
 * The periods of a longer lease would fence the master at once, because the current lease ends sooner than they allow.
 * So they apply only when over half of the longer lease is held and renewable, or when no server depends on the lease.
 */
export function maybeAdoptLongerLease(state: State): void {
  const { config, lease, leaseLength, now, fence } = state;
  if (leaseLength.shorter === null) return;
  const isHeld = lease.heldUntilMs - now > config.lease.lengthMs / 2 && canBeGranted(state);
  const isIdle = lease.heldUntilMs <= now && (fence.state === 'fenced' || localServer(state) === null);
  if (!isHeld && !isIdle) return startTimer(state, 'longerLease');
  leaseLength.shorter = null;
  setPeriods(state);
}

function setPeriods(state: State): void {
  state.periods = periodsOf({ ...state.config, lease: leaseInUse(state) });
  enrol(state);
  state.isHeartbeatDue = true;
}
