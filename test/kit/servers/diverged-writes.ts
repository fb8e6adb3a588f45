// Fixtures for tests that copy diverged writes from a real Redis server.

import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { completed, forkOf, serverId, type Position, type ServerId } from '../../../sentinel/index.js';
import type { EngineServer } from '../../../src/engines/contract/engine.js';
import type { CopyResult } from '../../../src/engines/contract/diverged-writes.js';
import { answered } from '../contract/engine-contract.js';
import { startRedis, type RedisProcess } from './redis-server.js';
import { waitFor } from '../wait-for.js';
import { TIMEOUT_MS } from './redis-engine.js';
import { freshHost } from './loopback.js';

/** The files of a copy, by name. */
export type Copied = Map<string, Buffer>;

/** Keeps the copied files in memory. */
export async function copyInto(
  files: Copied,
  server: EngineServer,
  given: {
    master?: ServerId;
    reference?: Position | null;
    /** A position with older ancestors than Redis reports. */
    known?: Position;
    refusal?: string;
    isLocal?: boolean;
    mayCopyAll?: boolean;
    onProgress?: (percent: number | null) => void;
  } = {},
): Promise<CopyResult> {
  const { reference = null, refusal = null, isLocal = true, mayCopyAll = true, onProgress = () => undefined } = given;
  const { known } = given;
  const result = await server.copyDivergedWrites?.({
    master: given.master ?? serverId('127.0.0.1:1'),
    forkOf: (position) => reference && forkOf(reference, known ? completed(position, known) : position),
    isOnThisHost: isLocal,
    mayCopyAll,
    admit: async () => refusal,
    open: async (name) => {
      const parts: Buffer[] = [];
      return {
        write: async (bytes) => void parts.push(Buffer.from(bytes)),
        close: async () => void files.set(name, Buffer.concat(parts)),
      };
    },
    onProgress,
  });
  if (result === undefined) throw new Error('the engine copies nothing');
  return result;
}

/** The sorted keys that a spare server finds in an RDB snapshot, as described in docs/guides/lost-and-found.md. */
export async function keysIn(snapshot: Buffer = Buffer.alloc(0)): Promise<readonly string[]> {
  const dir = await mkdtemp(join(tmpdir(), 'quorate-spare-'));
  try {
    await writeFile(join(dir, 'dump.rdb'), snapshot);
    const spare = await startRedis({ host: freshHost(), port: 6379, dir });
    const keys = (await spare.cli('KEYS', '*')).split('\n').toSorted();
    await spare.stop();
    return keys;
  } finally {
    await rm(dir, { recursive: true, force: true });
  }
}

export async function positionOf(server: EngineServer): Promise<Position> {
  const { position } = answered(await server.probe(TIMEOUT_MS));
  if (position === null) throw new Error('the server has no position');
  return position;
}

export async function waitForLink(replica: RedisProcess): Promise<void> {
  await waitFor(`${replica.id} is linked`, async () =>
    (await replica.cli('INFO', 'replication')).includes('master_link_status:up'),
  );
}

/** Waits until the replica has every byte that the master has. */
export async function waitForEqual(master: RedisProcess, replica: RedisProcess): Promise<void> {
  await waitForLink(replica);
  const offset = async (server: RedisProcess, field: string): Promise<string> =>
    new RegExp(`${field}:(\\d+)`).exec(await server.cli('INFO', 'replication'))?.[1] ?? '';
  await waitFor(`${replica.id} has caught up`, async () => {
    return (await offset(master, 'master_repl_offset')) === (await offset(replica, 'slave_repl_offset'));
  });
}
