// How much WAL Quorate's replication slots may retain on this host.

import { statfs } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod/mini';
import type { Session } from '../sql/session.js';
import type { Site } from './site.js';

export interface WalRoom {
  readonly freeBytes: number;
  readonly maxWalBytes: number;
  /** What `wal_keep_size` and the checkpoints retain. Giving up a slot that retains less frees nothing. */
  readonly keptBytes: number;
  /** What a slot may retain even on an empty disk. */
  readonly limitBytes: number;
}

/** `high`: time to warn. `excessive`: time to give the slot up. */
export type Pressure = 'high' | 'excessive';

const MIB = 1024 * 1024;
/** The WAL that a slot may retain, as a multiple of `max_wal_size`. */
const SLOT_WAL_FACTOR = 4;
/** Twice what counts as a full disk. */
const MIN_RESERVE_BYTES = 64 * MIB;

/** The reserve takes the WAL that is written until a checkpoint has removed what the slot retained. */
export function pressureOf(retainedBytes: number, room: WalRoom): Pressure | null {
  const { freeBytes, maxWalBytes, keptBytes, limitBytes } = room;
  const reserveBytes = Math.max(maxWalBytes, MIN_RESERVE_BYTES);
  const isBeyond = (fraction: number): boolean =>
    retainedBytes > fraction * Math.max(limitBytes, keptBytes) ||
    (retainedBytes > fraction * keptBytes && fraction * freeBytes < reserveBytes);
  return isBeyond(1) ? 'excessive' : isBeyond(0.5) ? 'high' : null;
}

const megabytesSchema = z.object({ max_wal_size: z.number(), wal_keep_size: z.number(), limit: z.number() });

const MEGABYTES = `select json_object_agg(replace(name, 'max_slot_wal_keep_size', 'limit'), setting::int) from pg_settings
  where name in ('max_wal_size', 'wal_keep_size', 'max_slot_wal_keep_size')`;

export async function walRoomOf({ dataDir }: Site, session: Session): Promise<WalRoom> {
  const { max_wal_size: max, wal_keep_size: kept, limit } = await session.json(MEGABYTES, megabytesSchema);
  const { bavail, bsize } = await statfs(join(dataDir, 'pg_wal'));
  const limitBytes = MIB * (limit < 0 ? SLOT_WAL_FACTOR * max : limit);
  return { freeBytes: bavail * bsize, maxWalBytes: MIB * max, keptBytes: MIB * Math.max(kept, max / 2), limitBytes };
}

/**
 * The value of `max_slot_wal_keep_size` that protects the disk while the agent is down: at most half of the WAL's file
 * system. The agent recognizes its own value by the plus sign, also in a clone.
 */
export async function slotLimitOf({ dataDir }: Pick<Site, 'dataDir'>, maxWalMegabytes: number): Promise<string> {
  const half = Math.floor((await walDiskOf(dataDir)).totalBytes / 2 / MIB);
  return `+${Math.max(maxWalMegabytes, Math.min(SLOT_WAL_FACTOR * maxWalMegabytes, half))}`;
}

/**
 * The `wal_keep_size` that the WAL's file system has room for, in megabytes: at most `max_wal_size`, and half of what is
 * left beside the WAL of a checkpoint. It changes in steps, so that it does not follow every change of the free space.
 */
export async function keptMegabytesOf(
  { dataDir }: Pick<Site, 'dataDir'>,
  { maxWalMegabytes, walBytes }: { readonly maxWalMegabytes: number; readonly walBytes: number },
): Promise<number> {
  const room = ((await walDiskOf(dataDir)).freeBytes + walBytes) / MIB;
  const steps = [1, 2, 4].map((divisor) => Math.floor(maxWalMegabytes / divisor));
  return steps.find((kept) => 2 * kept <= room - maxWalMegabytes) ?? 0;
}

/** The sizes are infinite while the directory cannot be read, as before the first clone. */
async function walDiskOf(dataDir: string): Promise<{ readonly totalBytes: number; readonly freeBytes: number }> {
  const unknown = { blocks: Number.POSITIVE_INFINITY, bavail: Number.POSITIVE_INFINITY, bsize: 1 };
  const { blocks, bavail, bsize } = await statfs(join(dataDir, 'pg_wal')).catch(() => unknown);
  return { totalBytes: blocks * bsize, freeBytes: bavail * bsize };
}

/** SQL for the agent's value of a setting, which has a plus sign. It is null if the setting is not the agent's. */
export function ownValueOf(name: 'max_slot_wal_keep_size' | 'wal_keep_size'): string {
  return `(select max(setting) from pg_file_settings
    where name = '${name}' and setting like '+%' and sourcefile like '%postgresql.auto.conf')`;
}
