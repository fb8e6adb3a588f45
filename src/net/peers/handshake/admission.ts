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
  readonly onCrowded: (host: string) => void;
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
const MAX_STRANGERS = 64;
/** Limit for connections from one address, a peer's or not. Those with a valid greeting are counted separately. */
const MAX_FROM_ONE = 8;

interface Place {
  readonly link: IncomingLink;
  readonly host: string;
  readonly isStranger: boolean;
  isConfirmed: boolean;
}

/** Admits no connection before `open`. */
export function createAdmission({ isPeerHost, onAdmitted, onCrowded }: AdmissionOptions): Admission {
  /** The oldest first. */
  const places = new Map<Socket, Place>();
  let state: 'waiting' | 'open' | 'closed' = 'waiting';

  const makeRoom = (place: Place): void => {
    const { host, isStranger, isConfirmed } = place;
    const all = [...places.values()].filter((other) => other !== place && other.isConfirmed === isConfirmed);
    const fromHere = all.filter((other) => other.host === host);
    const strangers = isStranger ? all.filter((other) => other.isStranger) : [];
    const isFull = fromHere.length >= MAX_FROM_ONE || strangers.length >= MAX_STRANGERS;
    const oldest = fromHere.length >= MAX_FROM_ONE ? fromHere[0] : strangers[0];
    if (!isFull || oldest === undefined) return;
    leave(oldest.link.socket).destroy();
    onCrowded(oldest.host);
  };
  const leave = (socket: Socket): Socket => {
    places.delete(socket);
    return socket;
  };

  return {
    accept: (link) => {
      const { socket } = link;
      if (state === 'closed' || socket.destroyed) return void socket.destroy();
      const host = plainAddress(socket.remoteAddress);
      const place = { link, host, isStranger: !isPeerHost(host), isConfirmed: false };
      makeRoom(place);
      places.set(socket, place);
      socket.once('close', () => leave(socket));
      if (state === 'open') onAdmitted(link);
      else socket.pause().on('error', ignore);
    },
    open: () => {
      if (state !== 'waiting') return;
      state = 'open';
      for (const { link } of places.values()) {
        link.socket.off('error', ignore);
        if (!link.socket.destroyed) onAdmitted(link);
      }
    },
    confirm: (socket) => {
      const place = places.get(socket);
      if (place === undefined) return;
      place.isConfirmed = true;
      makeRoom(place);
    },
    leave: (socket) => void leave(socket),
    close: () => {
      state = 'closed';
      for (const socket of places.keys()) leave(socket).destroy();
    },
  };
}

/** A connection that fails while it waits is destroyed anyway. */
function ignore(): void {
  return undefined;
}
