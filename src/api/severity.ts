// How urgent a problem is. The monitor, `ts` and the live page share this scale.

/** Most severe first. A `notice` affects neither clients nor failover. */
export const SEVERITIES = ['critical', 'warning', 'notice', 'ok'] as const;
export type Severity = (typeof SEVERITIES)[number];

/** Sorts the most severe first. */
export function bySeverity(a: { readonly severity: Severity }, b: { readonly severity: Severity }): number {
  return SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity);
}

/** The statuses in which clients cannot use the server, or an operator must intervene. */
const CRITICAL_STATUSES: ReadonlySet<string> = new Set([
  'down',
  'faulty',
  'writes-refused',
  'no-quorum',
  'claims-master',
  'not-master',
  'failed',
  'takeover',
  'diverged-writes-not-saved',
]);

export function severityOfServer({ status }: { readonly status: { readonly kind: string } }): Severity {
  if (status.kind === 'ok') return 'ok';
  return CRITICAL_STATUSES.has(status.kind) ? 'critical' : 'warning';
}
