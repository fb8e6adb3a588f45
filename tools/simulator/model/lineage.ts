// Compares replication streams. Unlike a reported position, a simulated stream knows all of its ancestors.

import type { Position } from '../../../sentinel/index.js';

/** A part of a stream, which belongs to `lineage` from `fromOffset` until the next segment begins. */
interface Segment {
  readonly lineage: string;
  readonly fromOffset: number;
}

/** All segments of a stream, oldest first; never empty. */
export type Segments = readonly Segment[];

/** A write that was acknowledged to a client. */
export interface Mark {
  readonly lineage: string;
  /** The offset of the stream after the write. */
  readonly offset: number;
}

/** Whether a stream with this offset contains everything up to the mark. */
export function holds(lineages: Segments, offset: number, mark: Mark): boolean {
  const index = lineages.findLastIndex(({ lineage }) => lineage === mark.lineage);
  if (index < 0) return false;
  const end = lineages[index + 1]?.fromOffset ?? offset;
  return mark.offset <= end;
}

/** How many bytes before the mark the stream is missing; infinite if they share no lineage. */
export function missingBytes(lineages: Segments, offset: number, mark: Position): number {
  let forkOffset = mark.offset;
  for (const part of [{ lineage: mark.lineage, forkOffset }, ...mark.ancestors]) {
    forkOffset = Math.min(forkOffset, part.forkOffset);
    const index = lineages.findLastIndex(({ lineage }) => lineage === part.lineage);
    if (index < 0) continue;
    return mark.offset - Math.min(lineages[index + 1]?.fromOffset ?? offset, forkOffset);
  }
  return Number.POSITIVE_INFINITY;
}

/** The position as a server reports it. As in Redis, it names only the nearest ancestor. */
export function positionOf(lineages: Segments, offset: number): Position {
  const own = lineages[lineages.length - 1];
  const before = lineages[lineages.length - 2];
  if (own === undefined) throw new RangeError('a stream without a lineage');
  const ancestors = before === undefined ? [] : [{ lineage: before.lineage, forkOffset: own.fromOffset }];
  return { lineage: own.lineage, offset, ancestors };
}

/** Whether the replica can continue from its master's stream without a full sync. */
export function continues(master: Position, replica: Position): boolean {
  if (replica.offset > master.offset) return false;
  if (replica.lineage === master.lineage) return true;
  const [[older], [masters]] = [replica.ancestors, master.ancestors];
  if (older?.lineage === master.lineage) return replica.offset <= older.forkOffset;
  return masters?.lineage === replica.lineage && replica.offset <= masters.forkOffset;
}

/** The offset at which one of the streams ends or they diverge. */
export function commonOffset(a: Stream, b: Stream): number {
  let end = 0;
  for (let index = 0; ; index++) {
    const [one, other] = [a.lineages[index], b.lineages[index]];
    if (one === undefined || one.lineage !== other?.lineage || one.fromOffset !== other.fromOffset) return end;
    end = Math.min(endOf(a, index), endOf(b, index));
    if (endOf(a, index) !== endOf(b, index)) return end;
  }
}

export interface Stream {
  readonly lineages: Segments;
  readonly offset: number;
}

function endOf({ lineages, offset }: Stream, index: number): number {
  return lineages[index + 1]?.fromOffset ?? offset;
}
