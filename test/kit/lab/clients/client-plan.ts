// The argument of the lab's writing client, and the clock that all lab processes share.

import type { Endpoint } from '../../../../tools/local-hosts/free-ports.js';

export interface ClientPlan {
  /** The key of the set to which the client adds its values. */
  readonly key: string;
  readonly everyMs: number;
  readonly logFile: string;
  readonly group: string;
  /** The monitors to ask for the master, unless `server` is set. */
  readonly monitors: readonly Endpoint[];
  /** A fixed server; null to ask the monitors. */
  readonly server: Endpoint | null;
  readonly password?: string;
  /** Reconnects when a write has waited this long. By default the client waits for good. */
  readonly timeoutMs?: number;
}

/** Monotonic milliseconds, the same in every process and namespace of the machine. */
export function sharedNowMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}
