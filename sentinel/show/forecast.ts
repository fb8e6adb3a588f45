import { successors, whyExcluded } from '../detection/successor.js';
import type { Exclusion } from '../detection/selection.js';
import { troubleOf, type Trouble } from '../detection/trouble.js';
import { isMember, serversOf, votersOf } from '../members/members.js';
import { hostOf, type ServerId } from '../model/ids.js';
import type { ServerHealth } from '../state/detector.js';
import type { State } from '../state/state.js';
import { failoverBudget, type FailoverBudget } from './failover-budget.js';
import { lossOf, type HostLoss } from './host-loss.js';

/**
 * What would happen in a group now, as far as this monitor can see. The functions that decide are asked, so this is
 * what they would decide. Plain data.
 */
export interface Forecast {
  /** In the order of the group state; empty before the first group state. */
  readonly servers: readonly ServerProspect[];
  /** Every host with a server or a monitor. Empty while the master is down or is being changed. */
  readonly hosts: readonly ({ readonly host: string } & HostLoss)[];
  /** Null when no server would take the master's place. */
  readonly budget: FailoverBudget | null;
}

/** Whether a server would be promoted if the master were lost. */
export type ServerProspect = { readonly server: ServerId } & (
  | { readonly kind: 'isMaster' }
  /** `place`: 1 for the server that is chosen first. `trouble`: why it comes after those that have none. */
  | { readonly kind: 'successor'; readonly rank: number; readonly trouble?: Trouble }
  | ({ readonly kind: 'excluded' } & Exclusion)
);

/** Looks ahead; changes nothing. */
export function forecast(observed: State): Forecast {
  const state = atOneMoment(observed);
  const { groupState } = state.record;
  if (groupState === null || !isMember(state, state.config.self)) return { servers: [], hosts: [], budget: null };
  const { master } = groupState;
  const ranked = successors(state);
  const servers = serversOf(state).map((server) => prospectOf(state, server, ranked));
  if (groupState.phase !== 'stable' || state.isOdown) return { servers, hosts: [], budget: null };
  const names = new Set([...serversOf(state), ...votersOf(state)].map(hostOf));
  const hosts = [...names].map((host) => ({ host, ...lossOf(state, master, host) }));
  const isReplaceable = hosts.some(({ kind }) => kind === 'masterReplaced');
  return { servers, hosts, budget: isReplaceable ? failoverBudget(state, master) : null };
}

/**
 * The reports are of different ages, and each monitor has other ones. So a replica that keeps up is taken to be where the
 * master is, as it would be if all were probed in the same moment.
 */
function atOneMoment(state: State): State {
  const { groupState } = state.record;
  const master = groupState?.phase === 'stable' ? state.serverHealth.get(groupState.master) : undefined;
  const position = master?.evidence === null ? (master.report?.position ?? null) : null;
  if (position === null) return state;
  const levelled = (health: ServerHealth): ServerHealth =>
    health.isKeepingUp && health.report !== null ? { ...health, report: { ...health.report, position } } : health;
  return { ...state, serverHealth: new Map([...state.serverHealth].map(([id, health]) => [id, levelled(health)])) };
}

function prospectOf(state: State, server: ServerId, ranked: readonly ServerId[]): ServerProspect {
  if (server === state.record.groupState?.master) return { server, kind: 'isMaster' };
  const exclusion = whyExcluded(state, server);
  const trouble = troubleOf(state, server);
  return exclusion === null
    ? { server, kind: 'successor', rank: ranked.indexOf(server) + 1, ...(trouble === null ? {} : { trouble }) }
    : { server, kind: 'excluded', ...exclusion };
}
