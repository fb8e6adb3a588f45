// Ensures that a failover under synchronous replication loses no acknowledged write. README.md has the proof.

import { isRuleOn } from '../model/config.js';
import type { Epoch, ServerId } from '../model/ids.js';
import { sharedLineage } from '../model/position.js';
import type { ServerReport } from '../model/report.js';
import { isLocalServer, masterFence, serversOf } from '../kernel/index.js';
import { healthOf, isUnderway, masterHealth, type State } from '../state/state.js';
import { hasFreshReport, peerHighWaterMarks } from '../detection/verdict.js';
import { acknowledgementsOf } from './acknowledgements.js';

/**
 * How many other servers a successor must compare its writes with; 0 if replication is asynchronous. An acknowledged
 * write is on the master and `guaranteed` replicas, and hence on the successor or one of these witnesses.
 */
export function neededWitnesses(state: State): number {
  const { guaranteed } = acknowledgementsOf(state);
  return guaranteed === 0 ? 0 : Math.max(0, serversOf(state).length - guaranteed - 1);
}

/** A failover for which a replica must stop acknowledging the writes of the lost master. */
export interface Detachment {
  readonly master: ServerId;
  readonly epoch: Epoch;
}

/**
 * The detachment required of the local server as a witness, or null. The plan must be durable here, or a restart with
 * an older group state would reattach the server to the lost master. The successor is detached only by its promotion,
 * because it may first need to fetch writes from the lost master.
 */
export function detachmentHere(state: State): Detachment | null {
  const { groupState } = state.record;
  if (groupState?.phase !== 'promoting' || groupState.master === undefined || groupState.target === null) return null;
  if (neededWitnesses(state) === 0 || !isRuleOn(state.config, 'detach-witnesses')) return null;
  const stored = state.durable.groupState;
  if (stored?.phase !== 'promoting' || stored.epoch !== groupState.epoch) return null;
  const { master, epoch } = groupState;
  return isLocalServer(state, master) || isLocalServer(state, groupState.target) ? null : { master, epoch };
}

/**
 * Whether the lost master's local monitor has confirmed its fence in this epoch, directly or through a third monitor.
 * No more writes can then be acknowledged, so witnesses count without being detached.
 */
export function isFenceConfirmed(state: State, epoch: Epoch): boolean {
  return !isRuleOn(state.config, 'detach-witnesses') || isFenceReported(state, epoch);
}

/** Like `isFenceConfirmed`, but unaffected by rules that a simulation disables. */
export function isFenceReported(state: State, epoch: Epoch): boolean {
  return state.record.groupState?.epoch === epoch && (masterFence(state) !== null || state.fenceWord?.epoch === epoch);
}

/**
 * Whether the master is lost and never acknowledged a write without its replicas. Whatever the successor and its
 * witnesses are missing was then never acknowledged.
 */
export function isCoveredBySync(state: State): boolean {
  const { isDown = false, report = null } = masterHealth(state) ?? {};
  return isDown && report?.isSyncAssured === true && acknowledgementsOf(state).guaranteed > 0;
}

/** Whether the failover in progress was requested, and accepts the loss of writes. */
export function isLossAccepted({ requests }: State): boolean {
  return [...requests.values()]
    .filter(isUnderway)
    .some(({ change }) => change.kind === 'failover' && change.acceptLossBytes > 0);
}

/**
 * Whether an unfinished failover may return to the old master. A successor acknowledges writes before the end of its
 * failover is on disk, so witnesses must show that they have received none from it. An empty server is not awaited.
 */
export function mayRollBack(state: State): boolean {
  const { groupState, highWaterMark } = state.record;
  if (groupState?.phase !== 'promoting') return true;
  const former = masterHealth(state)?.report?.position ?? highWaterMark ?? peerHighWaterMarks(state)[0];
  const isWitness = (report: ServerReport | null): boolean => {
    const position = report?.position ?? null;
    return former !== undefined && position !== null && sharedLineage(former, position) === position.lineage;
  };
  const reports = serversOf(state)
    .filter((server) => server !== groupState.master)
    .map((server) => (hasFreshReport(state, server) ? healthOf(state, server).report : null));
  if (reports.filter(isWitness).length >= neededWitnesses(state)) return true;
  return reports.every((report) => isWitness(report) || report?.hasData === false);
}
