// Applies new settings to a running monitor. Monitors receive them at different times, so no guarantee may depend on two
// monitors having the same ones; README.md explains why none does.

import { VirtualAddressHold } from './state/master.js';
import { startTimer } from './state/timers.js';
import { isEnough, localServer, kernel } from './kernel/index.js';
import { enrol } from './links/liveness.js';
import { periodsOf, promiseMs, type CoreConfig } from './model/config.js';
import type { Input } from './model/input.js';
import type { MonitorId } from './model/ids.js';
import type { State } from './state/state.js';

export function onReconfigured(state: State, input: Extract<Input, { kind: 'reconfigured' }>): void {
  const before = state.config;
  const config: CoreConfig = { ...input.config, unixOffsetMs: before.unixOffsetMs };
  state.config = config;
  const relied = state.leaseLength.shorter ?? before.lease;
  state.leaseLength.shorter = relied.lengthMs < config.lease.lengthMs ? relied : null;
  state.leaseLength.grantedMs.clear();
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
 * So they apply only when a majority has granted the longer lease, or when no server depends on the shorter one.
 */
export function maybeAdoptLongerLease(state: State): void {
  const { config, lease, leaseLength, now, fence } = state;
  if (leaseLength.shorter === null) return;
  const { lengthMs } = config.lease;
  const grants = (voter: MonitorId): boolean =>
    voter === config.self || (leaseLength.grantedMs.get(voter) ?? 0) >= lengthMs;
  const isHeld = lease.heldUntilMs - now > lengthMs / 2 && isEnough(state, grants);
  const isIdle = lease.heldUntilMs <= now && (fence.state === 'fenced' || localServer(state) === null);
  if (!isHeld && !isIdle) return startTimer(state, 'longerLease');
  leaseLength.shorter = null;
  setPeriods(state);
}

function setPeriods(state: State): void {
  const { shorter } = state.leaseLength;
  const periods = periodsOf(shorter === null ? state.config : { ...state.config, lease: shorter });
  state.periods = {
    ...periods,
    // Only every other heartbeat renews the shorter lease.
    heartbeatMs: shorter === null ? periods.heartbeatMs : periods.heartbeatMs / 2,
  };
  enrol(state);
  state.isHeartbeatDue = true;
}
