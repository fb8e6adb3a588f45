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
import type { Agreed, Handshake, HandshakeOptions, HandshakeStep } from './handshake.js';
import type { RefusedHandshake, LinkRefusal, RefusalReason } from './refusal.js';
import { createWire, type Wire } from './wire.js';

/** A connection after a successful handshake. */
export interface Established {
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
  readonly isKnownPeer: (monitor: MonitorId) => boolean;
  /** The other end has opened the connection, and its greeting is valid. */
  readonly onGreeted: (socket: Socket) => void;
  readonly onAgreed: (established: Established) => void;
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
  const start = (wire: Wire, { handshake, timeoutMs, dialled }: HandshakeStart): void => {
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
      start(wire, { handshake, timeoutMs, dialled: expected });
      wire.send(handshake.opening);
    },
    receive: ({ socket, args, rest }) => {
      const wire = wireOver(socket);
      const callbacks = { isKnownPeer: options.isKnownPeer, onGreeted: () => options.onGreeted(socket) };
      const handshake = createAcceptingHandshake({ ...handshakeOptions(wire), ...callbacks });
      start(wire, { handshake, timeoutMs: RECEIVING_TIMEOUT_MS, dialled: null });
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

interface HandshakeStart {
  readonly handshake: Handshake;
  readonly timeoutMs: number;
  readonly dialled: MonitorId | null;
}

/** After a pause of this process, input that waits is read before the other end counts as too slow. */
const GRACE_MS = 50;

interface NegotiationOptions {
  readonly wire: Wire;
  readonly handshake: Handshake;
  readonly timers: Timers;
  /** How long both ends together may take to agree. */
  readonly timeoutMs: number;
  /** From here on the wire belongs to the caller. `tookMs`: a measure of the network delay. */
  readonly onAgreed: (agreed: Agreed, tookMs: number) => void;
  /** The wire is closed or closing. */
  readonly onRefused: (refusal: LinkRefusal) => void;
}

/** Carries one handshake out over a wire; calls back exactly once, unless the caller destroys the wire before. */
function negotiate(options: NegotiationOptions): { cancel(): void } {
  const { wire, handshake, timers } = options;
  const startedAtMs = timers.nowMs();
  const failed = (reason: RefusalReason): void => {
    cancelTimeout();
    options.onRefused({ reason, claimed: null, theirProtocol: null });
  };
  const abort = (): void => {
    wire.destroy();
    failed('timeout');
  };
  let cancelTimeout = timers.after(options.timeoutMs, () => {
    cancelTimeout = timers.after(GRACE_MS, abort);
  });
  const take = (step: HandshakeStep): void => {
    if (step.args !== null) wire.send(step.args);
    if (step.kind === 'reply') return;
    cancelTimeout();
    if (step.kind === 'done') return options.onAgreed(step.agreed, timers.nowMs() - startedAtMs);
    wire.finish();
    options.onRefused(step.refusal);
  };
  wire.listen({
    onCommand: (args) => take(handshake.receive(args)),
    onEnd: ({ kind }) => failed(kind === 'garbage' ? 'malformed' : kind === 'tls' ? 'no-tls' : 'closed'),
  });
  return { cancel: () => cancelTimeout() };
}
