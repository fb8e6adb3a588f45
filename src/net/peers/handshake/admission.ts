import type { Socket } from 'node:net';
import { plainAddress } from '../../client-limits/sender.js';

/** A connection that began with `QUORATE LINK <greeting>`: this command, and the bytes after it. */
export interface IncomingLink {
  readonly socket: Socket;
  readonly args: readonly string[];
  readonly rest: Buffer;
}

export interface AdmissionOptions {
  /** Whether a known peer has this address: connections from there do not compete with strangers for places. */
  readonly isPeerHost: (host: string) => boolean;
  /** A connection from this host had to give way, because too many wait. */
  readonly onEvicted: (host: string) => void;
  /** Starts the handshake. */
  readonly onAdmitted: (link: IncomingLink) => void;
}

/**
 * Places for connections that are not authenticated yet. When all are taken, the oldest connection is closed, never the
 * newest, so that idle strangers cannot block the port. Connections with a valid greeting have places of their own.
 * Otherwise, on a slow network, strangers could fill all places before the proof of a monitor arrives.
 */
export interface Admission {
  /** Before `open` the link waits and its bytes stay unread, because the peers are not known yet. */
  accept(link: IncomingLink): void;
  /** Admits the waiting links, and later ones at once. */
  open(): void;
  /** The link's greeting is valid. If there is a secret, only monitors that know it can make such a greeting. */
  confirm(socket: Socket): void;
  /** The connection is authenticated, and needs no place any more. */
  leave(socket: Socket): void;
  close(): void;
}

/** Limit for connections from all addresses without a peer. Those with a valid greeting are counted separately. */
const MAX_UNKNOWN = 64;
/** Limit for connections from one address, a peer's or not. Those with a valid greeting are counted separately. */
const MAX_PER_HOST = 8;

interface Slot {
  readonly link: IncomingLink;
  readonly host: string;
  readonly isUnknown: boolean;
  isConfirmed: boolean;
}

/** Admits no connection before `open`. */
export function createAdmission({ isPeerHost, onAdmitted, onEvicted }: AdmissionOptions): Admission {
  /** The oldest first. */
  const slots = new Map<Socket, Slot>();
  let state: 'waiting' | 'open' | 'closed' = 'waiting';

  const evictFor = (slot: Slot): void => {
    const { host, isUnknown, isConfirmed } = slot;
    const all = [...slots.values()].filter((other) => other !== slot && other.isConfirmed === isConfirmed);
    const fromHere = all.filter((other) => other.host === host);
    const unknown = isUnknown ? all.filter((other) => other.isUnknown) : [];
    const isFull = fromHere.length >= MAX_PER_HOST || unknown.length >= MAX_UNKNOWN;
    const oldest = fromHere.length >= MAX_PER_HOST ? fromHere[0] : unknown[0];
    if (!isFull || oldest === undefined) return;
    leave(oldest.link.socket).destroy();
    onEvicted(oldest.host);
  };
  const leave = (socket: Socket): Socket => {
    slots.delete(socket);
    return socket;
  };

  return {
    accept: (link) => {
      const { socket } = link;
      if (state === 'closed' || socket.destroyed) return void socket.destroy();
      const host = plainAddress(socket.remoteAddress);
      const slot = { link, host, isUnknown: !isPeerHost(host), isConfirmed: false };
      evictFor(slot);
      slots.set(socket, slot);
      socket.once('close', () => leave(socket));
      if (state === 'open') onAdmitted(link);
      else socket.pause().on('error', ignore);
    },
    open: () => {
      if (state !== 'waiting') return;
      state = 'open';
      for (const { link } of slots.values()) {
        link.socket.off('error', ignore);
        if (!link.socket.destroyed) onAdmitted(link);
      }
    },
    confirm: (socket) => {
      const slot = slots.get(socket);
      if (slot === undefined) return;
      slot.isConfirmed = true;
      evictFor(slot);
    },
    leave: (socket) => void leave(socket),
    close: () => {
      state = 'closed';
      for (const socket of slots.keys()) leave(socket).destroy();
    },
  };
}

/** A connection that fails while it waits is destroyed anyway. */
function ignore(): void {
  return undefined;
}
