// Extracts the PromQL queries from the Grafana dashboard.

import * as z from 'zod/mini';
import { readText } from '../../../kit/source/source-tree.js';

const dashboardSchema = z.object({
  panels: z.array(z.object({ targets: z.optional(z.array(z.object({ expr: z.string() }))) })),
});

interface Variables {
  readonly group: string;
  readonly range: string;
  /** The interval between two data points. */
  readonly step?: string;
}

/** Substitutes the given values for the dashboard's variables. */
export function dashboardQueries({ group, range, step = range }: Variables): readonly string[] {
  const { panels } = dashboardSchema.parse(JSON.parse(readText('conf/prometheus/grafana-dashboard.json')));
  return panels
    .flatMap(({ targets = [] }) => targets)
    .map(({ expr }) => expr.replaceAll('$group', group).replaceAll('$__interval', step))
    .map((expr) => expr.replaceAll(/\$__(?:rate_interval|range)/g, range));
}
