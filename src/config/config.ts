// The resolved configuration: validated, with defaults applied and referenced files read.

import type { CoreConfig, MonitorId } from '../../sentinel/index.js';
import type { EngineSettings } from '../engines/contract/engine-kind.js';
import type { EngineName } from '../engines/registry.js';
import type { TlsSettings } from '../net/tls/monitor-tls.js';
import type { Labels } from '../texts/status-text.js';
import { splitAddress } from '../platform/endpoint/host-port.js';
import type { AutoRestartSettings, BackupSettings, KubernetesSettings } from './file/schema.js';

export interface MonitorConfig {
  /** Display name. */
  readonly name: string;
  /** The name or IP address by which peers and clients know this host. */
  readonly address: string;
  /** An IP address or a wildcard; null if it is not set. */
  readonly listen: string | null;
  /** `address:respPort`. */
  readonly monitor: MonitorId;
  readonly respPort: number;
  readonly httpPort: number;
  /** Absent if there are none. */
  readonly patroniPorts?: readonly PatroniPort[];
  /** Additional names accepted in the HTTP Host header. */
  readonly httpNames: readonly string[];
  readonly stateFile: string;
  readonly lockFile: string;
  /** Stores the event history. */
  readonly eventFile: string;
  readonly lostAndFound: LostAndFoundConfig;
  /** Null if no group uses keepalived. */
  readonly keepalived: KeepalivedFileConfig | null;
  /** Absent outside a pod of the Helm chart. */
  readonly kubernetes?: KubernetesSettings;
  readonly notifications: readonly ReceiverConfig[];
  readonly peers: readonly MonitorId[];
  /** Shared secrets, preferred first; empty if peers are not authenticated. */
  readonly secrets: readonly string[];
  /** For both ports and the links; null: none. */
  readonly tls: TlsSettings | null;
  /** Authorizes privileged RESP commands. */
  readonly password: string | null;
  /** May log in on the RESP port, and gain nothing by it. Absent if there are none. */
  readonly readOnlyUsers?: readonly string[];
  readonly logLevel: LogLevel;
  readonly groups: readonly GroupConfig[];
  /** Non-fatal problems, one sentence each. */
  readonly warnings: readonly string[];
}

/** The names or IP addresses of the peers and of all servers. */
export function hostsIn({ peers, groups }: MonitorConfig): readonly string[] {
  const members = [...peers, ...groups.flatMap(({ servers }) => servers)];
  return [...new Set(members.map((id) => splitAddress(id).host))];
}

/** Location, retention and quota for diverged writes. */
export interface LostAndFoundConfig {
  readonly directory: string;
  readonly retentionMs: number;
  readonly maxBytes: number;
}

export type LogLevel = 'debug' | 'info' | 'warn' | 'error';

/** The core's settings for one group, plus those that only the shell needs. */
export interface GroupConfig extends Omit<CoreConfig, 'group' | 'self' | 'unixOffsetMs'>, EngineSettings {
  readonly name: string;
  readonly engine: EngineName;
  readonly servers: CoreConfig['servers'];
  readonly voters: CoreConfig['voters'];
  /** The master is elected by the servers or by another supervisor, not by Quorate. */
  readonly isWatched: boolean;
  /** 1 to the number of voters; null: a majority. */
  readonly quorum: number | null;
  readonly downAfterMs: number;
  /** Unused in a watched group. */
  readonly lease: CoreConfig['lease'];
  /** The kernel blocks a master's traffic when its monitor stops renewing the lease. */
  readonly hasWatchdog?: true;
  /** A device that resets the host in that case. */
  readonly watchdogDevice?: string;
  readonly powerFence?: PowerFenceConfig;
  /** The watched group through which the servers are reached. */
  readonly dependsOn?: string;
  readonly autoRestart?: AutoRestartSettings;
  readonly labels?: Labels;
  readonly backup?: BackupSettings;
  /** Replicas that get no readers. */
  readonly neverRead?: CoreConfig['servers'];
  /** Addresses that follow a healthy replica. */
  readonly readerAddresses?: readonly VirtualAddress[];
  /** Addresses that follow the writable master. */
  readonly virtualAddresses: readonly VirtualAddress[];
  /** What moves the addresses. */
  readonly addressMode: 'quorate' | 'hooks' | 'keepalived';
  /** Applies when a machine outside the group holds a virtual address; `quorate` mode only. */
  readonly virtualAddressConflict: 'refuse' | 'override';
  /** Used in `hooks` mode. */
  readonly addressHooks: AddressHooks | null;
  /** Used in `keepalived` mode. */
  readonly keepalived: KeepalivedConfig | null;
}

/** `command` powers a host off; `check` verifies that it could. `{host}` is replaced with the address. */
export interface PowerFenceConfig {
  readonly command: readonly string[];
  readonly check: readonly string[];
  readonly timeoutMs: number;
}

/** Commands that move an address where a host cannot do it by itself, for example in a cloud. */
export interface AddressHooks {
  readonly claim: readonly string[];
  readonly release: readonly string[];
  /** Succeeds if this host has the address. */
  readonly verify: readonly string[];
  /** Whether Quorate also adds the address to the interface. */
  readonly assign: boolean;
}

/** Whether the monitor itself puts the group's virtual addresses on their interfaces. */
export function assignsAddresses({ addressMode, addressHooks }: GroupConfig): boolean {
  return addressMode === 'quorate' || (addressMode === 'hooks' && addressHooks?.assign === true);
}

/** Host-wide settings in keepalived.conf. */
export interface KeepalivedFileConfig {
  readonly configFile: string;
  readonly pidFile: string;
  /** The program that keepalived runs on each state change. */
  readonly notify: { readonly command: string; readonly user: string } | null;
  /** Null: keepalived sends no mail. */
  readonly mail: KeepalivedMail | null;
}

export interface KeepalivedMail {
  readonly to: readonly string[];
  readonly from: string;
  readonly server: string;
  readonly port: number;
  readonly timeoutSeconds: number;
}

/** Per-group VRRP settings. */
export interface KeepalivedConfig {
  /** 1 to 255. */
  readonly virtualRouterId: number;
  readonly trackFile: string;
  readonly advertMs: number;
  readonly password: string | null;
}

export type ReceiverConfig = {
  readonly name: string;
  /** Event names; empty selects all but the detail events. */
  readonly events: readonly string[];
  /** The password for the user in the URL, or the key that signs a webhook's requests. */
  readonly secret: string | null;
} & (
  | { readonly type: 'webhook' | 'syslog'; readonly url: string }
  | { readonly type: 'amqp'; readonly url: string; readonly exchange: string }
  | { readonly type: 'mail'; readonly url: string; readonly from: string; readonly to: readonly string[] }
  | {
      readonly type: 'program';
      readonly command: readonly string[];
      /** The kind of Sentinel script whose arguments it gets. */
      readonly script?: 'notification-script' | 'client-reconfig-script';
      /** Absent: all. */
      readonly groups?: readonly string[];
    }
);

export interface VirtualAddress {
  /** In canonical form, for comparison. */
  readonly address: string;
  readonly prefix: number;
  readonly interfaceName: string;
}

/** CIDR notation. */
export function virtualAddressText({ address, prefix }: VirtualAddress): string {
  return `${address}/${prefix}`;
}

/** A port that answers health checks about one group as Patroni does. */
export interface PatroniPort {
  readonly port: number;
  readonly group: string;
  readonly listen?: string | undefined;
  /** Each is `name=value`. */
  readonly tags: readonly string[];
}
