// Decides whether an unfinished failover of a synchronous group may return to the old master. A successor acknowledges
// writes before the end of its failover is on disk, so witnesses must show that they have received none from it.

import { healthOf, masterHealth } from '../state/servers.js';
import { serversOf } from '../kernel/index.js';
import { sharedLineage } from '../model/position.js';
import type { ServerReport } from '../model/report.js';
import type { State } from '../state/state.js';
import { hasFreshReport, peerHighWaterMarks } from '../successor/successor.js';
import { neededWitnesses } from '../synchronous/witnesses.js';

/** Whether a return to the old master loses no acknowledged write. An empty server is no witness, but is not awaited. */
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
