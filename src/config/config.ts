import type { CoreConfig, MonitorId } from '../../sentinel/index.js';
import type { EngineSettings } from '../engines/contract/engine-kind.js';
import type { EngineName } from '../engines/registry.js';
import type { TlsSettings } from '../net/tls/monitor-tls.js';
import type { Labels } from '../texts/status-text.js';

/**
 * The whole configuration of a monitor. All values are checked, and all named files are read.
 */
export interface MonitorConfig {
  /** For people. */
  readonly name: string;
  /** Numeric; where peers and clients reach this monitor. */
  readonly address: string;
  /** `address:respPort`. */
  readonly monitor: MonitorId;
  readonly respPort: number;
  readonly httpPort: number;
  /** Names by which this monitor may be asked over HTTP, besides its own. */
  readonly httpNames: readonly string[];
  readonly stateFile: string;
  readonly lockFile: string;
  /** Where the history of events is kept. */
  readonly eventFile: string;
  /** Where the lost writes of a returning master are kept. */
  readonly lostAndFound: LostAndFoundConfig;
  /** What the keepalived.conf of this host says besides its groups; null where keepalived moves no address. */
  readonly keepalived: KeepalivedFileConfig | null;
  readonly notifications: NotificationConfig;
  readonly peers: readonly MonitorId[];
  /** Secrets that all monitors share, the preferred one first; empty where peers are not authenticated. */
  readonly secrets: readonly string[];
  /** For both ports and the links; null: none. */
  readonly tls: TlsSettings | null;
  /** The password that lets a client of the RESP port act. */
  readonly password: string | null;
  readonly logLevel: LogLevel;
  readonly groups: readonly GroupConfig[];
  /** Warnings for the operator, one sentence each; none of them keeps the monitor from starting. */
  readonly warnings: readonly string[];
}

/** Where lost histories are kept, for how long in ms, and how much of them. */
export interface LostAndFoundConfig {
  readonly directory: string;
  readonly keepMs: number;
  readonly maxBytes: number;
}

export type LogLevel = 'debug' | 'info' | 'warn' | 'error';

/**
 * One supervised group, with every default filled in: the settings of the core, and those that only the shell needs.
 */
export interface GroupConfig extends Omit<CoreConfig, 'group' | 'self' | 'unixOffsetMs'>, EngineSettings {
  readonly name: string;
  readonly engine: EngineName;
  readonly servers: CoreConfig['servers'];
  readonly voters: CoreConfig['voters'];
  /** The servers elect their master themselves, or something else does. Quorate only shows the group. */
  readonly isWatched: boolean;
  /** 1 to the number of voters; null: a majority. */
  readonly quorum: number | null;
  readonly downAfterMs: number;
  readonly lease: CoreConfig['lease'];
  /** The kernel stops the traffic of a master whose monitor no longer renews its lease. Absent: it does not. */
  readonly hasWatchdog?: true;
  /** A device that resets the host in that case. Absent: there is none. */
  readonly watchdogDevice?: string;
  /** Absent: no host is switched off. */
  readonly powerFence?: PowerFenceConfig;
  /** The watched group through which the servers are reached. */
  readonly dependsOn?: string;
  readonly labels?: Labels;
  /** Addresses that belong on the host where the master takes writes. */
  readonly virtualAddresses: readonly VirtualAddress[];
  /** What moves the addresses. */
  readonly addressMode: 'quorate' | 'hooks' | 'keepalived';
  /** What to do when a machine outside the group has such an address; only in the mode `quorate`. */
  readonly virtualAddressConflict: 'refuse' | 'override';
  /** The commands of the mode `hooks`, each a list of its arguments; null in other modes. */
  readonly addressHooks: AddressHooks | null;
  /** The settings of keepalived in the mode `keepalived`; null in other modes. */
  readonly keepalived: KeepalivedConfig | null;
}

/** Commands that switch a host off, and that verify that beforehand. `{host}` in an argument stands for its address. */
export interface PowerFenceConfig {
  readonly command: readonly string[];
  readonly check: readonly string[];
  readonly timeoutMs: number;
}

/** Commands that move an address where a host cannot do it by itself, for example in a cloud. */
export interface AddressHooks {
  readonly claim: readonly string[];
  readonly release: readonly string[];
  /** Succeeds when the address is here. */
  readonly verify: readonly string[];
}

/** Settings in the keepalived.conf of a host that hold for all of its groups. */
export interface KeepalivedFileConfig {
  readonly configFile: string;
  readonly pidFile: string;
  /** The program that keepalived runs at each change, and its user; null for none. */
  readonly notify: { readonly command: string; readonly user: string } | null;
  /** Null: keepalived sends no mail. */
  readonly mail: KeepalivedMail | null;
}

/** Who gets mail from keepalived, and how it is sent. */
export interface KeepalivedMail {
  readonly to: readonly string[];
  readonly from: string;
  readonly server: string;
  readonly port: number;
  readonly timeoutSeconds: number;
}

/** How keepalived moves the addresses of one group. */
export interface KeepalivedConfig {
  /** 1 to 255. */
  readonly virtualRouterId: number;
  readonly trackFile: string;
  readonly advertMs: number;
  readonly password: string | null;
}

/** Where events are sent; null for a way that is not used. */
export interface NotificationConfig {
  readonly amqp: (Filtered & Login & { readonly exchange: string }) | null;
  readonly webhook: (Filtered & { readonly url: string; readonly secret: string | null }) | null;
  readonly mail: (Filtered & Login & { readonly from: string; readonly to: readonly string[] }) | null;
  readonly program: (Filtered & { readonly command: readonly string[] }) | null;
  readonly syslog: (Filtered & { readonly url: string }) | null;
}

interface Filtered {
  /** Names of events; empty: all events but details. */
  readonly events: readonly string[];
}

interface Login {
  readonly url: string;
  readonly password: string | null;
}

/** One address of the configuration, and where it belongs. */
export interface VirtualAddress {
  /** In the normal form that is used to compare addresses. */
  readonly address: string;
  readonly prefix: number;
  readonly interfaceName: string;
}

/** As the operator wrote it. */
export function virtualAddressText({ address, prefix }: VirtualAddress): string {
  return `${address}/${prefix}`;
}
