import type { MonitorId, ServerId } from '../../../../sentinel/index.js';

/** The settings of a redis-sentinel configuration that have an effect here. */
export interface SentinelConf {
  /** 0: no listener. */
  readonly port: number;
  /** Addresses to listen on, `*` for all. */
  readonly bind: readonly string[];
  /** Absolute. */
  readonly dir: string;
  /** Absolute; null for standard output. */
  readonly logFile: string | null;
  readonly logLevel: 'debug' | 'verbose' | 'notice' | 'warning';
  readonly pidFile: string | null;
  readonly isDaemon: boolean;
  /** The password for clients (`requirepass`). */
  readonly password: string | null;
  readonly announceIp: string | null;
  readonly announcePort: number | null;
  /** The login that other Sentinels ask for. */
  readonly sentinelUser: string | null;
  readonly sentinelPassword: string | null;
  /** 40 characters: the identity that this Sentinel had so far. */
  readonly myId: string | null;
  /** The highest epoch in any line of the file. This monitor must not use a lower one. */
  readonly knownEpoch: number;
  readonly resolvesHostNames: boolean;
  readonly announcesHostNames: boolean;
  readonly groups: readonly SentinelGroup[];
  /** One sentence for each line that has no effect here. */
  readonly warnings: readonly string[];
}

/** One `sentinel monitor` line, and the other lines about this group. */
export interface SentinelGroup {
  readonly name: string;
  readonly master: ServerId;
  /** At least 1; may be more than there are monitors. */
  readonly quorum: number;
  readonly downAfterMs: number;
  readonly failoverTimeoutMs: number;
  readonly parallelSyncs: number;
  /** 0: off. */
  readonly rebootAfterMs: number;
  readonly authUser: string | null;
  readonly authPass: string | null;
  readonly knownReplicas: readonly ServerId[];
  readonly knownSentinels: readonly KnownSentinel[];
  /** Programs that run when something happens to the group; absolute, null for none. */
  readonly scripts: GroupScripts;
  /** Renamed commands: the usual name in lower case, and the name on the servers. */
  readonly renamedCommands: ReadonlyMap<string, string>;
}

/** The scripts of all groups, by the names of the groups. */
export interface Scripts {
  /** Where they run. */
  readonly directory: string;
  readonly groups: ReadonlyMap<string, GroupScripts>;
}

/** The scripts of one group. */
export interface GroupScripts {
  /** `sentinel notification-script`: gets events that an administrator should know. */
  readonly notification: string | null;
  /** `sentinel client-reconfig-script`: gets each new master. */
  readonly reconfiguration: string | null;
}

/** Another monitor that the file names. */
export interface KnownSentinel {
  readonly monitor: MonitorId;
  readonly runId: string;
}
