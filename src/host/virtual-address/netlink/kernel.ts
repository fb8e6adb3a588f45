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
import { netlinkMessages, type NetlinkMessage } from './netlink.js';
import { NetlinkRequests, type Answers, type KernelResult, type NetlinkRequestsOptions } from './netlink-requests.js';
import { neighboursRequest, readNeighbourEntry, type NeighbourEntry } from './neighbour-table.js';
import { closeRequest, readRoute, routeRequest, type Route } from './route-message.js';
import { familiesOf, socketsRequest, type SocketFamily } from './socket-message.js';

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
