// The fence of the local server. The server is unfenced only under a lease, and only with a watchdog that stops it when
// the lease ends, unless a majority has stored that it has none.

import type { ServerAction } from '../model/action.js';
import { isRuleOn } from '../model/config.js';
import type { ServerId } from '../model/ids.js';
import { guardedServer, localMaster } from './electorate.js';
import { hasLease } from './lease.js';
import { isCommitted } from './register.js';
import type { Fence, Kernel, KernelView } from './state.js';

/** A command for the watchdog, which stops the local server even if this monitor is dead. */
export type WatchdogCommand =
  /** Allow traffic until `untilMs` on the monotonic clock, then block it. */
  | { readonly kind: 'renew'; readonly server: ServerId; readonly untilMs: number }
  /**
   * `expire`: the server may accept writes and has no lease, so an armed watchdog stays armed. `disarm`: the server
   * accepts no writes, or may do so without a watchdog.
   */
  | { readonly kind: 'expire' | 'disarm'; readonly server: ServerId };

/** Null if this host has no server. The policy may give up the end of a lease, with `isRenewed`, but cannot extend it. */
export function watchdogCommandOf(kernel: KernelView, isRenewed: boolean): WatchdogCommand | null {
  const { fence, lease } = kernel;
  const server = guardedServer(kernel);
  if (server === null || !isRuleOn(kernel.config, 'watchdog')) return null;
  if (fence.state === 'fenced' || fence.watchdog === 'disarmed') return { kind: 'disarm', server };
  return isRenewed && hasLease(kernel)
    ? { kind: 'renew', server, untilMs: lease.heldUntilMs }
    : { kind: 'expire', server };
}

/** Unfences the local master, or repeats that. Returns whether it may. */
export function unfence(kernel: Kernel, options: { readonly token?: number }): boolean {
  const { fence } = kernel;
  const server = localMaster(kernel);
  if (server === null || !mayUnfence(kernel)) return false;
  const isDisarmed = fence.watchdog === 'disarmed';
  if (fence.state !== 'unfenced') become(kernel, 'unfencing');
  if (!isDisarmed && fence.watchdog !== 'armed') fence.watchdog = 'arming';
  fence.mayBeOpen = true;
  fence.pending.unfence += 1;
  kernel.effects.push({ kind: 'unfence', server, ...(isDisarmed && { isDisarmed }), ...options });
  return true;
}

/** Under a plan, the leader relies on a master that has stopped to stay so. */
export function mayUnfence(kernel: KernelView): boolean {
  const { fence, record } = kernel;
  if (!hasLease(kernel) || record.groupState?.phase !== 'stable' || fence.state === 'fencing') return false;
  return fence.watchdog !== 'disarmed' || mayDisarm(kernel);
}

export function onUnfenceResult(kernel: Kernel, isDone: boolean): void {
  const { fence } = kernel;
  fence.pending.unfence = Math.max(0, fence.pending.unfence - 1);
  if (fence.watchdog === 'arming' && fence.pending.unfence === 0) fence.watchdog = isDone ? 'armed' : 'unknown';
  if (fence.state === 'unfencing') become(kernel, isDone ? 'unfenced' : 'unknown');
}

/** Always allowed. The shell cancels every unfence that has not reached the server. */
export function fence(
  kernel: Kernel,
  options: Omit<Extract<ServerAction, { kind: 'fence' }>, 'kind' | 'server'>,
): void {
  const server = guardedServer(kernel);
  if (server === null) return;
  become(kernel, 'fencing');
  kernel.fence.pending.fence += 1;
  kernel.effects.push({ kind: 'fence', server, ...options });
}

export function onFenceResult(kernel: Kernel, isDone: boolean): void {
  const { state, pending } = kernel.fence;
  pending.fence = Math.max(0, pending.fence - 1);
  if (state === 'fencing' && pending.fence === 0) become(kernel, isDone ? 'fenced' : 'unknown');
}

/** The server's process has exited. A pending unfence may still reach the next one. */
export function onExited(kernel: Kernel): void {
  if (kernel.fence.state !== 'fenced' && kernel.fence.pending.unfence === 0) become(kernel, 'fenced');
}

/** The policy may always assume the worst: that the state is unknown, as of `sinceMs`, or that the server is unfenced. */
export function distrustFence(kernel: Kernel, state: 'unknown' | 'unfenced', sinceMs: number): void {
  become(kernel, state);
  kernel.fence.sinceMs = sinceMs;
  kernel.fence.mayBeOpen ||= state === 'unfenced';
}

/**
 * Whether the local master may accept writes without its watchdog. The group state alone does not permit that, because a
 * majority may never store it, or may have a later one.
 */
export function mayDisarm(kernel: KernelView): boolean {
  const { groupState } = kernel.record;
  if (localMaster(kernel) === null || groupState?.phase !== 'stable') return false;
  return (groupState.isDisarmed === true && isCommitted(kernel)) || !isRuleOn(kernel.config, 'record-before-disarm');
}

/** Disarms the watchdog under a writable master as soon as that is allowed, or ends that. */
export function wantDisarmed(kernel: Kernel, isWanted: boolean): void {
  const { fence: own } = kernel;
  if (isWanted && mayDisarm(kernel)) own.watchdog = 'disarmed';
  if (!isWanted && own.watchdog === 'disarmed') own.watchdog = 'unknown';
}

function become(kernel: Kernel, state: Fence['state']): void {
  const { fence: own } = kernel;
  if (state === 'unfenced' || own.state === 'unfenced') kernel.isHeartbeatDue = true;
  own.state = state;
  own.sinceMs = kernel.now;
  if (state !== 'fenced') return;
  own.mayBeOpen = false;
  if (own.watchdog !== 'disarmed') own.watchdog = 'unknown';
}
