import type { Position } from '../../../sentinel/index.js';

/** A part of a stream, which belongs to `lineage` from `fromOffset` until the next segment begins. */
export interface Stretch {
  readonly lineage: string;
  readonly fromOffset: number;
}

/** All segments of a stream, oldest first; never empty. */
export type Lineage = readonly Stretch[];

/** A write that was acknowledged to a client. */
export interface Mark {
  readonly lineage: string;
  /** The offset of the stream after the write. */
  readonly offset: number;
}

/** Whether a stream with this offset contains everything up to the mark. */
export function holds(lineages: Lineage, offset: number, mark: Mark): boolean {
  const place = lineages.findLastIndex(({ lineage }) => lineage === mark.lineage);
  if (place < 0) return false;
  const end = lineages[place + 1]?.fromOffset ?? offset;
  return mark.offset <= end;
}

/** How many bytes before the mark the stream is missing; infinite if they share no lineage. */
export function lacking(lineages: Lineage, offset: number, mark: Position): number {
  let forkOffset = mark.offset;
  for (const part of [{ lineage: mark.lineage, forkOffset }, ...mark.ancestors]) {
    forkOffset = Math.min(forkOffset, part.forkOffset);
    const place = lineages.findLastIndex(({ lineage }) => lineage === part.lineage);
    if (place < 0) continue;
    return mark.offset - Math.min(lineages[place + 1]?.fromOffset ?? offset, forkOffset);
  }
  return Number.POSITIVE_INFINITY;
}

/** The position as a server reports it. As in Redis, it names only the nearest ancestor. */
export function positionOf(lineages: Lineage, offset: number): Position {
  const own = lineages[lineages.length - 1];
  const before = lineages[lineages.length - 2];
  if (own === undefined) throw new RangeError('a stream without a history');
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
export function common(a: Stream, b: Stream): number {
  let end = 0;
  for (let place = 0; ; place++) {
    const [one, other] = [a.lineages[place], b.lineages[place]];
    if (one === undefined || one.lineage !== other?.lineage || one.fromOffset !== other.fromOffset) return end;
    end = Math.min(endOf(a, place), endOf(b, place));
    if (endOf(a, place) !== endOf(b, place)) return end;
  }
}

export interface Stream {
  readonly lineages: Lineage;
  readonly offset: number;
}

function endOf({ lineages, offset }: Stream, place: number): number {
  return lineages[place + 1]?.fromOffset ?? offset;
}
