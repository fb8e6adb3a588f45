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
  let last: { readonly instance: string; readonly position: Position } | null = null;
  return (report) => {
    if (report.role !== 'master' || report.position === null) {
      last = null;
      return report;
    }
    const reported = last?.instance === report.instance ? continued(last.position, report.position) : report.position;
    const position = last === null ? reported : completed(reported, last.position);
    last = { instance: report.instance, position };
    return { ...report, position };
  };
}

function continued({ lineage, offset }: Position, position: Position): Position {
  const isNew = position.lineage !== lineage && position.ancestors.length === 0 && position.offset >= offset;
  return isNew ? { ...position, ancestors: [{ lineage, forkOffset: offset }] } : position;
}
