// How a monitor is configured and launched. `MonitorKind` lets the benchmarks run redis-sentinel in place of quorated.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import type { Launch } from './process-handle.js';
import { missingAgreement } from './agreement.js';

export interface MonitorPlan {
  readonly address: string;
  readonly dir: string;
  readonly group: string;
  /** Server addresses, in order of preference. */
  readonly servers: readonly string[];
  readonly monitors: readonly string[];
  readonly downAfterMs: number;
}

export interface MonitorKind {
  readonly name: string;
  prepare(plan: MonitorPlan): Launch;
  /** Null once all monitors report all servers healthy; otherwise what is still missing. */
  missing(plans: readonly MonitorPlan[]): Promise<string | null>;
}

/** quorate.yaml keys that extend or override the defaults. */
export interface QuorateSettings {
  readonly monitor?: Readonly<Record<string, unknown>>;
  readonly group?: Readonly<Record<string, unknown>>;
  readonly notifications?: readonly Readonly<Record<string, unknown>>[];
}

export interface QuoratedOptions {
  readonly quorated: string;
  readonly settings?: QuorateSettings;
  /** Extra command-line options. */
  readonly options?: readonly string[];
}

/** The returned function writes the host's quorate.yaml. */
export function prepareQuorated({ quorated, settings, options = [] }: QuoratedOptions): (plan: MonitorPlan) => Launch {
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

export function quoratedKind(options: QuoratedOptions): MonitorKind {
  return { name: 'quorated', prepare: prepareQuorated(options), missing: missingAgreement };
}
