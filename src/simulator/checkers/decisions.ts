import type { Message, MonitorId, GroupState } from '../../../sentinel/index.js';
import type { Host } from '../model/host.js';
import type { Observer, Site } from '../model/site.js';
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
export function watchDecisions(site: Site, onDecision: (decision: Decision) => void): Observer {
  const known = new Map<MonitorId, GroupState>();
  const told = new Set<string>();
  const learn = ({ monitor }: Host, groupState: GroupState | null): void => {
    const before = known.get(monitor);
    if (groupState !== null && (before === undefined || isNewer(groupState, before))) known.set(monitor, groupState);
  };
  const decide = (host: Host, groupState: GroupState): void => {
    const key = `${groupState.epoch}/${groupState.version}`;
    if (!told.has(key)) {
      told.add(key);
      onDecision({ host, groupState, before: known.get(host.monitor) ?? host.disk?.groupState ?? null });
    }
    learn(host, groupState);
  };
  return {
    onStart: (host) => {
      known.delete(host.monitor);
      learn(host, host.disk?.groupState ?? null);
    },
    onDelivered: (host, _from, message) => learn(host, groupStateIn(message)),
    onEffect: (host, effect) => {
      if (effect.kind === 'send' && effect.message.kind === 'write') decide(host, effect.message.groupState);
    },
    onStored: (host, { groupState, promised, votedFor }) => {
      const isOwn =
        groupState !== null && site.hosts.size === 1 && groupState.epoch === promised && votedFor === host.monitor;
      if (isOwn) decide(host, groupState);
    },
  };
}

/** Whether an operator requested the change that the monitor is working on. */
export function isWanted({ state }: Host): boolean {
  return state !== null && 'task' in state.leadership && state.leadership.task.request !== null;
}

function groupStateIn(message: Message): GroupState | null {
  return 'groupState' in message ? message.groupState : null;
}
