import type {
  AddressChange,
  Binding,
  KernelAddress,
} from '../../../../../src/host/virtual-address/netlink/address-message.js';
import type { Kernel, KernelResult } from '../../../../../src/host/virtual-address/netlink/kernel.js';
import type { NetworkLink } from '../../../../../src/host/virtual-address/own/network-interface.js';
import type { NeighbourEntry } from '../../../../../src/host/virtual-address/netlink/neighbour-table.js';

/** An interface that exists only in memory, and a record of its use. */
export interface FakeLink extends NetworkLink {
  readonly addresses: KernelAddress[];
  readonly neighbours: NeighbourEntry[];
  readonly frames: Buffer[];
  /** The latest command to the watchdog. */
  armed: { readonly copies: readonly Binding[]; readonly afterMs: number } | null;
  /** The requests to the kernel, in order. */
  readonly asked: string[];
  state: ReturnType<NetworkLink['readState']>;
  /** The kernel's error when an address is added or removed, or null on success. */
  refusal: string | null;
  /** Whether the kernel does not respond. */
  isSilent: boolean;
  isWithout: NetworkLink['isWithout'];
  /** Whether the kernel accepts no connections to the virtual address. */
  isClosed: boolean;
  gateway: string | null;
  /** The reason why frames cannot be sent or received. */
  silence: string | null;
  /** Reports a change in the kernel. */
  change(change: AddressChange): void;
  /** Receives a frame of another machine. */
  hear(frame: Buffer): void;
}

export const OWN_MAC = Buffer.from('020000000005', 'hex');

export function fakeLink(interfaceName: string): FakeLink {
  const listeners = new Set<(frame: Buffer) => void>();
  const watchers = new Set<(change: AddressChange) => void>();
  const done = <T>(value: T): Promise<KernelResult<T>> => Promise.resolve({ isDone: true, value });
  const refused = (): Promise<KernelResult<null>> => Promise.resolve({ isDone: false, reason: link.refusal ?? '' });
  const isSame = (a: Binding, b: Binding): boolean =>
    a.address === b.address && a.prefix === b.prefix && a.interfaceIndex === b.interfaceIndex;
  const without = (copy: Binding): void => {
    const place = link.addresses.findIndex((each) => isSame(each, copy));
    if (place >= 0) link.addresses.splice(place, 1);
  };
  const kernel: Kernel = {
    list: () => (link.isSilent ? Promise.resolve({ isDone: false, reason: 'no answer' }) : done([...link.addresses])),
    neighbours: () => done([...link.neighbours]),
    add: (copy, validSeconds) => {
      if (link.refusal !== null) return refused();
      link.asked.push(`add ${copy.address}/${copy.prefix} ${validSeconds}s`);
      without(copy);
      link.addresses.push({ ...copy, validSeconds });
      return done(null);
    },
    remove: (copy) => {
      if (link.refusal !== null) return refused();
      link.asked.push(`remove ${copy.address}/${copy.prefix}`);
      without(copy);
      return done(null);
    },
    close: (address) => {
      link.asked.push(`close ${address}`);
      link.isClosed = true;
      return done(null);
    },
    route: (_address, interfaceIndex) =>
      done(
        interfaceIndex === null
          ? { isLocal: !link.isClosed, gateway: null }
          : { isLocal: false, gateway: link.gateway },
      ),
    resetConnections: (address) => {
      link.asked.push(`reset ${address}`);
      return done(null);
    },
    receive: () => undefined,
  };
  const link: FakeLink = {
    interfaceName,
    kernel,
    addresses: [{ address: '10.0.0.5', prefix: 24, interfaceIndex: 7, validSeconds: null }],
    neighbours: [],
    frames: [],
    armed: null,
    asked: [],
    state: { index: 7, mac: OWN_MAC, isUp: true, hasCarrier: true },
    refusal: null,
    isSilent: false,
    isWithout: () => false,
    isClosed: false,
    gateway: null,
    silence: null,
    readState: () => link.state,
    isLocalMac: () => false,
    sendFrame: (frame) => link.frames.push(frame) > 0,
    watch: (listener) => {
      watchers.add(listener);
      return () => watchers.delete(listener);
    },
    change: (change) => watchers.forEach((watcher) => watcher(change)),
    listen: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    arm: (copies, afterMs) => void (link.armed = { copies, afterMs }),
    problem: () => link.silence,
    close: () => Promise.resolve(),
    hear: (frame) => listeners.forEach((listener) => listener(frame)),
  };
  return link;
}
