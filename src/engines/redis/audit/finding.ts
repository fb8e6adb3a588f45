import type { Advice } from '../../contract/engine.js';

/** Something that is wrong with a server although it answers. `problem` goes on after its address. */
export interface Finding extends Advice {
  /** A word for the status of the server. Absent: the status stays as it is. */
  readonly word?: string;
  /** A promotion would fail. */
  readonly isUnpromotable?: true;
  /** A promotion would work, but the server would be a bad master. */
  readonly isMisconfigured?: true;
  /** A new client cannot write to it. */
  readonly stopsWrites?: true;
  /** The cause, where only the server's own host can see it. */
  readonly cause?: string;
}
