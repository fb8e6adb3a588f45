import { completed, type Position, type ServerReport } from '../../../../sentinel/index.js';

/** Completes the reports of one server, in the order in which they come. */
export type Lineage = (report: ServerReport) => ServerReport;

/**
 * Remembers the ancestors of a master's lineage, of which Redis names only the nearest. A master without a replication
 * backlog names none: it takes a new replication ID when its first replica connects, and forgets the former one. The
 * process and its data are the same. So this is reported as a fork at the last known position; otherwise the master
 * would look like one that came back empty.
 */
export function createLineage(): Lineage {
  let last: { readonly instance: string; readonly position: Position } | null = null;
  return (report) => {
    if (report.role !== 'master' || report.position === null) {
      last = null;
      return report;
    }
    const told = last?.instance === report.instance ? continued(last.position, report.position) : report.position;
    const position = last === null ? told : completed(told, last.position);
    last = { instance: report.instance, position };
    return { ...report, position };
  };
}

function continued({ lineage, offset }: Position, position: Position): Position {
  const isNew = position.lineage !== lineage && position.ancestors.length === 0 && position.offset >= offset;
  return isNew ? { ...position, ancestors: [{ lineage, forkOffset: offset }] } : position;
}
