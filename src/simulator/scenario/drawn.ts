import type { CoreConfig } from '../../../sentinel/index.js';
import type { GroupSize, PlannedFault } from './fault-mix.js';
import type { LastingTrouble } from './lasting-trouble.js';

/** The part of a scenario that the variants read and extend. */
export interface Drawn {
  readonly seed: number;
  readonly monitors: number;
  readonly servers: number;
  readonly members?: number;
  readonly settings: Partial<CoreConfig>;
  readonly faults: readonly PlannedFault[];
  readonly lastingTrouble: LastingTrouble | null;
}

export function sizeOf({ monitors, servers, settings: { lease, downAfterMs = 1000 } }: Drawn): GroupSize {
  return { monitors, servers, downAfterMs, lengthMs: lease?.lengthMs ?? 1000 };
}
