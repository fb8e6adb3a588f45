// Replication positions, and their comparison across lineages.

/**
 * A place in a lineage of writes. Every promotion starts a new lineage, which branches off from the one before. Two
 * positions can be compared if one lineage is an ancestor of both, or the same for both.
 */
export interface Position {
  /** Identity of the lineage (Redis: the replication id). */
  readonly lineage: string;
  /** Byte offset in the replication stream. A new lineage continues from the offset at which it forked. */
  readonly offset: number;
  /** The lineages from which this one descends, nearest first; at most `MAX_ANCESTORS`. */
  readonly ancestors: readonly Ancestor[];
}

/** An older lineage, and where the next younger one branched off from it. */
export interface Ancestor {
  readonly lineage: string;
  readonly forkOffset: number;
}

/** Each promotion or restart of a master adds an ancestor. A server is rarely absent for this many. */
export const MAX_ANCESTORS = 16;

/**
 * The offset up to which `position` has the writes of `reference`, in their most recent common lineage. Within one
 * lineage, this may exceed the offset of `reference`. Null if they share no lineage, or if `position` has writes in the
 * common lineage that `reference` never had.
 */
export function reachIn(reference: Position, position: Position): number | null {
  const lineage = sharedLineage(reference, position);
  if (lineage === null) return null;
  const reach = Math.min(position.offset, endIn(position, lineage));
  return reach <= endIn(reference, lineage) ? reach : null;
}

/** Bytes of `reference` that `position` is missing; null if they cannot be compared. */
export function lagBehind(reference: Position, position: Position): number | null {
  const reach = reachIn(reference, position);
  return reach === null ? null : Math.max(0, reference.offset - reach);
}

/** The more advanced position, or the first if they cannot be compared. */
export function furthest(a: Position | null, b: Position | null): Position | null {
  if (a === null || b === null) return a ?? b;
  if (hasAncestor(b, a)) return b;
  return (reachIn(a, b) ?? 0) > a.offset ? b : a;
}

/** Whether the lineage of `position` has forked from that of `earlier`, directly or through others. */
export function hasAncestor(position: Position, earlier: Position): boolean {
  return position.ancestors.some(({ lineage }) => lineage === earlier.lineage);
}

/** Extends the ancestry of `position` with older ancestors from `known`. */
export function completed(position: Position, known: Position): Position {
  const oldest = position.ancestors.at(-1)?.lineage ?? position.lineage;
  const index = known.lineage === oldest ? 0 : known.ancestors.findIndex(({ lineage }) => lineage === oldest) + 1;
  const hasOlder = (index > 0 || known.lineage === oldest) && index < known.ancestors.length;
  if (!hasOlder || position.ancestors.length >= MAX_ANCESTORS) return position;
  return { ...position, ancestors: [...position.ancestors, ...known.ancestors.slice(index)].slice(0, MAX_ANCESTORS) };
}

/** Guards against a single bad report: returns `before` if `latest` is more than `maxBytes` ahead of it. */
export function confirmedPosition(before: Position | null, latest: Position, maxBytes: number): Position {
  return before !== null && (lagBehind(latest, before) ?? 0) > maxBytes ? before : latest;
}

/** Whether `position` is in another lineage than `earlier`, and is missing some of its writes. */
export function hasDiverged(position: Position, earlier: Position): boolean {
  return position.lineage !== earlier.lineage && lagBehind(earlier, position) !== 0;
}

/** The most recent common lineage; null if none is known. */
export function sharedLineage(reference: Position, position: Position): string | null {
  if (descendsFrom(reference, position.lineage)) return position.lineage;
  return position.ancestors.find(({ lineage }) => descendsFrom(reference, lineage))?.lineage ?? null;
}

/** The offset at which the position's ancestry leaves `lineage`; infinite for its current lineage. */
function endIn(position: Position, lineage: string): number {
  if (position.lineage === lineage) return Number.POSITIVE_INFINITY;
  const index = position.ancestors.findIndex((ancestor) => ancestor.lineage === lineage);
  return Math.min(...position.ancestors.slice(0, index + 1).map(({ forkOffset }) => forkOffset));
}

function descendsFrom(position: Position, lineage: string): boolean {
  return position.lineage === lineage || position.ancestors.some((ancestor) => ancestor.lineage === lineage);
}

/** The point at which two lineages diverge. */
export interface Fork {
  /** The lineage that both share up to `offset`. */
  readonly lineage: string;
  readonly offset: number;
  /** Bytes written since then that the other lineage is missing. */
  readonly bytes: number;
}

/**
 * Where the lineage of `position` branches off from that of `reference`; null if no common part is known. In the same
 * lineage `bytes` is 0: a higher offset only means that it was read later.
 */
export function forkOf(reference: Position, position: Position): Fork | null {
  const lineage = sharedLineage(reference, position);
  if (lineage === null) return null;
  const offset = Math.min(position.offset, endIn(position, lineage), endIn(reference, lineage));
  return { lineage, offset, bytes: position.offset - offset };
}
