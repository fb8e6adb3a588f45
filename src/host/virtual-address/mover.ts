import type { VirtualAddressResult } from '../../../sentinel/index.js';

/**
 * Moves the virtual addresses of one group to this host and away from it. The core decides when. A mover only carries
 * this out within a timeout and reports the result.
 */
export interface VirtualAddressMover {
  /** Looks for addresses that an earlier run or the system left behind. Must be awaited before the first claim. */
  start(): Promise<void>;
  /** A claim will probably follow soon. Steps that need no right to the addresses can begin. */
  prepare(): void;
  /** Holds all addresses until `untilMs` (monotonic), and no longer; another call extends that. */
  claim(untilMs: number, timeoutMs: number): Promise<VirtualAddressResult>;
  /** Removes all addresses, after resetting their connections. */
  release(timeoutMs: number): Promise<VirtualAddressResult>;
  /** The present state, for people. */
  report(): Promise<readonly VirtualAddressReport[]>;
  /** Removes the addresses and ends. */
  close(): Promise<void>;
}

/** The result when the addresses could not be claimed or removed. */
export function failed(reason: string): VirtualAddressResult {
  return { isDone: false, reason };
}

/** One virtual address, as it stands on this host. */
export interface VirtualAddressReport {
  /** With its prefix. */
  readonly address: string;
  readonly interfaceName: string;
  /** Whether this host has the address, according to its kernel (or to the hook `verify`). */
  readonly isHere: boolean;
  /** How long this monitor has held the address, in ms; null when it does not. */
  readonly heldForMs: number | null;
  /** Remaining lifetime in the kernel, in s; null when the address is not here or has no end. */
  readonly kernelSeconds: number | null;
  /** The MAC address that answers for the address, seen from here; null when none answered. */
  readonly seenAt: string | null;
  /** What is wrong with it here; null when nothing is. */
  readonly problem: string | null;
}

/** Something that the operator should know of an address. */
export interface VirtualAddressFinding {
  /** `conflict`: another machine has the address. `repaired`: a fault was repaired. `problem`: it cannot be held. */
  readonly kind: 'conflict' | 'repaired' | 'problem';
  readonly text: string;
}
