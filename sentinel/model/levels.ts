// Feature levels. A level names the messages, rules and file formats by which all hosts of a cluster work (ADR 0086).

import type { GroupState } from './group-state.js';

/** The levels that a build supports, both included. */
export interface Levels {
  readonly oldest: number;
  readonly newest: number;
}

export function supportsLevel({ oldest, newest }: Levels, level: number): boolean {
  return oldest <= level && level <= newest;
}

/** The level in force, and that of a proposal, which any later leader must complete. */
export function levelsIn(groupState: GroupState | null): readonly number[] {
  return [groupState?.value?.level, groupState?.proposal?.level].filter((level) => level !== undefined);
}
