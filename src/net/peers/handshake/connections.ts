import { randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import type { MonitorId } from '../../../../sentinel/index.js';
import { encodeCommand } from '../../resp-codec/request-encoder.js';
import { UNAUTHENTICATED_LIMITS } from '../../resp-codec/request-decoder.js';
import type { Timers } from '../../../platform/timers.js';
import { createAcceptingHandshake } from './accepting.js';
import { createDiallingHandshake } from './dialling.js';
import type { IncomingLink } from './admission.js';
import { LINK_COMMAND, type Identity } from './greeting.js';
import type { Agreed, Handshake, HandshakeOptions } from './handshake.js';
import { negotiate } from './negotiation.js';
import type { RefusedHandshake } from './refusal-log.js';
import { createWire, type Wire } from './wire.js';

/** A connection after a successful handshake. */
export interface Encounter {
  readonly wire: Wire;
  readonly agreed: Agreed;
  /** How long the handshake took: a measure of the network delay. */
  readonly tookMs: number;
}

export interface ConnectionsOptions {
  readonly self: Identity;
  /** The preferred secret first; read again for each handshake. */
  readonly secrets: () => readonly string[];
  readonly timers: Timers;
  readonly isWelcome: (monitor: MonitorId) => boolean;
  /** The other end has opened the connection, and its greeting is valid. */
  readonly onGreeted: (socket: Socket) => void;
  readonly onAgreed: (encounter: Encounter) => void;
  readonly onRefused: (refused: RefusedHandshake) => void;
}

/** All open connections to other monitors, in both directions, also during the handshake. */
export interface PeerConnections {
  /** Starts the handshake on a connection that this monitor has opened. */
  greet(expected: MonitorId, socket: Socket, timeoutMs: number): void;
  /** Starts the handshake on a connection that the other end has opened. */
  receive(link: IncomingLink): void;
  /** Ends all connections, during a handshake at once. Resolves when all are closed. */
  close(): Promise<void>;
}

/** A long limit does no harm, because each accepted handshake has its own place until it ends. */
const RECEIVING_TIMEOUT_MS = 60_000;
const NONCE_BYTES = 32;

/** Opens no connection by itself. */
export function createConnections(options: ConnectionsOptions): PeerConnections {
  /** The value cancels the handshake; null after the handshake. */
  const wires = new Map<Wire, { cancel(): void } | null>();
  let onAllClosed: (() => void) | null = null;

  const wireOver = (socket: Socket): Wire => {
    const wire = createWire({
      socket,
      timers: options.timers,
      limits: UNAUTHENTICATED_LIMITS,
      onClosed: () => {
        wires.delete(wire);
        if (wires.size === 0) onAllClosed?.();
      },
    });
    return wire;
  };
  const begin = (wire: Wire, { handshake, timeoutMs, dialled }: Beginning): void => {
    const end = (): void => {
      if (wires.has(wire)) wires.set(wire, null);
    };
    const negotiation = negotiate({
      wire,
      handshake,
      timers: options.timers,
      timeoutMs,
      onAgreed: (agreed, tookMs) => {
        end();
        options.onAgreed({ wire, agreed, tookMs });
      },
      onRefused: (refusal) => {
        end();
        options.onRefused({ refusal, remote: wire.remoteHost, dialled });
      },
    });
    wires.set(wire, negotiation);
  };
  const handshakeOptions = (wire: Wire): HandshakeOptions => ({
    self: options.self,
    secrets: options.secrets(),
    nonce: randomBytes(NONCE_BYTES).toString('hex'),
    binding: () => wire.binding(),
  });

  return {
    greet: (expected, socket, timeoutMs) => {
      const wire = wireOver(socket);
      const handshake = createDiallingHandshake({ ...handshakeOptions(wire), expected });
      begin(wire, { handshake, timeoutMs, dialled: expected });
      wire.send(handshake.opening);
    },
    receive: ({ socket, args, rest }) => {
      const wire = wireOver(socket);
      const judges = { isWelcome: options.isWelcome, onGreeted: () => options.onGreeted(socket) };
      const handshake = createAcceptingHandshake({ ...handshakeOptions(wire), ...judges });
      begin(wire, { handshake, timeoutMs: RECEIVING_TIMEOUT_MS, dialled: null });
      wire.feed(Buffer.concat([encodeCommand([...LINK_COMMAND, args.at(-1) ?? '']), rest]));
    },
    close: () =>
      new Promise((resolve) => {
        onAllClosed = resolve;
        for (const [wire, handshake] of wires) {
          handshake?.cancel();
          if (handshake === null) wire.finish();
          else wire.destroy();
        }
        if (wires.size === 0) resolve();
      }),
  };
}

interface Beginning {
  readonly handshake: Handshake;
  readonly timeoutMs: number;
  readonly dialled: MonitorId | null;
}
