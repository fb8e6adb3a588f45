// Uses `pg_waldump` to find the transactions committed after a fork, and the pages that they changed.

import { existsSync } from 'node:fs';
import { mkdir, rm, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import type { Site } from '../../host/site.js';
import { lsnOf, offsetOf, segmentName, type WalLocation } from '../../sql/timeline.js';
import { readControl, runProgram } from '../server/run-program.js';

export interface Committed {
  readonly commits: number;
  /** Includes subtransactions. */
  readonly xids: ReadonlySet<number>;
  readonly relations: readonly ChangedRelation[];
  /** False if a transaction may have started in WAL that was already recycled. */
  readonly isComplete: boolean;
  /** The WAL segments since the fork. */
  readonly files: readonly string[];
}

export interface ChangedRelation {
  readonly tablespace: number;
  readonly database: number;
  readonly filenode: number;
  /** The pages with inserted or updated rows. */
  readonly blocks: Set<number>;
  deleted: number;
}

/** How many segments before the fork are searched for the start of a transaction. */
const MAX_EARLIER_FILES = 256;

/** The server's WAL must not change during the call. */
export async function readCommitted(
  site: Site,
  location: WalLocation,
  fork: number,
  signal: AbortSignal,
): Promise<Committed> {
  const segmentBytes = Number((await readControl(site))('Bytes per WAL segment'));
  const wal = await linkWal(site, { location, fork, segmentBytes });
  const dump = (kind: string, from: number, to: number, onLine: (line: string) => void) =>
    runProgram(site, ['pg_waldump', '-p', wal.directory, '-t', '1', '-r', kind, '-s', lsnOf(from), '-e', lsnOf(to)], {
      signal,
      onLine,
    });
  const xids = new Set<number>();
  let commits = 0;
  await dump('Transaction', fork, location.offset, (line) => {
    const committed = committedIn(line);
    for (const xid of committed) xids.add(xid);
    commits += Math.min(1, committed.length);
  });
  if (commits === 0) return { commits, xids, relations: [], isComplete: true, files: [] };
  const start = await findStart(dump, { xids, fork, from: wal.from, segmentBytes });
  const relations = new Map<string, ChangedRelation>();
  for (const kind of ['Heap', 'Heap2'])
    await dump(kind, start ?? wal.from, location.offset, (line) => noteChange(relations, xids, line));
  return { commits, xids, relations: [...relations.values()], isComplete: start !== null, files: wal.files };
}

/** The transaction IDs that a `pg_waldump` line commits. */
export function committedIn(line: string): readonly number[] {
  const [, xid, prepared] = /tx: +(\d+),.*? desc: COMMIT(?:_PREPARED (\d+):)? /.exec(line) ?? [];
  const subtransactions = /; subxacts:((?: \d+)+)/.exec(line)?.[1]?.trim().split(' ') ?? [];
  return xid === undefined ? [] : [prepared ?? xid, ...subtransactions].map(Number);
}

/** Records the page or deletion in a `pg_waldump` line, if it belongs to one of `xids`. */
export function noteChange(relations: Map<string, ChangedRelation>, xids: ReadonlySet<number>, line: string): void {
  const change =
    /tx: +(\d+),.*? desc: (INSERT|MULTI_INSERT|UPDATE|HOT_UPDATE|DELETE)\b.*?blkref #0: rel (\d+\/\d+\/\d+) blk (\d+)/.exec(
      line,
    );
  const [, xid, kind, key = '', block] = change ?? [];
  if (!xids.has(Number(xid))) return;
  const [tablespace = 0, database = 0, filenode = 0] = key.split('/').map(Number);
  const relation = relations.get(key) ?? { tablespace, database, filenode, blocks: new Set(), deleted: 0 };
  relations.set(key, relation);
  if (kind === 'DELETE') relation.deleted += 1;
  else relation.blocks.add(Number(block));
}

interface Search {
  readonly xids: ReadonlySet<number>;
  readonly fork: number;
  readonly from: number;
  readonly segmentBytes: number;
}

type Dump = (kind: string, from: number, to: number, onLine: (line: string) => void) => Promise<unknown>;

/** An offset before the fork at which none of the transactions had started; null if the WAL has none. */
async function findStart(dump: Dump, { xids, fork, from, segmentBytes }: Search): Promise<number | null> {
  // Transaction IDs wrap around.
  const oldest = [...xids].reduce((a, b) => (((a - b) | 0) < 0 ? a : b));
  let start: number | null = null;
  const check = (line: string): void => {
    const [, lsn, next] = /lsn: (\S+),.*? desc: RUNNING_XACTS nextXid (\d+)/.exec(line) ?? [];
    if (lsn !== undefined && ((Number(next) - oldest) | 0) <= 0) start = offsetOf(lsn);
  };
  for (let to = fork; start === null && to > from; to = (Math.ceil(to / segmentBytes) - 1) * segmentBytes) {
    // A range may end in the middle of a record.
    await dump('Standby', (Math.ceil(to / segmentBytes) - 1) * segmentBytes, to, check).catch(() => undefined);
  }
  return start;
}

interface LinkedWal {
  readonly directory: string;
  /** Start of the first segment. */
  readonly from: number;
  /** The segments since the fork. */
  readonly files: readonly string[];
}

/** `pg_waldump` reads a single timeline, so the segments of all timelines are linked under timeline 1 names. */
async function linkWal(
  site: Site,
  { location, fork, segmentBytes }: { location: WalLocation; fork: number; segmentBytes: number },
): Promise<LinkedWal> {
  const directory = join(site.workDir, 'wal');
  await rm(directory, { recursive: true, force: true });
  await mkdir(directory);
  const files: string[] = [];
  let from = Math.ceil(location.offset / segmentBytes) * segmentBytes;
  while (from > Math.max(0, fork - MAX_EARLIER_FILES * segmentBytes)) {
    const timeline = location.ancestry.find(({ begin }) => begin < from)?.number ?? 1;
    const file = join(site.dataDir, 'pg_wal', segmentName(timeline, from - 1, segmentBytes));
    if (!existsSync(file)) break;
    await symlink(file, join(directory, segmentName(1, from - 1, segmentBytes)));
    if (from > fork) files.unshift(file);
    from -= segmentBytes;
  }
  if (from > fork) throw new Error('its WAL since the fork has been removed');
  return { directory, from, files };
}
