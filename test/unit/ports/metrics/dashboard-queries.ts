import * as z from 'zod/mini';
import { readText } from '../../../kit/source/source-tree.js';

const dashboardSchema = z.object({
  panels: z.array(z.object({ targets: z.optional(z.array(z.object({ expr: z.string() }))) })),
});

interface Variables {
  readonly group: string;
  readonly range: string;
  /** Time between two points. */
  readonly step?: string;
}

/** The queries of all panels of the dashboard, with these values in the place of its variables. */
export function dashboardQueries({ group, range, step = range }: Variables): readonly string[] {
  const { panels } = dashboardSchema.parse(JSON.parse(readText('conf/prometheus/grafana-dashboard.json')));
  return panels
    .flatMap(({ targets = [] }) => targets)
    .map(({ expr }) => expr.replaceAll('$group', group).replaceAll('$__interval', step))
    .map((expr) => expr.replaceAll(/\$__(?:rate_interval|range)/g, range));
}
