// Checks whether a Redis server is out of memory, unable to save, or empty.

import type { Timers } from '../../../platform/timers.js';
import { parseInfo, parsePairs, parseWhole, type InfoFields } from '../connection/info.js';
import type { RedisLink } from '../connection/link.js';
import { settingOf, textOf } from '../connection/reply.js';

export interface Vitals {
  /** It refuses writes that need memory. */
  readonly isMemoryFull: boolean;
  /** As a master it would refuse writes, because it cannot save its data. */
  readonly isUnableToSave: boolean;
  /** Null if unknown. */
  readonly hasData: boolean | null;
}

/** How long a reading is cached. During a change of master, a server is probed hundreds of times a second. */
const FRESH_MS = 1000;

/** Its commands are batched with the rest of the probe. Unreadable values count as healthy. */
export function createVitalsReader(link: RedisLink, timers: Timers): () => Promise<Vitals> {
  let vitals: Vitals = { isMemoryFull: false, isUnableToSave: false, hasData: null };
  let nextReadMs = Number.NEGATIVE_INFINITY;
  return async () => {
    if (timers.nowMs() < nextReadMs) return vitals;
    nextReadMs = timers.nowMs() + FRESH_MS;
    const [memory, persistence, keyspace] = await Promise.all([
      link.call('INFO', 'memory'),
      link.call('INFO', 'persistence'),
      link.call('INFO', 'keyspace'),
    ]);
    const databases = keyspace.kind === 'value' ? databasesOf(parseInfo(textOf(keyspace))) : null;
    vitals = {
      isMemoryFull: isFull(parseInfo(textOf(memory)), databases),
      isUnableToSave: await isUnableToSave(link, parseInfo(textOf(persistence))),
      hasData: databases === null ? null : databases.length > 0,
    };
    return vitals;
  };
}

/** The counts of each database that holds keys. */
function databasesOf(fields: InfoFields): readonly InfoFields[] {
  return [...fields].filter(([name]) => /^db\d+$/.test(name)).map(([, counts]) => parsePairs(counts));
}

/**
 * Whether the limit is exceeded and no key may be evicted. Like Redis, this does not count the memory for replicas and
 * the append-only file.
 */
function isFull(fields: InfoFields, databases: readonly InfoFields[] | null): boolean {
  const limit = parseWhole(fields.get('maxmemory')) ?? 0;
  const used =
    (parseWhole(fields.get('used_memory')) ?? 0) - (parseWhole(fields.get('mem_not_counted_for_evict')) ?? 0);
  return limit > 0 && used > limit && !canEvict(fields.get('maxmemory_policy') ?? '', databases);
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

/** Mirrors Redis's own rule. The settings are read only after an RDB snapshot has failed. */
async function isUnableToSave(link: RedisLink, fields: InfoFields): Promise<boolean> {
  if (fields.get('aof_enabled') === '1' && fields.get('aof_last_write_status') === 'err') return true;
  if (fields.get('rdb_last_bgsave_status') !== 'err') return false;
  const [stopsWrites, snapshots] = await Promise.all([
    link.call('CONFIG', 'GET', 'stop-writes-on-bgsave-error'),
    link.call('CONFIG', 'GET', 'save'),
  ]);
  return settingOf(stopsWrites) === 'yes' && (settingOf(snapshots) ?? '') !== '';
}
