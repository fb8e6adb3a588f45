// The number of processors that the tools may keep busy.

import { existsSync, readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';

/** The files that hold the quota and its period, in cgroup v2 and v1. */
const QUOTA_FILES = [['cpu.max'], ['cpu/cpu.cfs_quota_us', 'cpu/cpu.cfs_period_us']];

/**
 * The processors of the machine, or the CPU quota of the container if that is less, rounded up. Node 20 ignores the
 * quota. `cgroups` is the mount point of the control groups, whose root is the container's own group.
 */
export function usableProcessors(cgroups = '/sys/fs/cgroup', present = availableParallelism()): number {
  const files = QUOTA_FILES.map((names) => names.map((name) => join(cgroups, name))).find((paths) =>
    paths.every((path) => existsSync(path)),
  );
  const [quota, period] = files?.flatMap((path) => readFileSync(path, 'utf8').trim().split(' ')) ?? [];
  const share = Number(quota) / Number(period);
  // Without a limit, the quota is `max` or -1.
  return share > 0 ? Math.min(present, Math.ceil(share)) : present;
}
