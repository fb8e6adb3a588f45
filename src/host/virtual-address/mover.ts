// The interface that each `address_mode` implements.

import type { VirtualAddressResult } from '../../../sentinel/index.js';

/** Claims and releases one group's virtual addresses on this host. The core decides when. */
export interface VirtualAddressMover {
  /** Another process removes the addresses when the claim expires, even if the monitor has exited without `close`. */
  readonly hasWatchdog?: true;
  /** Checks for addresses left by a previous run or by the system. Await it before the first claim. */
  start(): Promise<void>;
  /** Signals that a claim is likely, so that steps which need no lease can start. */
  prepare(): void;
  /** Holds all addresses until `untilMs` (monotonic). Call again to renew. */
  claim(untilMs: number, timeoutMs: number): Promise<VirtualAddressResult>;
  /** Removes all addresses, after resetting their connections. */
  release(timeoutMs: number): Promise<VirtualAddressResult>;
  report(): Promise<readonly VirtualAddressReport[]>;
  /** Also releases the addresses. */
  close(): Promise<void>;
}

export function failed(reason: string): VirtualAddressResult {
  return { isDone: false, reason };
}

/** The state of one virtual address, as seen from this host. */
export interface VirtualAddressReport {
  /** In CIDR notation. */
  readonly address: string;
  readonly interfaceName: string;
  /** Whether this host has the address, according to its kernel (or to the hook `verify`). */
  readonly isHere: boolean;
  /** Null if this monitor does not hold the address. */
  readonly heldForMs: number | null;
  /** Remaining lifetime in the kernel; null if the address is absent or permanent. */
  readonly kernelSeconds: number | null;
  /** The MAC address that responds for the address; null if none did. */
  readonly seenAt: string | null;
  readonly problem: string | null;
}

/** An observation to report to the operator. */
export interface VirtualAddressFinding {
  /** `conflict`: another machine has the address. `repaired`: a fault was repaired. `problem`: it cannot be held. */
  readonly kind: 'conflict' | 'repaired' | 'problem';
  readonly text: string;
}
