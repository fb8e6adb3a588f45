// Tracks the ancestors of a master's lineage, of which Redis reports only the most recent.

import { completed, type Position, type ServerReport } from '../../../../sentinel/index.js';

/** Adds ancestors to one server's reports, which must be passed in order. */
export type Lineage = (report: ServerReport) => ServerReport;

/**
 * A master without a backlog reports no ancestor: when its first replica connects, it changes its replication ID and
 * forgets the old one. Its process and data are unchanged, so this is reported as a fork at the last known position.
 * Otherwise it would appear to have restarted empty.
 */
export function createLineage(): Lineage {
  let last: (Pick<ServerReport, 'instance' | 'role'> & { readonly position: Position }) | null = null;
  return (report) => {
    const { instance, role } = report;
    if (role !== 'master' || report.position === null) {
      // A successor that has fetched writes from another server changes its lineage twice in a row.
      last = report.position === null ? null : { instance, role, position: report.position };
      return report;
    }
    const same = last?.instance === instance && last.role === 'master' ? last : null;
    const reported = same === null ? report.position : continued(same.position, report.position);
    const position = last === null ? reported : completed(reported, last.position);
    last = { instance, role, position };
    return { ...report, position };
  };
}

function continued({ lineage, offset }: Position, position: Position): Position {
  const isNew = position.lineage !== lineage && position.ancestors.length === 0 && position.offset >= offset;
  return isNew ? { ...position, ancestors: [{ lineage, forkOffset: offset }] } : position;
}
