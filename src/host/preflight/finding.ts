import type { Issue } from '../../config/file/problem.js';

/** A mismatch between this host and the configuration, with its place in the file. */
export interface Finding extends Issue {
  /** Whether it prevents an address from being held here; otherwise it is only a probable mistake. */
  readonly isObstacle: boolean;
  /** Nothing is wrong: Quorate will make this change itself. */
  readonly isPlanned?: true;
}
