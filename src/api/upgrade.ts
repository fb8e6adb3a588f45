// The upgrade resource: the version on each host, the feature level of the cluster, and what to do next.

import * as z from 'zod/mini';
import { listText } from '../texts/outcome-text.js';
import { boolean, documentSchema, numberOrNull, string, stringOrNull, type Infer } from './schema.js';

export const upgradeDocumentSchema = documentSchema(() => ({
  /** The responding monitor. */
  monitor: string,
  /** The feature level in force; null until the cluster has stored a configuration. */
  feature_level: numberOrNull,
  /** The level to which finishing would raise it now; null if that is impossible or unnecessary. */
  next_level: numberOrNull,
  /** `unknown` while a host cannot vote, `mixed` while hosts await the upgrade, `ready` if it can be finished, otherwise `complete`. */
  state: z.enum(['unknown', 'mixed', 'ready', 'complete']),
  /** The state and the next step, for people. */
  text: string,
  /** The hosts of the cluster. */
  hosts: z.array(upgradeHostSchema),
}));
export type UpgradeDocument = Infer<typeof upgradeDocumentSchema>;

const upgradeHostSchema = documentSchema(() => ({
  /** Its address. */
  host: string,
  /** The name of its monitor, or else its address. */
  name: string,
  /** Whether its monitor is connected and can vote. */
  is_voting: boolean,
  /** The version with which it last connected; null if it has not since the responding monitor started. */
  version: stringOrNull,
  /** The lowest feature level that this version supports. */
  oldest_level: numberOrNull,
  /** The highest. */
  newest_level: numberOrNull,
  /** The protocol of its link to the responding monitor; null without one. */
  protocol: numberOrNull,
}));
export type UpgradeHost = Infer<typeof upgradeHostSchema>;

type Progress = Pick<UpgradeDocument, 'next_level' | 'state' | 'text'>;

/** An upgrade can be finished as soon as all hosts support a higher level, even if their versions differ. */
export function upgradeProgress(level: number | null, hosts: readonly UpgradeHost[]): Progress {
  const waiting = (state: Progress['state'], text: string): Progress => ({ next_level: null, state, text });
  const namesOf = (some: readonly UpgradeHost[]): string => listText(some.map(({ name }) => name));
  const absent = hosts.filter(({ is_voting }) => !is_voting);
  if (absent.length > 0) return waiting('unknown', `${namesOf(absent)} cannot vote. For the cause, run: ts status`);
  if (level === null) return waiting('unknown', 'The cluster gets its feature level with its first group.');
  const newest = hosts.map(({ newest_level }) => newest_level ?? level);
  const highest = Math.max(level, ...newest);
  const common = Math.min(highest, ...newest);
  if (common > level) {
    const text = `All hosts support feature level ${common}. Once you no longer need a way back, run: ts upgrade finish`;
    return { next_level: common, state: 'ready', text };
  }
  const behind = hosts.filter(({ newest_level }) => newest_level !== highest);
  if (behind.length > 0) return waiting('mixed', `Feature level ${highest} needs an upgrade of ${namesOf(behind)}.`);
  return waiting('complete', `Feature level ${level} is the newest that the hosts support.`);
}
