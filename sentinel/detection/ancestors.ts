import type { View } from '../model/message.js';
import { completed } from '../model/position.js';
import type { Position, ServerReport } from '../model/report.js';
import type { State } from '../state/state.js';

/**
 * The report, with all ancestors that are known of its history. A server may name only the nearest one (Redis does), and
 * this monitor may have been away when the older ones ended. So it also uses what its peers see.
 */
export function withAncestors(state: State, report: ServerReport): ServerReport {
  if (report.position === null) return report;
  const position = knownPositions(state).reduce(completed, report.position);
  return position === report.position ? report : { ...report, position };
}

/** Masters first: a replica names the place where it changed over to the new lineage, which may be before the fork. */
function knownPositions(state: State): readonly Position[] {
  const masters: Position[] = state.record.highWaterMark === null ? [] : [state.record.highWaterMark];
  const others: Position[] = [];
  const add = ({ role, position }: Pick<View, 'role' | 'position'>): void => {
    if (position !== null) (role === 'master' ? masters : others).push(position);
  };
  for (const { report } of state.serverHealth.values()) if (report !== null) add(report);
  for (const { heartbeat } of state.peers.values()) heartbeat?.views.forEach(add);
  return masters.concat(others);
}
