import type { Effect, MonitorId, GroupState } from '../../../sentinel/index.js';
import type { Observer, Site } from '../model/site.js';
import { GroupStateHolders } from '../model/group-state-holders.js';
import { Violation } from '../model/violation.js';
import { electoratesOf, isMajorityOf } from '../model/voters.js';
import { watchDecisions } from './decisions.js';

export function watchPromotions(site: Site): Observer {
  const holders = new GroupStateHolders();
  const plans = new Map<MonitorId, GroupState>();
  const decisions = watchDecisions(site, ({ host, groupState }) => void plans.set(host.monitor, groupState));
  return {
    ...decisions,
    onStored: (host, record) => {
      decisions.onStored?.(host, record);
      holders.add(host.monitor, record.groupState);
    },
    onEffect: (host, effect) => {
      decisions.onEffect?.(host, effect);
      const wanted = wantedIn(effect);
      if (wanted.kind !== 'promote' || wanted.isReturn) return;
      const plan = plans.get(host.monitor);
      const disks = plan?.target === wanted.server ? holders.of(plan) : new Set<MonitorId>();
      // Use the voters named in the plan. The leader's own disk may lag and still name former ones.
      if (electoratesOf(site, { groupState: plan ?? null }).every((voters) => isMajorityOf(voters, disks))) return;
      const text = `${host.monitor} promotes ${wanted.server}, and ${disks.size} of ${site.hosts.size} disks have the plan`;
      throw new Violation('group-state-before-promotion', text);
    },
  };
}

/** The action that a leader wants, whether it performs it or delegates it to the local monitor. */
function wantedIn(effect: Effect): Effect {
  return effect.kind === 'send' && effect.message.kind === 'actionRequest' ? effect.message.action : effect;
}
