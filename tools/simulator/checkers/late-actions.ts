// Checks `late-action`: a monitor does not act for a leader that it knows has been replaced, or that has timed out.

import type { Requester } from '../../../sentinel/index.js';
import type { Observer, Cluster } from '../model/cluster.js';
import { Violation } from '../model/violation.js';

export function watchLateActions(cluster: Cluster): Observer {
  const waitsUntilMs = new Map<string, number>();
  return {
    onEffect: (host, effect) => {
      if (effect.kind === 'send' && effect.message.kind === 'actionRequest') {
        const { epoch, seq, withinMs } = effect.message;
        const key = keyOf({ monitor: host.monitor, epoch, seq });
        // Resending a request does not extend the leader's deadline.
        if (!waitsUntilMs.has(key)) waitsUntilMs.set(key, cluster.scheduler.now + (2 * withinMs) / host.clock.rate);
      }
      if (effect.kind !== 'performFor') return;
      const { requester, action } = effect;
      const text = `${host.monitor} starts to ${action.kind} ${action.server} for ${requester.monitor}`;
      const promised = host.disk?.promised ?? 0;
      if (requester.epoch < promised)
        throw new Violation('late-action', `${text} in epoch ${requester.epoch}, but has promised ${promised}`);
      const lateMs = cluster.scheduler.now - (waitsUntilMs.get(keyOf(requester)) ?? Number.NEGATIVE_INFINITY);
      if (lateMs > 0) throw new Violation('late-action', `${text}, which timed out ${lateMs} ms ago`);
    },
  };
}

function keyOf({ monitor, epoch, seq }: Requester): string {
  return `${monitor} ${epoch} ${seq}`;
}
