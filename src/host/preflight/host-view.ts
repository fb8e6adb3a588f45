// What the preflight checks may ask about a host.

import type { ServerId } from '../../../sentinel/index.js';
import type { KernelAddress } from '../virtual-address/netlink/address-message.js';
import type { GroupConfig } from '../../config/config.js';
import type { Advice } from '../../engines/contract/engine.js';
import type { ProgramAnswer } from '../../platform/processes/coprocess.js';
import type { ProgramName } from '../../platform/processes/launcher.js';
import { readFile, readlink } from 'node:fs/promises';

/** Questions to a host before a monitor runs on it. They change nothing. */
export interface HostView {
  isOwnAddress(host: string): boolean;
  /** Names of the interfaces that another host may reach. */
  interfaceNames(): readonly string[];
  /** Reads the state of one interface, and probes these addresses on its link. Ends within two seconds. */
  inspectInterface(interfaceName: string, addresses: readonly string[]): Promise<InterfaceView>;
  /** The running monitor, according to this lock file; null when none runs. */
  monitorBy(lockFile: string): Promise<ProcessView | null>;
  /** Whether the service manager offers this privileged program to the monitor. */
  offers(program: ProgramName): boolean;
  /** The answer about a server's process from the program that would have to end it; null when it is not offered. */
  findProcess(server: ServerId): Promise<ProgramAnswer | null>;
  /** The process of a server of this host; null where this user cannot find it. */
  serverProcess(server: ServerId): Promise<ProcessView | null>;
  /** Problems in the setup of a server on this host, found with the login of its group. */
  adviseOn(server: ServerId, group: GroupConfig): Promise<readonly Advice[]>;
  /** Capabilities that this process has. */
  capabilities(): Promise<Capabilities>;
  /** Why a program, given by path or by name, cannot be run; null when it can. */
  whyNotRun(program: string): string | null;
  isDirectory(path: string): boolean;
  /** Where keepalived is; null where it is not installed. */
  keepalived(): string | null;
}

/** An interface as it is now. */
export interface InterfaceView {
  readonly state: 'missing' | 'down' | 'no carrier' | 'up';
  /** All addresses of the host; null when the kernel could not be asked. */
  readonly all: readonly KernelAddress[] | null;
  /** The addresses of this interface among them. */
  readonly own: readonly KernelAddress[];
  /** The MAC addresses that answer for each IP address, except this host's; null when the link could not be asked. */
  readonly macs: ReadonlyMap<string, readonly string[]> | null;
}

/** A process that runs, and what it may do. */
export interface ProcessView {
  readonly pid: number;
  readonly capabilities: Capabilities;
  /** Its user, group and user namespace; null where this user may not know. */
  readonly owner: string | null;
}

/** Numbers of capabilities(7) as a mask; null where the system does not tell. */
export type Capabilities = bigint | null;

/** Bits of those that matter here (capabilities(7)). */
const BITS = { CAP_KILL: 5n, CAP_NET_ADMIN: 12n, CAP_NET_RAW: 13n, CAP_SYS_PTRACE: 19n } as const;

export type Capability = keyof typeof BITS;

/** The needed capabilities that are missing; none when the system does not tell. */
export function missingIn(capabilities: Capabilities, needed: readonly Capability[]): readonly Capability[] {
  return capabilities === null ? [] : needed.filter((name) => (capabilities & (1n << BITS[name])) === 0n);
}

/** Whether one process may inspect and end the other without any capability (ptrace(2), access mode checking). */
export function mayEnd(one: ProcessView, other: ProcessView): boolean {
  if (one.owner === null || one.owner !== other.owner) return false;
  return one.capabilities !== null && other.capabilities !== null && (other.capabilities & ~one.capabilities) === 0n;
}

/** The capabilities and the owner of a process. */
export async function viewProcess(pid: number): Promise<ProcessView> {
  const status = await readFile(`/proc/${pid}/status`, 'latin1').catch(() => '');
  const namespace = await readlink(`/proc/${pid}/ns/user`).catch(() => null);
  const [user, group] = ['Uid', 'Gid'].map((name) => new RegExp(`^${name}:\\s*(.*)$`, 'm').exec(status)?.[1]);
  const isKnown = namespace !== null && user !== undefined && group !== undefined;
  const owner = isKnown ? `${user} ${group} ${namespace}` : null;
  return { pid, capabilities: capabilitiesIn(status), owner };
}

/** The effective capabilities of a process, or of this one. */
export async function readCapabilities(pid: number | 'self'): Promise<Capabilities> {
  return capabilitiesIn(await readFile(`/proc/${pid}/status`, 'latin1').catch(() => ''));
}

function capabilitiesIn(status: string): Capabilities {
  const mask = /^CapEff:\s*([0-9a-f]+)$/m.exec(status)?.[1];
  return mask === undefined ? null : BigInt(`0x${mask}`);
}
