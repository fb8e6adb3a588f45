// Limits the number of unauthenticated connections. When all slots are taken the oldest is evicted, so idle clients
// cannot block the port. Connections that have named a valid secret have separate slots; otherwise, on a slow network, a flood
// could evict a monitor before its TLS handshake ends.

import type { Socket } from 'node:net';
import { plainAddress } from '../../client-limits/sender.js';

/** A connection that started with `QUORATE LINK <opening>`. */
export interface IncomingLink {
  readonly socket: Socket;
  readonly opening: string;
}

export interface AdmissionOptions {
  /** Connections from a peer's address do not compete for slots with those from unknown hosts. */
  readonly isPeerHost: (host: string) => boolean;
  readonly onEvicted: (host: string) => void;
  /** Starts the handshake. */
  readonly onAdmitted: (link: IncomingLink) => void;
}

export interface Admission {
  /** Before `open` the link waits and its bytes stay unread, because the peers are not known yet. */
  accept(link: IncomingLink): void;
  /** Admits the queued connections, and later ones immediately. */
  open(): void;
  /** The connection has named a valid secret, which takes that secret or a recorded opening. */
  confirm(socket: Socket): void;
  /** Frees the slot of an authenticated connection. */
  leave(socket: Socket): void;
  close(): void;
}

/** Total for all non-peer addresses. Confirmed connections are counted separately. */
const MAX_UNKNOWN = 64;
/** Also applies to peers. Confirmed connections are counted separately. */
const MAX_PER_HOST = 8;

interface Slot {
  readonly link: IncomingLink;
  readonly host: string;
  readonly isUnknown: boolean;
  isConfirmed: boolean;
}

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
