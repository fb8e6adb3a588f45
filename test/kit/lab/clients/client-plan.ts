import type { Endpoint } from '../../../../tools/local-hosts/free-ports.js';

/** The argument of a client that writes. */
export interface ClientPlan {
  /** The key of the set to which the client adds its values. */
  readonly key: string;
  readonly everyMs: number;
  readonly logFile: string;
  readonly group: string;
  /** The monitors that it asks for the master; empty for a client that always uses one server. */
  readonly monitors: readonly Endpoint[];
  /** The server that the client always uses; null if it asks the monitors for the master. */
  readonly server: Endpoint | null;
  /** Default: the servers ask for none. */
  readonly password?: string;
}

/** Monotonic milliseconds, the same in every process and namespace of the machine. */
export function sharedNowMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}
