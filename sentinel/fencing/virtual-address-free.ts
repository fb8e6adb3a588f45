import { isKeptHere } from '../members/members.js';
import { isRuleOn } from '../model/switchable-rules.js';
import type { State } from '../state/state.js';

/** Whether this host has none of the virtual addresses: only then may another host have them. */
export function isVirtualAddressFree(state: State): boolean {
  return state.virtualAddress.state === 'free' || !isRuleOn(state.config, 'release-address');
}

/**
 * Whether a request moves the virtual addresses away from another host. The monitor there keeps them until its lease
 * ends, and may not hear of the move. So the move needs the votes of a majority whose promises to that monitor have
 * ended.
 */
export function takesVirtualAddressFromAfar(state: State, request: string): boolean {
  const master = state.record.groupState?.master;
  const change = state.requests.get(request)?.change;
  if (!state.config.hasVirtualAddress || master === undefined || isKeptHere(state, master)) return false;
  return change?.kind === 'failover' || (change?.kind === 'order' && change.order[0] !== master);
}
