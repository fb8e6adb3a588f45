import { readFile, readlink } from 'node:fs/promises';
import type { Capabilities, ProcessView } from './host-view.js';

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
