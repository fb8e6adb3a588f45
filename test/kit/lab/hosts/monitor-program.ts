// The monitors that a lab can run: quorated, and redis-sentinel for comparison.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { prepareQuorated, type MonitorPlan } from '../../../../tools/local-hosts/monitor-process.js';
import type { Launch } from '../../../../tools/local-hosts/process-handle.js';
import { findProgram } from '../../../../tools/local-hosts/programs.js';
import { redisSentinelKind } from '../../../../tools/bench/redis-sentinel.js';
import { ROOT } from '../../../../tools/root.js';
import { TOOL_PATH } from './system-tool.js';

export const LAB_GROUP = 'telemetry';
export const LAB_SECRET = 'the secret of the lab';
const PASSWORD = 'of the lab';

export interface MonitorProgram {
  readonly name: string;
  readonly redisLines: readonly string[];
  /** The password for changes over RESP; undefined if none is required. */
  readonly password: string | undefined;
  /** Writes the monitor's configuration. */
  prepare(site: MonitorPlan): Launch;
}

/** Extra keys for the group in quorate.yaml. */
export type GroupSettings = Readonly<Record<string, unknown>>;

/** For benchmarks and the soak test. With these, a stall of the machine causes a fence or a failover. */
export const SHORT_TIMES: GroupSettings = { down_after: '1s', lease: '1s' };

/** The servers start fenced, and the times are the product's defaults. */
export function quoratedProgram(group: GroupSettings = {}): MonitorProgram {
  const settings = { monitor: { password: PASSWORD, secret_file: 'secret' }, group };
  const prepare = prepareQuorated({ quorated: join(ROOT, 'bin/quorated'), settings });
  return {
    name: 'quorate',
    redisLines: [`include ${join(ROOT, 'conf/redis-managed.conf')}`],
    password: PASSWORD,
    prepare: (site) => {
      writeFileSync(join(site.dir, 'secret'), `${LAB_SECRET}\n`, { mode: 0o600 });
      return prepare(site);
    },
  };
}

/**
 * Has the `down_after` of `SHORT_TIMES`. With `isAdvised`, the servers have the settings that Sentinel's documentation
 * recommends against partitions.
 */
export function redisSentinelProgram({ isAdvised }: { isAdvised: boolean }): MonitorProgram {
  const kind = redisSentinelKind({ redisSentinel: findProgram({ name: 'redis-sentinel', path: TOOL_PATH }) });
  return {
    name: isAdvised ? 'redis-sentinel, min-replicas' : 'redis-sentinel',
    redisLines: isAdvised ? ['min-replicas-to-write 1', 'min-replicas-max-lag 10'] : [],
    password: undefined,
    prepare: (site) => kind.prepare({ ...site, downAfterMs: 1000 }),
  };
}
