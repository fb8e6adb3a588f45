// Options shared by an address assignment and its conflict detector.

import type { Resolving } from '../../../platform/endpoint/resolver.js';
import type { Timers } from '../../../platform/timers.js';
import type { NetworkLink } from './network-interface.js';
import type { VirtualAddressFinding } from '../mover.js';
import type { VirtualAddress } from '../../../config/config.js';

export interface AssignmentOptions extends Resolving {
  readonly wanted: VirtualAddress;
  readonly link: NetworkLink;
  readonly timers: Timers;
  /** The group's hosts. A conflict with one of them is resolved by the epoch. */
  readonly hosts: readonly string[];
  /** Whether to take the address from machines outside the group too. */
  readonly overridesConflicts: boolean;
  /** The network routes the address here, so it may be in any subnet, and a gateway may respond for it. */
  readonly isRouted?: boolean;
  readonly onFinding: (finding: VirtualAddressFinding) => void;
  /** Called when the interface becomes unusable, or recovers. */
  readonly onUsabilityChange: () => void;
}
