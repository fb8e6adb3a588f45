// Checks `group-state-before-promotion`: a server is promoted only after a majority has the plan on disk. The current
// master may have its role restored at any time. Also checks `local-action`: only a server's own monitor promotes or
// unfences it.

import type { Effect, MonitorId, GroupState } from '../../../sentinel/index.js';
import type { Observer, Cluster } from '../model/cluster.js';
import { GroupStateHolders, watchDecisions } from './decisions.js';
import { Violation } from '../model/violation.js';
import { electoratesOf, isMajorityOf } from '../model/voters.js';

export function watchPromotions(cluster: Cluster): Observer {
  const holders = new GroupStateHolders();
  const plans = new Map<MonitorId, GroupState>();
  const decisions = watchDecisions(cluster, ({ host, groupState }) => void plans.set(host.monitor, groupState));
  return {
    ...decisions,
    onStored: (host, record) => {
      decisions.onStored?.(host, record);
      holders.add(host.monitor, record.groupState);
    },
    onAction: (server, { kind }, by) => {
      if ((kind === 'promote' || kind === 'unfence') && by.n !== server.n)
        throw new Violation('local-action', `${by.monitor} performs "${kind}" on ${server.id}`);
    },
    onEffect: (host, effect) => {
      decisions.onEffect?.(host, effect);
      const action = actionIn(effect);
      if (action.kind !== 'promote' || action.isReturn) return;
      const plan = plans.get(host.monitor);
      const disks = plan?.target === action.server ? holders.of(plan) : new Set<MonitorId>();
      // Use the voters named in the plan. The leader's own disk may lag and still name former ones.
      if (electoratesOf(cluster, { groupState: plan ?? null }).every((voters) => isMajorityOf(voters, disks))) return;
      const text = `${host.monitor} promotes ${action.server}, but only ${disks.size} of ${cluster.hosts.size} disks have the plan`;
      throw new Violation('group-state-before-promotion', text);
    },
  };
}

/** The action that a leader wants, whether it performs it or delegates it to the local monitor. */
function actionIn(effect: Effect): Effect {
  return effect.kind === 'send' && effect.message.kind === 'actionRequest' ? effect.message.action : effect;
}
