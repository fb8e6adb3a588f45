// The read-only view of a host on which the preflight checks are based.

import type { ServerId } from '../../../sentinel/index.js';
import type { KernelAddress } from '../virtual-address/netlink/address-message.js';
import type { GroupConfig } from '../../config/config.js';
import type { Advice } from '../../engines/contract/engine.js';
import type { Resolving } from '../../platform/endpoint/resolver.js';
import type { ProgramAnswer } from '../../platform/processes/coprocess.js';
import type { ProgramName } from '../../platform/processes/launcher.js';
import type { Sandbox } from './sandbox.js';
import { readFile, readlink } from 'node:fs/promises';

export interface HostView extends Resolving {
  isOwnAddress(host: string): boolean;
  /** Names of the interfaces that another host may reach. */
  interfaceNames(): readonly string[];
  /** Reads the interface's state and probes the addresses on its link. Takes at most two seconds. */
  inspectInterface(interfaceName: string, addresses: readonly string[]): Promise<InterfaceView>;
  /** The monitor that holds this lock file; null if none is running. */
  runningMonitor(lockFile: string): Promise<ProcessView | null>;
  /** Whether the service manager provides a socket for this privileged program. */
  offers(program: ProgramName): boolean;
  /** The reply of `quorate-process` to `find`; null if the program has no socket. */
  findProcess(server: ServerId): Promise<ProgramAnswer | null>;
  /** A local server's process; null if the current user cannot find it. */
  serverProcess(server: ServerId): Promise<ProcessView | null>;
  /** Checks a local server's settings, using the group's credentials. */
  adviseOn(server: ServerId, group: GroupConfig): Promise<readonly Advice[]>;
  /** The capabilities of the current process. */
  capabilities(): Promise<Capabilities>;
  /** Why a program, given by path or by name, cannot be run; null when it can. */
  whyNotRun(program: string): string | null;
  /** Absent in the monitor, which is in that sandbox itself. */
  readonly sandbox?: () => Promise<Sandbox | null>;
  isDirectory(path: string): boolean;
  /** The path of keepalived; null if it is not installed. */
  keepalived(): string | null;
}

export interface InterfaceView {
  readonly state: 'missing' | 'down' | 'no carrier' | 'up';
  /** All of the host's addresses; null if the kernel query failed. */
  readonly all: readonly KernelAddress[] | null;
  /** The subset on this interface. */
  readonly own: readonly KernelAddress[];
  /** The remote MAC addresses that respond for each IP address; null if probing was impossible. */
  readonly macs: ReadonlyMap<string, readonly string[]> | null;
}

export interface ProcessView {
  readonly pid: number;
  readonly capabilities: Capabilities;
  /** User, group and user namespace; null if they cannot be read. */
  readonly owner: string | null;
}

/** A bit mask of capabilities(7); null if unknown. */
export type Capabilities = bigint | null;

const BITS = { CAP_KILL: 5n, CAP_NET_ADMIN: 12n, CAP_NET_RAW: 13n, CAP_SYS_PTRACE: 19n } as const;

export type Capability = keyof typeof BITS;

/** Empty if the capabilities are unknown. */
export function missingIn(capabilities: Capabilities, needed: readonly Capability[]): readonly Capability[] {
  return capabilities === null ? [] : needed.filter((name) => (capabilities & (1n << BITS[name])) === 0n);
}

/** Whether `one` may inspect and kill `other` without special capabilities (ptrace(2), access mode checking). */
export function mayKill(one: ProcessView, other: ProcessView): boolean {
  if (one.owner === null || one.owner !== other.owner) return false;
  return one.capabilities !== null && other.capabilities !== null && (other.capabilities & ~one.capabilities) === 0n;
}

export async function viewProcess(pid: number): Promise<ProcessView> {
  const status = await readFile(`/proc/${pid}/status`, 'latin1').catch(() => '');
  const namespace = await readlink(`/proc/${pid}/ns/user`).catch(() => null);
  const [user, group] = ['Uid', 'Gid'].map((name) => new RegExp(`^${name}:\\s*(.*)$`, 'm').exec(status)?.[1]);
  const isKnown = namespace !== null && user !== undefined && group !== undefined;
  const owner = isKnown ? `${user} ${group} ${namespace}` : null;
  return { pid, capabilities: capabilitiesIn(status), owner };
}

/** Reads the effective set. */
export async function readCapabilities(pid: number | 'self'): Promise<Capabilities> {
  return capabilitiesIn(await readFile(`/proc/${pid}/status`, 'latin1').catch(() => ''));
}

/** The effective set in the text of /proc/PID/status. */
export function capabilitiesIn(status: string): Capabilities {
  const mask = /^CapEff:\s*([0-9a-f]+)$/m.exec(status)?.[1];
  return mask === undefined ? null : BigInt(`0x${mask}`);
}
