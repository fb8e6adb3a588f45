// Follows the group states that leaders write and voters store, for the checkers of those decisions.

import type { DurableRecord, Message, MonitorId, GroupState } from '../../../sentinel/index.js';
import type { Host } from '../model/host.js';
import type { Observer, Cluster } from '../model/cluster.js';
import { isNewer } from '../model/voters.js';

/** A group state that a leader writes, and the newest one that the leader knew before. */
export interface Decision {
  readonly host: Host;
  readonly groupState: GroupState;
  readonly before: GroupState | null;
}

/**
 * Reports each version of the group state when the leader first asks the others to store it. A sole voter decides when
 * it stores the version itself.
 */
export function watchDecisions(cluster: Cluster, onDecision: (decision: Decision) => void): Observer {
  const known = new Map<MonitorId, GroupState>();
  const seen = new Set<string>();
  const learn = ({ monitor }: Host, groupState: GroupState | null): void => {
    const before = known.get(monitor);
    if (groupState !== null && (before === undefined || isNewer(groupState, before))) known.set(monitor, groupState);
  };
  const decide = (host: Host, groupState: GroupState): void => {
    const key = `${groupState.epoch}/${groupState.version}`;
    if (!seen.has(key)) {
      seen.add(key);
      onDecision({ host, groupState, before: known.get(host.monitor) ?? host.disk?.groupState ?? null });
    }
    learn(host, groupState);
  };
  const decideAlone = (host: Host, { groupState, promised, votedFor }: DurableRecord): void => {
    if (groupState?.epoch === promised && votedFor === host.monitor) decide(host, groupState);
  };
  return {
    onStart: (host) => {
      known.delete(host.monitor);
      learn(host, host.disk?.groupState ?? null);
    },
    onDelivered: (host, _from, message) => learn(host, groupStateIn(message)),
    onEffect: (host, effect) => {
      if (effect.kind === 'send' && effect.message.kind === 'write') decide(host, effect.message.groupState);
      if (effect.kind === 'persist' && effect.record.groupState?.soleVoter === host.monitor)
        decideAlone(host, effect.record);
    },
    onStored: (host, record) => {
      if (cluster.hosts.size === 1) decideAlone(host, record);
    },
  };
}

/** Whether an operator requested the change that the monitor is working on. */
export function isRequested({ state }: Host): boolean {
  return state !== null && 'task' in state.leadership && state.leadership.task.request !== null;
}

/** Tracks which monitors have ever stored each version of the group state. */
export class GroupStateHolders {
  readonly #holders = new Map<string, Set<MonitorId>>();

  add(monitor: MonitorId, groupState: GroupState | null): void {
    if (groupState !== null) this.#holders.set(keyOf(groupState), new Set([...this.of(groupState), monitor]));
  }

  of(groupState: GroupState): ReadonlySet<MonitorId> {
    return this.#holders.get(keyOf(groupState)) ?? new Set();
  }
}

function groupStateIn(message: Message): GroupState | null {
  return 'groupState' in message ? message.groupState : null;
}

function keyOf({ epoch, version }: GroupState): string {
  return `${epoch}/${version}`;
}
