// The result type of the audit checks.

import type { Advice } from '../../contract/engine.js';

/** A problem with a responding server. `problem` completes a sentence that starts with its address. */
export interface Finding extends Advice {
  /** Overrides the server's status. */
  readonly word?: string;
  /** A promotion would fail. */
  readonly isUnpromotable?: true;
  /** A promotion would succeed, but the server is unsuitable as a master. */
  readonly isMisconfigured?: true;
  /** A new client cannot write to it. */
  readonly stopsWrites?: true;
  /** The group stays healthy. */
  readonly isNotice?: true;
  /** A cause that only the local monitor can see. */
  readonly cause?: string;
}
