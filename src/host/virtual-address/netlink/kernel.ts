// Reads and changes the network state of the kernel through netlink.

import {
  addRequest,
  listRequest,
  readAddressMessage,
  readChange,
  removeRequest,
  type AddressChange,
  type Copy,
  type KernelAddress,
} from './address-message.js';
import { netlinkMessages, NETLINK, errorNumberOf, type NetlinkMessage } from './netlink.js';
import { neighboursRequest, readNeighbourEntry, type NeighbourEntry } from './neighbour-table.js';
import { closeRequest, readRoute, routeRequest, ROUTE_TOLD, type Route } from './route-message.js';
import { familiesOf, socketsRequest, type SocketFamily } from './socket-message.js';
import { getSystemErrorName } from 'node:util';
import type { Cancel, Timers } from '../../../platform/timers.js';
import { createMutex } from '../../../platform/mutex.js';
import type { WireChannel } from './wire-program.js';

export interface KernelOptions extends NetlinkRequestsOptions {
  /** An address of this host has changed, no matter which program changed it. */
  readonly onChange: (change: AddressChange) => void;
}

/**
 * The addresses and connections of this host. Every request ends within its limit. Requests that change something are
 * done in order.
 */
export interface Kernel {
  list(timeoutMs: number): Promise<KernelResult<readonly KernelAddress[]>>;
  /** Adds the copy, or extends its lifetime. */
  add(copy: Copy, validSeconds: number, timeoutMs: number): Promise<KernelResult<null>>;
  /** Removes the copy. Succeeds as well when there is no such copy. */
  remove(copy: Copy, timeoutMs: number): Promise<KernelResult<null>>;
  /**
   * Closes the address: packets to it are not accepted, and ARP requests for it are not answered. Succeeds as well when
   * it is closed already.
   */
  close(address: string, timeoutMs: number): Promise<KernelResult<null>>;
  /** The route to an address, through one interface if its index is given; null when there is no route. */
  route(address: string, interfaceIndex: number | null, timeoutMs: number): Promise<KernelResult<Route | null>>;
  /** Resets every TCP connection of an address. The clients are only told while the address is still there. */
  resetConnections(address: string, timeoutMs: number): Promise<KernelResult<null>>;
  /** The MAC addresses of other hosts by IP address, from the neighbour table of this host. */
  neighbours(timeoutMs: number): Promise<KernelResult<readonly NeighbourEntry[]>>;
  /** Takes the bytes that netlink has sent. */
  receive(bytes: Buffer): void;
}

/** Errors that mean that there is nothing to remove. */
const GONE = new Set(['EADDRNOTAVAIL', 'ENODEV', 'ENOENT', 'ESRCH']);
/** Errors that mean that there is no route. */
const NO_WAY = new Set(['ENETUNREACH', 'EHOSTUNREACH', 'EACCES', 'EINVAL', 'ENODEV']);

/** Sends nothing by itself. */
export function createKernel({ onChange, ...options }: KernelOptions): Kernel {
  const requests = new NetlinkRequests(options);
  return {
    list: async (timeoutMs) => mapped(await requests.askForList(timeoutMs, listRequest), readAddressMessage),
    add: async (copy, seconds, timeoutMs) =>
      empty(await requests.ask('R', timeoutMs, (own) => addRequest(copy, seconds, own))),
    remove: async (copy, timeoutMs) => gone(await requests.ask('R', timeoutMs, (own) => removeRequest(copy, own))),
    close: async (address, timeoutMs) => gone(await requests.ask('R', timeoutMs, (own) => closeRequest(address, own))),
    route: async (address, interfaceIndex, timeoutMs) => {
      const result = await requests.ask('R', timeoutMs, (own) => routeRequest(address, interfaceIndex, own));
      if (!result.isDone && NO_WAY.has(result.reason)) return { isDone: true, value: null };
      const routes = mapped(result, readRoute);
      return routes.isDone ? { isDone: true, value: routes.value[0] ?? null } : routes;
    },
    neighbours: async (timeoutMs) =>
      mapped(await requests.askForList(timeoutMs, neighboursRequest), readNeighbourEntry),
    resetConnections: async (address, timeoutMs) => {
      const ask = (family: SocketFamily): Promise<Answers> =>
        requests.ask('D', timeoutMs, (own) => socketsRequest(address, family, own));
      const failed = (await Promise.all(familiesOf(address).map(ask))).find(({ isDone }) => !isDone);
      return failed === undefined ? DONE : empty(failed);
    },
    receive: (bytes) => {
      for (const message of netlinkMessages(bytes)) {
        const change = readChange(message);
        if (change === null) requests.take(message);
        else onChange(change);
      }
    },
  };
}

const DONE = { isDone: true, value: null } as const;

/** Removing something that is already gone is a success. */
function gone(result: KernelResult<unknown>): KernelResult<null> {
  return !result.isDone && GONE.has(result.reason) ? DONE : empty(result);
}

function empty(result: KernelResult<unknown>): KernelResult<null> {
  return result.isDone ? DONE : explained(result);
}

function mapped<T>(
  result: KernelResult<readonly NetlinkMessage[]>,
  read: (message: NetlinkMessage) => T | null,
): KernelResult<readonly T[]> {
  if (!result.isDone) return explained(result);
  return { isDone: true, value: result.value.map(read).filter((each) => each !== null) };
}

function explained({ reason }: { readonly reason: string }): { readonly isDone: false; readonly reason: string } {
  return { isDone: false, reason: MEANINGS.get(reason) ?? reason };
}

const MEANINGS: ReadonlyMap<string, string> = new Map([
  ['EPERM', 'this process lacks the capability CAP_NET_ADMIN: see docs/guides/virtual-address.md'],
  ['EACCES', 'quorated.service was started with another configuration: systemctl restart quorated'],
  ['ENODEV', 'the interface is gone'],
  ['ENOTSUP', 'this kernel cannot reset connections (CONFIG_INET_DIAG_DESTROY)'],
]);

/** The result of a request. The reason is written for an operator. */
export type KernelResult<T> =
  | { readonly isDone: true; readonly value: T }
  | { readonly isDone: false; readonly reason: string };

/** Where requests go: addresses and routes (R), connections (D). */
export type KernelChannel = Extract<WireChannel, 'R' | 'D'>;

/** Makes a request with a sequence number, which its answers repeat. */
export type MakeRequest = (sequence: number) => Buffer;

/** What the kernel answered. */
export type Answers = KernelResult<readonly NetlinkMessage[]>;

export interface NetlinkRequestsOptions {
  readonly timers: Timers;
  /** False when the request cannot be sent. */
  readonly send: (channel: KernelChannel, bytes: Buffer) => boolean;
}

interface Pending {
  readonly parts: NetlinkMessage[];
  readonly end: (result: Answers) => void;
  readonly cancel: Cancel;
}

/** Most messages that are kept for one answer, and most requests that may be under way. */
const MAX_PARTS = 100_000;
const MAX_PENDING = 10_000;

/** Netlink requests and their answers. Each ends within its limit. A failure is an error name or a sentence. */
class NetlinkRequests {
  readonly #options: NetlinkRequestsOptions;
  readonly #pending = new Map<number, Pending>();
  /** A socket answers one list request at a time. The kernel refuses a second one with EBUSY. */
  readonly #lists = createMutex();
  readonly #unsent = new Map<MakeRequest, Promise<Answers>>();
  #sequence = 0;

  constructor(options: NetlinkRequestsOptions) {
    this.#options = options;
  }

  /** Sends at once. The kernel handles requests in the order in which they are sent. */
  ask(channel: KernelChannel, timeoutMs: number, make: MakeRequest): Promise<Answers> {
    const { timers, send } = this.#options;
    return new Promise((resolve) => {
      this.#sequence = (this.#sequence % 0x7fff_ffff) + 1;
      const own = this.#sequence;
      const end: Pending['end'] = (result) => {
        this.#pending.get(own)?.cancel();
        this.#pending.delete(own);
        resolve(result);
      };
      const reason = `the kernel did not answer within ${Math.round(timeoutMs)} ms`;
      const cancel = timers.after(timeoutMs, () => end({ isDone: false, reason }));
      this.#pending.set(own, { parts: [], end, cancel });
      if (this.#pending.size > MAX_PENDING) return end({ isDone: false, reason: 'too many requests' });
      if (!send(channel, make(own)))
        end({ isDone: false, reason: 'netlink is not available: quorate-wire does not run' });
    });
  }

  /** Asks for a list when earlier lists have ended. Callers that ask for the same list before that share the answer. */
  askForList(timeoutMs: number, make: MakeRequest): Promise<Answers> {
    const { timers } = this.#options;
    const known = this.#unsent.get(make);
    if (known !== undefined) return known;
    const endMs = timers.nowMs() + timeoutMs;
    const next = this.#lists(async () => {
      await Promise.resolve();
      this.#unsent.delete(make);
      return this.ask('R', Math.max(0, endMs - timers.nowMs()), make);
    });
    this.#unsent.set(make, next);
    return next;
  }

  /** An answer, or part of one. */
  take(message: NetlinkMessage): void {
    const waiting = this.#pending.get(message.sequence);
    if (waiting === undefined) return;
    if (message.type === NETLINK.done) return waiting.end({ isDone: true, value: waiting.parts });
    if (message.type !== NETLINK.error) {
      const isAnswer = message.isPart || message.type === ROUTE_TOLD;
      if (isAnswer && waiting.parts.length < MAX_PARTS) waiting.parts.push(message);
      return;
    }
    const error = errorNumberOf(message);
    if (error === 0) waiting.end({ isDone: true, value: waiting.parts });
    else waiting.end({ isDone: false, reason: getSystemErrorName(-error) });
  }
}
