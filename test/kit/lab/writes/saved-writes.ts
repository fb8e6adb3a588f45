// Reads the diverged writes that the lab's monitors saved to lost and found.

import { execFileSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdtempSync, readFileSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { waitUntil } from '../../../../tools/local-hosts/deadline.js';
import { startProcess } from '../../../../tools/local-hosts/process-handle.js';
import { askRedis } from '../../../../tools/local-hosts/redis-client.js';
import { prepareRedis } from '../../../../tools/local-hosts/redis-process.js';
import { systemTimers as timers } from '../../../../src/platform/timers.js';
import { LAB_GROUP } from '../hosts/monitor-program.js';
import { REQUEST_TIMEOUT_MS } from '../../soon.js';

const LOAD_TIMEOUT_MS = 10_000;

interface Wanted {
  readonly hostDirs: readonly string[];
  /** Default: that of the lab. */
  readonly group?: string;
  /** The sets to look for. */
  readonly keys: readonly string[];
  /** Older entries cannot contain these sets. */
  readonly sinceUnixMs: number;
}

/** The members of the given sets, found by loading each entry into a temporary server. */
export async function savedWrites(wanted: Wanted): Promise<ReadonlyMap<string, ReadonlySet<number>>> {
  const found = new Map(wanted.keys.map((key) => [key, new Set<number>()]));
  const isRecent = (entry: string) => statSync(join(entry, 'manifest.json')).mtimeMs >= wanted.sinceUnixMs;
  for (const entry of wanted.hostDirs.flatMap((dir) => savedEntriesOf(dir, wanted.group)).filter(isRecent)) {
    await withSpareServer(entry, async (ask) => {
      for (const [key, values] of found) for (const value of await ask('SMEMBERS', key)) values.add(Number(value));
    });
  }
  return found;
}

/** The directories of all lost-and-found entries on a host. */
export function savedEntriesOf(hostDir: string, group = LAB_GROUP): readonly string[] {
  const place = join(hostDir, 'quorate', 'lost-and-found', group);
  if (!existsSync(place)) return [];
  return readdirSync(place)
    .map((id) => join(place, id))
    .filter((directory) => existsSync(join(directory, 'manifest.json')));
}

type Ask = (...command: [string, ...string[]]) => Promise<readonly string[]>;

/** Loads the entry's RDB snapshot or, if it has none, replays its commands as docs/guides/lost-and-found.md shows. */
async function withSpareServer(entry: string, use: (ask: Ask) => Promise<void>): Promise<void> {
  const dir = mkdtempSync(join(tmpdir(), 'quorate-spare-'));
  const [dump, stream] = [join(entry, 'dump.rdb'), join(entry, 'stream.resp')];
  if (existsSync(dump)) copyFileSync(dump, join(dir, 'dump.rdb'));
  const path = join(dir, 'spare.sock');
  const launch = prepareRedis({ address: '127.0.0.1', port: 0, dir, master: null, lines: [`unixsocket ${path}`] });
  const server = await startProcess({ launch, timers });
  const ask = (...command: [string, ...string[]]) => askRedis({ path, command, timeoutMs: REQUEST_TIMEOUT_MS });
  try {
    const missing = () => ask('PING').then(() => null, String);
    await waitUntil({ what: 'a spare server with the snapshot', timeoutMs: LOAD_TIMEOUT_MS, timers, missing });
    if (!existsSync(dump)) execFileSync('redis-cli', ['-s', path, '--pipe'], { input: readFileSync(stream) });
    await use(async (...words) => (await ask(...words)) as string[]);
  } finally {
    await server.stop(1000);
    rmSync(dir, { recursive: true, force: true });
  }
}
