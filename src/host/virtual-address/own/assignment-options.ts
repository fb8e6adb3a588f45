import type { Timers } from '../../../platform/timers.js';
import type { NetworkLink } from './network-interface.js';
import type { VirtualAddressFinding } from '../mover.js';
import type { VirtualAddress } from '../../../config/config.js';

/** One virtual address on its interface of this host, and the callbacks for what is observed there. */
export interface AssignmentOptions {
  readonly wanted: VirtualAddress;
  readonly link: NetworkLink;
  readonly timers: Timers;
  /** Hosts of the group. If one of them has the address, the epoch decides; it is not a stranger. */
  readonly hosts: readonly string[];
  /** Whether a stranger is treated as if it were of the group. */
  readonly overridesStrangers: boolean;
  readonly onFinding: (finding: VirtualAddressFinding) => void;
  /** The address has become useless on this host, or usable again. */
  readonly onTurn: () => void;
}
