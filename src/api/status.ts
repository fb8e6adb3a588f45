// The status resource: all hosts and groups, and what needs attention. `ts status`, `ts watch` and the live page show it.

import * as z from 'zod/mini';
import { clusterView, HOST_STATES, type GroupView } from './cluster-view.js';
import { findingSchema, findingsIn, type Finding } from './findings.js';
import { groupOverviewSchema } from './overview.js';
import { documentSchema, numberOrNull, string, stringOrNull, type Infer } from './schema.js';
import { SEVERITIES } from './severity.js';
import type { Supervisor } from './supervisor.js';

export const statusDocumentSchema = documentSchema(() => ({
  /** The responding monitor. */
  monitor: string,
  /** `critical`, `warning` or `ok`: the severity of the worst finding, apart from notices. */
  severity: z.enum(SEVERITIES),
  /** The text of that finding, or a sentence that says that all is well. */
  summary: string,
  /** One entry for each cause, most severe first. */
  findings: z.array(findingSchema),
  /** The [feature level](../guides/upgrade.md) in force; null until the cluster has stored a configuration. */
  feature_level: numberOrNull,
  /** Every host that has a monitor or a server, sorted by address. */
  hosts: z.array(statusHostSchema),
  /** The groups, in configuration order. */
  groups: z.array(groupOverviewSchema),
}));
export type StatusDocument = Infer<typeof statusDocumentSchema>;

const statusHostSchema = documentSchema(() => ({
  /** Its address. */
  host: string,
  /** The name of its monitor. The address, if the name is ambiguous or the monitor has not connected yet. */
  name: string,
  /** `monitor-down` if only its servers respond, and `unreachable` if nothing on it does. */
  state: z.enum(HOST_STATES),
  /** The version of Quorate with which its monitor last connected; null if unknown. */
  version: stringOrNull,
}));
export type StatusHost = Infer<typeof statusHostSchema>;

/** For this long a monitor may still be connecting to the others, or waiting until it may vote. */
const STARTING_MS = 5000;

const STARTING: Finding = {
  kind: 'starting',
  severity: 'notice',
  text: 'This monitor has just started, and may not have heard from the others yet.',
  advice: 'Try again in a few seconds, or ask another monitor with --monitor.',
  groups: [],
};

export function statusDocument(
  supervisor: Supervisor,
  groups: readonly GroupView[],
  uptimeMs = STARTING_MS,
): StatusDocument {
  const cluster = clusterView(supervisor, groups);
  const findings = findingsIn(cluster);
  const versions = new Map(cluster.upgrade.hosts.map(({ host, version }) => [host, version]));
  const worst = findings.find(({ severity }) => severity !== 'notice');
  return {
    monitor: supervisor.monitor,
    severity: worst?.severity ?? 'ok',
    summary: worst?.text ?? healthyText(groups),
    findings: worst !== undefined && uptimeMs < STARTING_MS ? [...findings, STARTING] : findings,
    feature_level: cluster.upgrade.feature_level,
    hosts: cluster.hosts.map(({ host, name, state }) => ({ host, name, state, version: versions.get(host) ?? null })),
    groups: groups.map(({ overview }) => overview),
  };
}

function healthyText([first, ...others]: readonly GroupView[]): string {
  if (first === undefined) return 'There are no groups.';
  return others.length === 0 ? `${first.overview.group} is healthy.` : `All ${others.length + 1} groups are healthy.`;
}
