// Reads the counters by which a master's own expiry and eviction can be told from the writes of its clients.

import type { ServerReport } from '../../../../sentinel/index.js';
import type { Timers } from '../../../platform/timers.js';
import { copyOf, parseInfo, parsePairs, parseWhole, type InfoFields } from '../connection/info.js';
import { textOf } from '../connection/reply.js';
import type { RedisPeer } from './session.js';

/** A master's counters at one offset of its stream. */
export interface Tally {
  readonly lineage: string;
  readonly offset: number;
  /** Keys that it has expired or evicted. Each is one DEL or UNLINK in the stream. */
  readonly removals: number;
  /** Equal in two tallies only if no client has changed any data between them. Null if unknown. */
  readonly changes: string | null;
}

const INTERVAL_MS = 1000;
/** Enough to reach back to the fork of a master that was cut off, because a fenced one adds only two. */
const MAX_TALLIES = 32;
/** What an idle master sends its replicas now and then. */
const PING_BYTES = 14;

/** The recent tallies of one server. */
export class TallyLog {
  readonly #timers: Timers;
  #tallies: readonly (Tally & { readonly isFenced: boolean })[] = [];
  #last = { atMs: Number.NEGATIVE_INFINITY, offset: -1, isFenced: false };

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  get tallies(): readonly Tally[] {
    return this.#tallies;
  }

  /** Call with every report. Reads the counters when the server was fenced or unfenced, and while it is writing. */
  async note({ link, identity }: RedisPeer, { role, position, ...report }: ServerReport): Promise<void> {
    if (role !== 'master' || position === null) return;
    const [last, atMs, isFenced] = [this.#last, this.#timers.nowMs(), report.isFenced === true];
    const isIdle = last.offset >= 0 && (position.offset - last.offset) % PING_BYTES === 0;
    if (isFenced === last.isFenced && (isIdle || atMs - last.atMs < INTERVAL_MS)) return;
    this.#last = { atMs, offset: position.offset, isFenced };
    // In one command, so that the counters belong to the offset.
    const sections = identity.joinsInfo ? ['persistence', 'stats', 'replication'] : [];
    const tally = tallyOf(parseInfo(textOf(await link.call('INFO', ...sections))));
    if (tally === null) return;
    const kept = this.#tallies.filter(({ lineage }) => lineage === tally.lineage).slice(1 - MAX_TALLIES);
    if (isFenced && kept.at(-1)?.isFenced === true && kept.at(-2)?.isFenced === true) kept.pop();
    this.#tallies = [...kept, { ...tally, isFenced }];
  }
}

/** All tallies of the server's current lineage, oldest first, ending with that of `info`, a reply to INFO ALL. */
export function talliesUpTo(info: InfoFields, known: readonly Tally[]): readonly Tally[] {
  const now = tallyOf(info);
  if (now === null) return [];
  const earlier = known.filter(({ lineage, offset }) => lineage === now.lineage && offset <= now.offset);
  const start = startOf(info, now);
  return [...(start === null ? [] : [start]), ...earlier, now];
}

/** Whether the tallies prove that no client has changed any data after that offset. */
export function isUnchangedSince(offset: number, tallies: readonly Tally[]): boolean {
  const changes = tallies.at(-1)?.changes ?? null;
  return changes !== null && tallies.some((tally) => tally.offset <= offset && tally.changes === changes);
}

/** Null unless the server is a master that writes a stream. */
function tallyOf(info: InfoFields): Tally | null {
  const count = (name: string) => parseWhole(info.get(name));
  const [lineage, offset, expired] = [info.get('master_replid'), count('master_repl_offset'), count('expired_keys')];
  if (info.get('role') !== 'master' || info.get('repl_backlog_active') !== '1') return null;
  if (lineage === undefined || offset === null || expired === null) return null;
  // A save resets the first of these, and changes the others.
  const changes = ['rdb_changes_since_last_save', 'rdb_saves', 'rdb_last_save_time'].map(count);
  return {
    lineage: copyOf(lineage),
    offset,
    removals: expired + (count('evicted_keys') ?? 0) + (count('rdb_last_load_keys_expired') ?? 0),
    changes: changes.includes(null) ? null : changes.join(),
  };
}

/** The tally at which a master continued the stream from its snapshot, which no monitor can have read. */
function startOf(info: InfoFields, now: Tally): Tally | null {
  const count = (name: string) => parseWhole(info.get(name)) ?? Number.NaN;
  const calls = (command: string) => Number(parsePairs(info.get(`cmdstat_${command}`) ?? '').get('calls'));
  const offset = count('second_repl_offset') - 1;
  if (!(offset >= 0) || ['replicaof', 'slaveof', 'failover'].some((command) => calls(command) > 0)) return null;
  return { ...now, offset, removals: 0, changes: isAsLoaded(info) ? now.changes : null };
}

/** Whether no client and no master has changed any data since the process started. `info` is a reply to INFO ALL. */
export function isAsLoaded(info: InfoFields): boolean {
  const count = (name: string) => parseWhole(info.get(name)) ?? Number.NaN;
  const startSecond = Math.floor(count('server_time_usec') / 1e6) - count('uptime_in_seconds');
  // A server that has never saved reports its start as the last save.
  const isUnsaved = count('rdb_saves') === 0 && Math.abs(count('rdb_last_save_time') - startSecond) <= 1;
  return isUnsaved && count('rdb_changes_since_last_save') === 0;
}
