// Checks whether the lab can run on this machine.

import { existsSync } from 'node:fs';

/** Null if network namespaces can be created; otherwise the reason. */
export function labObstacle(): string | null {
  if (process.platform !== 'linux') return 'the lab requires Linux network namespaces';
  if (process.getuid?.() !== 0) return 'the lab creates network namespaces: run it as root';
  return existsSync('/proc/self/ns/net') ? null : 'this kernel has no network namespaces';
}

/** Null if the nodes of the Kubernetes cluster can get their cgroups; otherwise the reason. */
export function cgroupObstacle(): string | null {
  if (existsSync('/sys/fs/cgroup/memory')) return null;
  return 'the Kubernetes cluster requires cgroup v1: boot with systemd.unified_cgroup_hierarchy=0';
}
