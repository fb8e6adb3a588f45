// Compares what the groups need with the limits of this process on file descriptors and memory.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { GroupConfig } from '../config/config.js';
import { countText } from '../platform/values/measure-text.js';

/** As a limit, infinite if there is none or if it is unknown. */
export interface Resources {
  readonly descriptors: number;
  readonly memoryBytes: number;
}

const MIB = 1_048_576;
/** The base covers files, peer links, helper programs and notifications. */
const DESCRIPTORS = { base: 256, perServer: 2 };
/** An estimate. */
const MEMORY_BYTES = { base: 100 * MIB, perGroup: 256 * 1024 };
/** With fewer, the ports would evict ordinary clients. */
const MIN_CLIENT_DESCRIPTORS = 256;
/** Suggested in addition to what the groups need. */
const FOR_CLIENTS: Resources = { descriptors: 16_384, memoryBytes: 128 * MIB };

export function resourcesFor(groups: readonly Pick<GroupConfig, 'servers'>[]): Resources {
  const servers = groups.reduce((sum, group) => sum + group.servers.length, 0);
  return {
    descriptors: DESCRIPTORS.base + servers * DESCRIPTORS.perServer,
    memoryBytes: MEMORY_BYTES.base + groups.length * MEMORY_BYTES.perGroup,
  };
}

/** One sentence for each limit that is too low for these groups, with the remedy. */
export function shortages(groups: readonly Pick<GroupConfig, 'servers'>[], limits: Resources): readonly string[] {
  const { descriptors: forGroups, memoryBytes } = resourcesFor(groups);
  const descriptors = forGroups + MIN_CLIENT_DESCRIPTORS;
  const inMib = (bytes: number): number => Math.ceil(bytes / MIB);
  const text = (needed: string, limit: number | string, setting: string): string =>
    `the monitor needs about ${needed} for ${countText(groups.length, 'group')}, but its limit is ${limit}. ` +
    `Set ${setting} under [Service] with: systemctl edit quorated. Then run: systemctl restart quorated. In a container, raise the limit of the container`;
  return [
    descriptors > limits.descriptors &&
      text(`${descriptors} file descriptors`, limits.descriptors, `LimitNOFILE=${forGroups + FOR_CLIENTS.descriptors}`),
    memoryBytes > limits.memoryBytes &&
      text(
        `${inMib(memoryBytes)} MiB of memory`,
        `${inMib(limits.memoryBytes)} MiB`,
        `MemoryMax=${inMib(memoryBytes + FOR_CLIENTS.memoryBytes)}M`,
      ),
  ].filter((each) => each !== false);
}

/** `read` returns an empty text for a missing file. */
export function readResourceLimits(read = readIfExists): Resources {
  const limitIn = (text: string | undefined): number =>
    /^\d+\s*$/.test(text ?? '') ? Number(text) : Number.POSITIVE_INFINITY;
  const cgroups = read('/proc/self/cgroup');
  const files = [
    ...ancestorsOf(/^0::(.*)$/m.exec(cgroups)?.[1]).map((path) => join('/sys/fs/cgroup', path, 'memory.max')),
    ...ancestorsOf(/^\d+:memory:(.*)$/m.exec(cgroups)?.[1]).map((path) =>
      join('/sys/fs/cgroup/memory', path, 'memory.limit_in_bytes'),
    ),
  ];
  return {
    descriptors: limitIn(/^Max open files +(\S+)/m.exec(read('/proc/self/limits'))?.[1]),
    memoryBytes: Math.min(...files.map((file) => limitIn(read(file)))),
  };
}

/** Including itself: the limit of each one applies. */
function ancestorsOf(cgroup: string | undefined): readonly string[] {
  const names = cgroup?.split('/') ?? [];
  return names.map((_, index) => names.slice(0, index + 1).join('/'));
}

function readIfExists(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
}
