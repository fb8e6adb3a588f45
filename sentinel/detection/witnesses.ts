import { serversOf } from '../members/members.js';
import { healthOf } from '../state/server-health.js';
import type { State } from '../state/state.js';

/**
 * With how many other servers a successor must compare its writes; 0 if replication is asynchronous. An acknowledged
 * write is on the master and on `acknowledgements` replicas. So it is on the successor or on one of that many others.
 */
export function neededWitnesses(state: State): number {
  const { acknowledgements = 0 } = state.config;
  return acknowledgements === 0 ? 0 : Math.max(0, serversOf(state).length - acknowledgements - 1);
}

/**
 * Whether the master is lost, and acknowledged no write without its replicas. What the successor and its witnesses lack was
 * then never acknowledged, however much it is.
 */
export function isCoveredBySync(state: State): boolean {
  const master = state.record.table?.master;
  if (master === undefined) return false;
  const { isDown, report } = healthOf(state, master);
  return isDown && report?.isSyncAssured === true;
}

/** Whether an operator waits for a failover, and has agreed that it may lose writes. */
export function isLossAccepted({ requests }: State): boolean {
  return [...requests.values()].some(({ change }) => change.kind === 'failover' && change.acceptLossBytes > 0);
}
