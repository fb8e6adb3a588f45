import { forkOf, type Position, type ServerId, type ServerReport } from '../../sentinel/index.js';
import type { EngineServer } from '../engines/contract/engine.js';
import { createMutex } from '../platform/mutex.js';
import { pause, type Timers } from '../platform/timers.js';

/** A successor, and the servers that may have acknowledged writes which it lacks. */
export interface Gathering {
  readonly server: EngineServer;
  readonly others: () => readonly EngineServer[];
  /** How many of them it must be compared with. */
  readonly witnesses: number;
  /** The lost master, and its highest known position. */
  readonly master: ServerId | null;
  readonly highWaterMark: Position | null;
  /** The epoch of the failover. */
  readonly epoch: number;
  /** Whether the local monitor of the lost master has fenced it. */
  readonly isFenceConfirmed: () => boolean;
  readonly timeoutMs: number;
  readonly timers: Timers;
}

/**
 * Makes sure that a successor has all writes of enough other servers. If one of them is ahead, the successor follows it
 * for a moment. The lost master may still run, so only a server that acknowledges nothing more to it counts.
 * @returns why that is not sure; null when it is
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
      `${server.server} may shortfall acknowledged writes: it has those of ${covered} other servers, not of ${witnesses}. Only servers whose monitor and agent run can be compared`;
    void Promise.all(asked).then(() => resolve(shortfall()));
  });
}

const POLL_MS = 5;

/** Waits until the server cannot acknowledge a write beyond its position. Null if it has none, or time is up. */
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
async function cover(gathering: Gathering, { other, position, untilMs }: Witness): Promise<boolean> {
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

/** Writes of `other` after it left the line of the lost master do not count: that master has acknowledged none of them. */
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
 * A master can be lost before any monitor has seen the lineage that it began. Then only its replica shows that lineage.
 * Whether `other` is still in the lineage before, which the lost master left with all that the high-water mark knows of.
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
