// What a monitor receives from its host. `quorated` passes the real host, and the simulator a model of it.

import type { MonitorConfig, ReceiverConfig } from '../../config/config.js';
import type { EngineKind } from '../../engines/contract/engine-kind.js';
import type { EngineName } from '../../engines/registry.js';
import type { Channel } from '../../events/notifications/channels/channel.js';
import type { StartTls } from '../../net/tls/psk.js';
import type { Tcp } from '../../platform/endpoint/tcp.js';
import type { FileSystem } from '../../platform/files/file-system.js';
import type { Log } from '../../platform/log.js';
import type { CoprocessPool } from '../../platform/processes/coprocess.js';
import type { Timers } from '../../platform/timers.js';

export interface Environment {
  readonly timers: Timers;
  readonly nowUnixMs: () => number;
  /** The CPU time that the monitor has used. */
  readonly processorMs: () => number;
  /** A deadline for the privileged programs, in seconds since boot. */
  readonly uptimeAfter: (afterMs: number) => string;
  /** In [0, 1). It is used for jitter, and never for secrets. */
  readonly random: () => number;
  /** Carries the links to the other monitors, and the connections of clients. */
  readonly tcp: Tcp;
  /** Secures a link to another monitor. */
  readonly startTls: StartTls;
  /** Writes the monitor's own files in the data directory. */
  readonly fs: FileSystem;
  /** Whether the host has this network interface, even if it is down. */
  readonly hasInterface: (name: string) => boolean;
  readonly engineOf: (name: EngineName) => EngineKind;
  /** Each pool runs its own instances of the privileged programs. */
  readonly openPrograms: () => CoprocessPool;
  /** The socket of a `quorate-fence` that another program starts. By default the monitor starts its own. */
  readonly guardSocket?: string | undefined;
  readonly openChannels: (receivers: readonly ReceiverConfig[], config: MonitorConfig) => readonly Channel[];
  readonly log: Log;
  /** The tail of the log, oldest line first. */
  readonly lastLines: () => readonly string[];
  /** Exits immediately, to simulate a crash. */
  readonly crash: () => void;
}
