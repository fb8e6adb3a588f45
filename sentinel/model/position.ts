import { MOST_ANCESTORS, type Position } from './report.js';

/**
 * Up to which offset `position` has the writes of `reference`, counted in the youngest history that both share. If both
 * are in the same history, this may be beyond the end of `reference`. Null when they share no history, or when
 * `position` has writes of the shared history that `reference` never had.
 */
export function reachIn(reference: Position, position: Position): number | null {
  const history = sharedHistory(reference, position);
  if (history === null) return null;
  const reach = Math.min(position.offset, endIn(position, history));
  return reach <= endIn(reference, history) ? reach : null;
}

/** Bytes of `reference` that `position` lacks; null when they cannot be compared. */
export function lagBehind(reference: Position, position: Position): number | null {
  const reach = reachIn(reference, position);
  return reach === null ? null : Math.max(0, reference.offset - reach);
}

/** The position that is further on; the first one when they cannot be compared. */
export function furthest(a: Position | null, b: Position | null): Position | null {
  if (a === null || b === null) return a ?? b;
  if (b.ancestors.some(({ history }) => history === a.history)) return b;
  return (reachIn(a, b) ?? 0) > a.offset ? b : a;
}

/** `position`, with the older ancestors that only `known` names. */
export function completed(position: Position, known: Position): Position {
  const oldest = position.ancestors.at(-1)?.history ?? position.history;
  const place = known.history === oldest ? 0 : known.ancestors.findIndex(({ history }) => history === oldest) + 1;
  const hasOlder = (place > 0 || known.history === oldest) && place < known.ancestors.length;
  if (!hasOlder || position.ancestors.length >= MOST_ANCESTORS) return position;
  return { ...position, ancestors: [...position.ancestors, ...known.ancestors.slice(place)].slice(0, MOST_ANCESTORS) };
}

/**
 * The position that a server has reached for certain. A single report may be wrong: if the latest one is more than
 * `mostBytes` ahead, only the one before it counts.
 */
export function borneOut(before: Position | null, latest: Position, mostBytes: number): Position {
  return before !== null && (lagBehind(latest, before) ?? 0) > mostBytes ? before : latest;
}

/** Whether `position` is in another history than `earlier`, and lacks some of its writes. */
export function hasLeft(position: Position, earlier: Position): boolean {
  return position.history !== earlier.history && lagBehind(earlier, position) !== 0;
}

/** The youngest history that both have a part of; null when none is known. */
export function sharedHistory(reference: Position, position: Position): string | null {
  if (descendsFrom(reference, position.history)) return position.history;
  return position.ancestors.find(({ history }) => descendsFrom(reference, history))?.history ?? null;
}

/** The offset at which the position's line leaves one of its histories; infinite for the history that it is in. */
export function endIn(position: Position, history: string): number {
  if (position.history === history) return Number.POSITIVE_INFINITY;
  const place = position.ancestors.findIndex((ancestor) => ancestor.history === history);
  return Math.min(...position.ancestors.slice(0, place + 1).map(({ forkOffset }) => forkOffset));
}

function descendsFrom(position: Position, history: string): boolean {
  return position.history === history || position.ancestors.some((ancestor) => ancestor.history === history);
}
