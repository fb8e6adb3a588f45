// Converts a maximum lag that is a duration into bytes, from the master's progress as this monitor has seen it.

import type { ServerReport } from '../model/report.js';
import type { ServerHealth } from '../state/health.js';
import { masterHealth, type State } from '../state/state.js';

/** Roughly how many samples cover the duration. */
const SAMPLES = 16;

/**
 * Call with each report, after the high-water mark has moved. A master that is fenced or has lost data adds nothing, so
 * the duration ends when the master stopped serving.
 */
export function noteProgress({ config, record, now }: State, health: ServerHealth, report: ServerReport): void {
  const { maxLagMs } = config;
  const { groupState, highWaterMark } = record;
  if (maxLagMs === undefined || highWaterMark === null || groupState?.master !== health.server) return;
  const { lineage, offset } = highWaterMark;
  if (report.role !== 'master' || report.isFenced === true || report.position?.lineage !== lineage) return;
  const known = health.progress.at(-1)?.lineage === lineage ? health.progress : [];
  const [previous, last] = [known.at(-2), known.at(-1)];
  const isDense = previous !== undefined && last !== undefined && last.atMs - previous.atMs < maxLagMs / SAMPLES;
  const all = [...(isDense ? known.slice(0, -1) : known), { atMs: now, lineage, offset }];
  const first = all.findLastIndex(({ atMs }) => atMs <= now - maxLagMs);
  health.progress = all.slice(Math.max(0, first));
}

/** How many bytes of the master's writes a successor may be missing. Writes between two samples count as evenly spread. */
export function allowedLagBytes(state: State): number {
  const { config, record } = state;
  const { maxLagBytes, maxLagMs } = config;
  const progress = masterHealth(state)?.progress ?? [];
  const [first, second] = progress;
  const last = progress.at(-1);
  if (maxLagMs === undefined || first === undefined || second === undefined || last === undefined) return maxLagBytes;
  if (last.lineage !== record.highWaterMark?.lineage) return maxLagBytes;
  const excessMs = last.atMs - maxLagMs - first.atMs;
  const olderBytes = excessMs > 0 ? ((second.offset - first.offset) * excessMs) / (second.atMs - first.atMs) : 0;
  return Math.max(maxLagBytes, Math.floor(last.offset - first.offset - olderBytes));
}
