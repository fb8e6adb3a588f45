// Reads and changes the network state of the kernel through netlink.

import {
  addRequest,
  listRequest,
  readAddressMessage,
  readChange,
  removeRequest,
  type AddressChange,
  type Binding,
  type KernelAddress,
} from './address-message.js';
import { netlinkMessages, NETLINK, errorNumberOf, type NetlinkMessage } from './netlink.js';
import { neighboursRequest, readNeighbourEntry, type NeighbourEntry } from './neighbour-table.js';
import { closeRequest, readRoute, routeRequest, ROUTE_REPLY, type Route } from './route-message.js';
import { familiesOf, socketsRequest, type SocketFamily } from './socket-message.js';
import { getSystemErrorName } from 'node:util';
import type { Cancel, Timers } from '../../../platform/timers.js';
import { createMutex } from '../../../platform/mutex.js';
import type { WireChannel } from './wire-program.js';

export interface KernelOptions extends NetlinkRequestsOptions {
  /** Called when any program changes a local address. */
  readonly onChange: (change: AddressChange) => void;
}

/** Every request resolves within its timeout. Changes are applied in order. */
export interface Kernel {
  list(timeoutMs: number): Promise<KernelResult<readonly KernelAddress[]>>;
  /** Adds the address, or extends its lifetime. */
  add(binding: Binding, validSeconds: number, timeoutMs: number): Promise<KernelResult<null>>;
  /** Idempotent. */
  remove(binding: Binding, timeoutMs: number): Promise<KernelResult<null>>;
  /** Removes the address's local route, so that packets and ARP requests for it are ignored. Idempotent. */
  close(address: string, timeoutMs: number): Promise<KernelResult<null>>;
  /** Looks up a route, optionally through one interface; null if there is none. */
  route(address: string, interfaceIndex: number | null, timeoutMs: number): Promise<KernelResult<Route | null>>;
  /** Resets all TCP connections to an address. Clients receive the reset only while the address is still bound. */
  resetConnections(address: string, timeoutMs: number): Promise<KernelResult<null>>;
  /** Reads the neighbour table. */
  neighbours(timeoutMs: number): Promise<KernelResult<readonly NeighbourEntry[]>>;
  /** Handles bytes received from netlink. */
  receive(bytes: Buffer): void;
}

/** Errors that mean that there is nothing to remove. */
const GONE = new Set(['EADDRNOTAVAIL', 'ENODEV', 'ENOENT', 'ESRCH']);
/** Errors that mean that there is no route. */
const NO_ROUTE = new Set(['ENETUNREACH', 'EHOSTUNREACH', 'EACCES', 'EINVAL', 'ENODEV']);

export function createKernel({ onChange, ...options }: KernelOptions): Kernel {
  const requests = new NetlinkRequests(options);
  return {
    list: async (timeoutMs) => mapped(await requests.dump(timeoutMs, listRequest), readAddressMessage),
    add: async (binding, seconds, timeoutMs) =>
      empty(await requests.request('R', timeoutMs, (sequence) => addRequest(binding, seconds, sequence))),
    remove: async (binding, timeoutMs) =>
      gone(await requests.request('R', timeoutMs, (sequence) => removeRequest(binding, sequence))),
    close: async (address, timeoutMs) =>
      gone(await requests.request('R', timeoutMs, (sequence) => closeRequest(address, sequence))),
    route: async (address, interfaceIndex, timeoutMs) => {
      const result = await requests.request('R', timeoutMs, (sequence) =>
        routeRequest(address, interfaceIndex, sequence),
      );
      if (!result.isDone && NO_ROUTE.has(result.reason)) return { isDone: true, value: null };
      const routes = mapped(result, readRoute);
      return routes.isDone ? { isDone: true, value: routes.value[0] ?? null } : routes;
    },
    neighbours: async (timeoutMs) => mapped(await requests.dump(timeoutMs, neighboursRequest), readNeighbourEntry),
    resetConnections: async (address, timeoutMs) => {
      const request = (family: SocketFamily): Promise<Replies> =>
        requests.request('D', timeoutMs, (sequence) => socketsRequest(address, family, sequence));
      const failed = (await Promise.all(familiesOf(address).map(request))).find(({ isDone }) => !isDone);
      return failed === undefined ? DONE : empty(failed);
    },
    receive: (bytes) => {
      for (const message of netlinkMessages(bytes)) {
        const change = readChange(message);
        if (change === null) requests.receive(message);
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
  ['EPERM', 'this process is missing the capability CAP_NET_ADMIN: see docs/guides/virtual-address.md'],
  ['EACCES', 'root has not allowed it: list it in quorate.yaml, and run systemctl reload quorated'],
  ['ENODEV', 'the interface no longer exists'],
  ['ENOTSUP', 'this kernel cannot reset connections (CONFIG_INET_DIAG_DESTROY)'],
]);

/** The result of a request. The reason is written for an operator. */
export type KernelResult<T> =
  | { readonly isDone: true; readonly value: T }
  | { readonly isDone: false; readonly reason: string };

/** R: addresses and routes. D: connections. */
export type KernelChannel = Extract<WireChannel, 'R' | 'D'>;

/** Encodes a request. Replies carry the same sequence number. */
export type MakeRequest = (sequence: number) => Buffer;

export type Replies = KernelResult<readonly NetlinkMessage[]>;

export interface NetlinkRequestsOptions {
  readonly timers: Timers;
  /** False when the request cannot be sent. */
  readonly send: (channel: KernelChannel, bytes: Buffer) => boolean;
}

interface Pending {
  readonly parts: NetlinkMessage[];
  readonly end: (result: Replies) => void;
  readonly cancel: Cancel;
}

/** Maximum number of messages in one reply. */
const MAX_PARTS = 100_000;
const MAX_PENDING = 10_000;

/** Matches replies to requests. The reason for a failure is an errno name or a message. */
class NetlinkRequests {
  readonly #options: NetlinkRequestsOptions;
  readonly #pending = new Map<number, Pending>();
  /** A socket serves one dump at a time; a second one fails with EBUSY. */
  readonly #lists = createMutex();
  readonly #unsent = new Map<MakeRequest, Promise<Replies>>();
  #sequence = 0;

  constructor(options: NetlinkRequestsOptions) {
    this.#options = options;
  }

  /** Sends immediately. The kernel handles requests in order. */
  request(channel: KernelChannel, timeoutMs: number, make: MakeRequest): Promise<Replies> {
    const { timers, send } = this.#options;
    return new Promise((resolve) => {
      this.#sequence = (this.#sequence % 0x7fff_ffff) + 1;
      const sequence = this.#sequence;
      const end: Pending['end'] = (result) => {
        this.#pending.get(sequence)?.cancel();
        this.#pending.delete(sequence);
        resolve(result);
      };
      const reason = `the kernel did not respond within ${Math.round(timeoutMs)} ms`;
      const cancel = timers.after(timeoutMs, () => end({ isDone: false, reason }));
      this.#pending.set(sequence, { parts: [], end, cancel });
      if (this.#pending.size > MAX_PENDING) return end({ isDone: false, reason: 'too many requests' });
      if (!send(channel, make(sequence)))
        end({ isDone: false, reason: 'netlink is not available: quorate-wire is not running' });
    });
  }

  /** Queues a dump. Callers that request the same dump before it is sent share the reply. */
  dump(timeoutMs: number, make: MakeRequest): Promise<Replies> {
    const { timers } = this.#options;
    const known = this.#unsent.get(make);
    if (known !== undefined) return known;
    const endMs = timers.nowMs() + timeoutMs;
    const next = this.#lists(async () => {
      await Promise.resolve();
      this.#unsent.delete(make);
      for (;;) {
        const result = await this.request('R', Math.max(0, endMs - timers.nowMs()), make);
        // An earlier dump that timed out here may still be running in the kernel.
        if (result.isDone || result.reason !== 'EBUSY' || timers.nowMs() >= endMs) return result;
      }
    });
    this.#unsent.set(make, next);
    return next;
  }

  receive(message: NetlinkMessage): void {
    const waiting = this.#pending.get(message.sequence);
    if (waiting === undefined) return;
    if (message.type === NETLINK.done) return waiting.end({ isDone: true, value: waiting.parts });
    if (message.type !== NETLINK.error) {
      const isReply = message.isPart || message.type === ROUTE_REPLY;
      if (isReply && waiting.parts.length < MAX_PARTS) waiting.parts.push(message);
      return;
    }
    const error = errorNumberOf(message);
    if (error === 0) waiting.end({ isDone: true, value: waiting.parts });
    else waiting.end({ isDone: false, reason: getSystemErrorName(-error) });
  }
}
