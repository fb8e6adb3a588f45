// Checks whether a Redis server is out of memory, unable to save, or empty.

import type { ServerReport } from '../../../../sentinel/index.js';
import type { Timers } from '../../../platform/timers.js';
import { findField, parsePairs, parseWhole, type InfoFields } from '../connection/info.js';
import type { RedisLink } from '../connection/link.js';
import { settingOf, textOf } from '../connection/reply.js';

export interface Vitals {
  /** Above the limit it refuses writes that need memory. Undefined if it has none, or can evict keys. */
  readonly memory: ServerReport['memory'];
  /** As a master it would refuse writes, because it cannot save its data. */
  readonly isUnableToSave: boolean;
  /** Null if unknown. */
  readonly hasData: boolean | null;
  /** Whether it writes an append-only file. */
  readonly hasLog: boolean;
}

/** How long a reading is cached. During a change of master, a server is probed hundreds of times a second. */
const FRESH_MS = 1000;

const SECTIONS = ['memory', 'persistence', 'keyspace'];

/** Its commands are batched with the rest of the probe. Unreadable values count as healthy. */
export function createVitalsReader(link: RedisLink, timers: Timers, joinsInfo: boolean): () => Promise<Vitals> {
  let cached: { readonly vitals: Vitals; readonly untilMs: number } | null = null;
  return async () => {
    const nowMs = timers.nowMs();
    if (cached !== null && nowMs < cached.untilMs) return cached.vitals;
    const replies = joinsInfo
      ? [await link.call('INFO', ...SECTIONS)]
      : await Promise.all(SECTIONS.map((section) => link.call('INFO', section)));
    const info = replies.map(textOf).join('\n');
    const databases = replies.at(-1)?.kind === 'value' ? databasesOf(info) : null;
    const vitals = {
      memory: memoryOf(info, databases),
      isUnableToSave: hasAofFailed(info) || (hasSnapshotFailed(info) && (await stopsWrites(link))),
      hasData: databases === null ? null : databases.length > 0,
      hasLog: findField(info, 'aof_enabled') === '1',
    };
    // While it loads, Redis reports no append-only file, and perhaps no keys.
    cached = findField(info, 'loading') === '1' ? null : { vitals, untilMs: nowMs + FRESH_MS };
    return vitals;
  };
}

/** The counts of each database that holds keys, unparsed. */
function databasesOf(info: string): readonly string[] {
  return (info.match(/^db\d+:.*/gm) ?? []).map((line) => line.slice(line.indexOf(':') + 1));
}

/** Like Redis, this does not count the memory for replicas and the append-only file. */
function memoryOf(info: string, databases: readonly string[] | null): Vitals['memory'] {
  const bytes = (name: string): number => parseWhole(findField(info, name)) ?? 0;
  const limitBytes = bytes('maxmemory');
  if (limitBytes <= 0 || canEvict(findField(info, 'maxmemory_policy') ?? '', databases?.map(parsePairs) ?? null))
    return undefined;
  return { usedBytes: bytes('used_memory') - bytes('mem_not_counted_for_evict'), limitBytes };
}

/**
 * A server that finds no key to evict refuses writes, whatever its policy is. The policies `volatile-*` evict only keys
 * with an expiry.
 */
function canEvict(policy: string, databases: readonly InfoFields[] | null): boolean {
  if (policy === 'noeviction') return false;
  const evictable = policy.startsWith('volatile-') ? 'expires' : 'keys';
  return databases === null || databases.some((counts) => counts.get(evictable) !== '0');
}

function hasAofFailed(info: string): boolean {
  return findField(info, 'aof_enabled') === '1' && findField(info, 'aof_last_write_status') === 'err';
}

function hasSnapshotFailed(info: string): boolean {
  return findField(info, 'rdb_last_bgsave_status') === 'err';
}

/** Whether a failed snapshot stops writes, by Redis's own rule. */
async function stopsWrites(link: RedisLink): Promise<boolean> {
  const [stops, snapshots] = await Promise.all([
    link.call('CONFIG', 'GET', 'stop-writes-on-bgsave-error'),
    link.call('CONFIG', 'GET', 'save'),
  ]);
  return settingOf(stops) === 'yes' && (settingOf(snapshots) ?? '') !== '';
}
