import { endIn, sharedLineage } from '../model/position.js';
import type { Position } from '../model/report.js';

/** Where one lineage branches off from another one, and how much it has written since. */
export interface Fork {
  /** The lineage that both share up to `offset`. */
  readonly lineage: string;
  readonly offset: number;
  /** How many bytes follow that the other lineage lacks; 0 when it has all of them. */
  readonly bytes: number;
}

/**
 * Where the lineage of `position` branches off from that of `reference`; null when no common part is known. In the same
 * lineage `bytes` is 0: a higher offset only means that it was read later.
 */
export function forkOf(reference: Position, position: Position): Fork | null {
  const lineage = sharedLineage(reference, position);
  if (lineage === null) return null;
  const offset = Math.min(position.offset, endIn(position, lineage), endIn(reference, lineage));
  return { lineage, offset, bytes: position.offset - offset };
}
