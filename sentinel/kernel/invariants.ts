// What every transition must preserve, whatever the policy has proposed. The checks run in production too.

import { compareGroupStates, type DurableRecord } from '../model/group-state.js';
import { invariant } from '../model/invariant.js';
import { hasLease } from './lease.js';
import { holderOf } from './promises.js';
import type { Fence, Given, Kernel, KernelView } from './state.js';

/** Makes a function of the kernel a transition: the policy can call it on its view, and the invariants are checked. */
export function transition<Args extends unknown[], Result>(
  change: (kernel: Kernel, ...args: Args) => Result,
): (view: KernelView, ...args: Args) => Result {
  return (view, ...args) => {
    const kernel = view as Kernel;
    const { now, record, promises, fence } = kernel;
    const before = { now, record, given: promises.given, fence: fence.state, heldUntilMs: kernel.lease.heldUntilMs };
    const result = change(kernel, ...args);
    invariant(kernel.now >= now, 'the clock never goes back');
    if (kernel.record !== record) checkRecord(kernel, record);
    // A simulation that disables a rule must show that its own checkers notice.
    if ((kernel.config.sabotage?.size ?? 0) > 0) return result;
    checkPromises(kernel, before);
    checkFence(kernel, before);
    return result;
  };
}

interface Before {
  readonly record: DurableRecord;
  readonly given: Given | null;
  readonly fence: Fence['state'];
  readonly heldUntilMs: number;
}

function checkRecord({ record, term }: Kernel, before: DurableRecord): void {
  const { promised, votedFor, groupState } = record;
  invariant(promised >= before.promised, 'the promised epoch never regresses');
  invariant(promised > before.promised || votedFor === before.votedFor, 'one vote for one candidate in an epoch');
  invariant((term?.epoch ?? 0) <= promised, 'a candidate has promised its own epoch');
  const order = compareGroupStates(groupState, before.groupState);
  invariant(order >= 0, 'the group state never regresses');
  invariant(order > 0 || groupState === before.groupState, 'a version of the group state never changes');
  invariant((groupState?.epoch ?? 0) <= promised, 'no group state of an epoch above the promised one');
}

function checkPromises(kernel: Kernel, before: Before): void {
  const { record, durable, now, config, lease } = kernel;
  const { given } = kernel.promises;
  const wasBound = before.given !== null && now < before.given.untilMs && before.given.localMonitor !== config.self;
  if (wasBound && given !== null) {
    invariant(given.localMonitor === before.given.localMonitor, 'a voter is bound to one local monitor at a time');
    invariant(given.untilMs >= before.given.untilMs, 'a promise is never shortened');
  }
  if (given !== null && given.localMonitor !== config.self) {
    const isNew = given.groupState !== before.given?.groupState || given.lengthMs !== before.given.lengthMs;
    invariant(
      !isNew || given.lengthMs <= durable.longestLeaseMs,
      'the length of a promise is on disk before it is given',
    );
    invariant(!given.isRenewed || given.groupState === record.groupState, 'a renewal ends with its group state');
    invariant(!given.isRenewed || record.promised <= given.groupState.epoch, 'a renewal ends with its epoch');
  }
  if (record.promised > before.record.promised && kernel.term?.epoch === record.promised)
    invariant((holderOf(kernel) ?? config.self) === config.self, 'no campaign against the holder of a promise');
  if (before.record.groupState !== null && record.groupState?.master !== before.record.groupState.master)
    invariant(lease.heldUntilMs === Number.NEGATIVE_INFINITY, 'a lease ends with its master');
  else
    invariant(
      lease.heldUntilMs >= before.heldUntilMs || kernel.fence.state === 'fenced',
      'a lease is given up only behind a fence',
    );
}

function checkFence(kernel: Kernel, before: Before): void {
  const { state, mayBeOpen, watchdog } = kernel.fence;
  if (state === 'unfencing' && before.fence !== 'unfencing') invariant(hasLease(kernel), 'no unfence without a lease');
  invariant(state !== 'unfencing' || mayBeOpen, 'a server that is being unfenced may be open');
  invariant(state !== 'fenced' || !mayBeOpen, 'a fenced server is closed');
  invariant(state !== 'fenced' || watchdog !== 'armed', 'the watchdog of a fenced server is disarmed');
  const isRecorded = kernel.record.groupState?.isDisarmed === true;
  invariant(watchdog !== 'disarmed' || isRecorded, 'the group state says so while a master has no watchdog');
}
