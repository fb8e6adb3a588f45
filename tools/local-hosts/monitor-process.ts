import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import type { Launch } from './process-handle.js';

/** What a monitor of any kind needs to know about the hosts. */
export interface MonitorPlan {
  readonly address: string;
  readonly dir: string;
  readonly group: string;
  /** Addresses of all servers, in the operator's order. */
  readonly servers: readonly string[];
  /** Addresses of all monitors. */
  readonly monitors: readonly string[];
  readonly downAfterMs: number;
}

/** A kind of monitor: how to prepare it on a host, and how to find out whether all monitors are ready. */
export interface MonitorKind {
  readonly name: string;
  prepare(plan: MonitorPlan): Launch;
  /** What is still missing until all monitors find all servers healthy; null when nothing is. */
  missing(plans: readonly MonitorPlan[]): Promise<string | null>;
}

/** Keys of quorate.yaml that are added to the usual ones, or replace them. */
export interface QuorateSettings {
  readonly monitor?: Readonly<Record<string, unknown>>;
  readonly group?: Readonly<Record<string, unknown>>;
  readonly notifications?: Readonly<Record<string, unknown>>;
}

export interface QuoratedParts {
  readonly quorated: string;
  readonly settings?: QuorateSettings;
  /** Further options on its command line. */
  readonly options?: readonly string[];
}

/** Writes the host's quorate.yaml. */
export function prepareQuorated({ quorated, settings, options = [] }: QuoratedParts): (plan: MonitorPlan) => Launch {
  return (plan) => {
    const configFile = join(plan.dir, 'quorate.yaml');
    writeQuorateConfig(configFile, plan, settings);
    return {
      name: `quorated ${plan.address}`,
      command: quorated,
      args: ['--config', configFile, ...options],
      cwd: plan.dir,
      logFile: join(plan.dir, 'quorated.log'),
    };
  };
}

/** Writes a quorate.yaml for one group. */
export function writeQuorateConfig(file: string, plan: MonitorPlan, settings: QuorateSettings = {}): void {
  const { address, dir, group, servers, monitors, downAfterMs } = plan;
  const peers = monitors.filter((other) => other !== address);
  const config = {
    monitor: { name: `host-${address}`, address, data_dir: join(dir, 'quorate'), peers, ...settings.monitor },
    ...(settings.notifications === undefined ? {} : { notifications: settings.notifications }),
    groups: [{ name: group, engine: 'redis', servers, down_after: `${downAfterMs}ms`, ...settings.group }],
  };
  writeFileSync(file, stringify(config));
}
