// Catches a successor up before it is promoted: with a replica that is ahead, or under synchronous replication with
// enough witnesses.

import {
  completed,
  forkOf,
  type ActionResult,
  type Position,
  type ServerId,
  type ServerReport,
} from '../../../sentinel/index.js';
import type { EngineServer } from '../../engines/contract/engine.js';
import { createMutex } from '../../platform/mutex.js';
import { pause, type Timers } from '../../platform/timers.js';

/** A successor, and the servers that may have acknowledged writes that it is missing. */
export interface Gathering {
  readonly server: EngineServer;
  readonly others: () => readonly EngineServer[];
  /** The number of witnesses required. */
  readonly witnesses: number;
  /** The failed master, and its highest known position. */
  readonly master: ServerId | null;
  readonly highWaterMark: Position | null;
  /** The epoch of the failover. */
  readonly epoch: number;
  /** Whether the failed master's local monitor has fenced it. */
  readonly isFenceConfirmed: () => boolean;
  readonly timeoutMs: number;
  readonly timers: Timers;
}

/**
 * If a witness is ahead, the successor briefly replicates from it. The failed master may still be running, so only
 * servers that no longer acknowledge its writes count.
 * @returns null on success, otherwise the reason
 */
export function gatherWrites(gathering: Gathering): Promise<string | null> {
  const { server, others, witnesses, timeoutMs, timers } = gathering;
  const untilMs = timers.nowMs() + timeoutMs;
  const inTurn = createMutex();
  let covered = 0;
  return new Promise((resolve) => {
    const asked = others().map(async (other) => {
      const position = await finalPositionOf(gathering, other, () => (covered < witnesses ? untilMs : 0));
      await inTurn(async () => {
        if (position === null || covered >= witnesses) return;
        if (await cover(gathering, { other, position, untilMs })) covered += 1;
        if (covered >= witnesses) resolve(null);
      });
    });
    const shortfall = () =>
      `${server.server} may be missing acknowledged writes: it has caught up with ${covered} of ${witnesses} required witnesses. A witness needs a running monitor and agent`;
    void Promise.all(asked).then(() => resolve(shortfall()));
  });
}

/**
 * The successor briefly replicates from `source`, which cannot be the master itself. A failure does not stop the
 * failover: the leader compares the positions afterwards, and reports what is missing.
 *
 * @returns the position of the source; null if it is unknown
 */
export async function fetchWrites(gathering: Omit<Gathering, 'witnesses'>, source: ServerId): Promise<Position | null> {
  const { others, timeoutMs, timers } = gathering;
  const untilMs = timers.nowMs() + timeoutMs;
  const other = others().find(({ server }) => server === source);
  const prepared = await other?.prepareSource?.(timeoutMs);
  if (other === undefined || prepared?.isDone !== true || prepared.position === null) return null;
  await cover(gathering, { other, position: prepared.position, untilMs });
  return prepared.position;
}

const POLL_MS = 5;

/** Waits until the server cannot acknowledge further writes. Null on timeout, or if it has no position. */
async function finalPositionOf(
  { master, epoch, isFenceConfirmed, timers }: Gathering,
  other: EngineServer,
  untilMs: () => number,
): Promise<Position | null> {
  while (timers.nowMs() < untilMs()) {
    const wasFenced = isFenceConfirmed();
    const report = await reportOf(other, Math.ceil(untilMs() - timers.nowMs()));
    if (report === null || report.position === null) return null;
    const isStopped = other.server === master && (report.role === 'replica' || report.isFenced === true);
    if (wasFenced || isStopped || report.detachedInEpoch === epoch) return report.position;
    await pause(timers, POLL_MS);
  }
  return null;
}

interface Witness {
  readonly other: EngineServer;
  readonly position: Position;
  readonly untilMs: number;
}

/** Whether the successor has all writes of the witness, or gets them in time. */
async function cover(gathering: Omit<Gathering, 'witnesses'>, { other, position, untilMs }: Witness): Promise<boolean> {
  const { server, master, highWaterMark, timers } = gathering;
  const leftMs = (): number => Math.ceil(untilMs - timers.nowMs());
  for (let isFollowing = false; leftMs() > 0; isFollowing = true) {
    const report = await reportOf(server, leftMs());
    const own = report?.position ?? null;
    if (own === null) return false;
    if (report?.upstream?.master === master && isLeftBehind(position, own, highWaterMark)) return true;
    const standing = standingOf(own, position, highWaterMark);
    if (standing !== 'behind') return standing === 'covers';
    if (isFollowing) await pause(timers, POLL_MS);
    else await server.follow(other.server, { keepsClients: true, isSuccessor: true, timeoutMs: leftMs() });
  }
  return false;
}

/**
 * Ignores writes that `other` made after it forked from the failed master's lineage: that master acknowledged none of
 * them.
 */
export function standingOf(
  own: Position,
  other: Position,
  highWaterMark: Position | null,
): 'covers' | 'behind' | 'apart' {
  if (own.lineage === other.lineage) return own.offset >= other.offset ? 'covers' : 'behind';
  const fork = forkOf(own, other);
  if (fork === null) return 'apart';
  const left =
    highWaterMark === null || forkOf(other, highWaterMark)?.bytes === 0 ? null : forkOf(highWaterMark, other);
  // The successor may not have reached the fork yet.
  const sharedOffset = Math.min(fork.offset, own.offset);
  if (left !== null && left.bytes > 0) return sharedOffset >= left.offset ? 'covers' : 'apart';
  if (sharedOffset >= other.offset) return 'covers';
  return forkOf(other, own)?.bytes === 0 ? 'behind' : 'apart';
}

/**
 * Whether `other` is still on the previous lineage, which the failed master left at or after the high-water mark. A
 * master can fail before any monitor has seen its new lineage, which is then visible only on its replica.
 */
function isLeftBehind(other: Position, replica: Position, highWaterMark: Position | null): boolean {
  return (
    other.lineage === highWaterMark?.lineage &&
    replica.lineage !== highWaterMark.lineage &&
    forkOf(replica, highWaterMark)?.bytes === 0
  );
}

async function reportOf(server: EngineServer, timeoutMs: number): Promise<ServerReport | null> {
  const result = await server.probe(timeoutMs);
  return result.kind === 'answered' ? result : null;
}

/**
 * The result of a promotion, with the ancestry of `fetched`: the position of the server whose writes the successor
 * fetched, or null if it fetched none. Such a successor has changed its lineage twice, and only its source knows where
 * the old master's lineage ends.
 */
export function withFetchedAncestry(result: ActionResult, fetched: Position | null): ActionResult {
  if (!result.isDone || result.position === null || fetched === null) return result;
  return { ...result, position: completed(result.position, fetched) };
}
