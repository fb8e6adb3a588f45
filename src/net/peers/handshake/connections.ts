// Tracks all inbound and outbound peer connections, and runs their handshakes with a timeout.

import { randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import type { MonitorId } from '../../../../sentinel/index.js';
import { encodeCommand } from '../../resp-codec/request-encoder.js';
import { UNAUTHENTICATED_LIMITS } from '../../resp-codec/request-decoder.js';
import type { Timers } from '../../../platform/timers.js';
import { createAcceptingHandshake } from './accepting.js';
import { createDiallingHandshake } from './dialling.js';
import type { IncomingLink } from './admission.js';
import { LINK_COMMAND, type Identity, type Protocols } from './greeting.js';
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
  readonly protocols: () => Protocols;
  /** The preferred secret first; read again for each handshake. */
  readonly secrets: () => readonly string[];
  readonly timers: Timers;
  readonly isKnownPeer: (monitor: MonitorId) => boolean;
  readonly keysOfRemoved: (monitor: MonitorId) => readonly string[] | null;
  /** A further reason to refuse a process that connects from this IP address. */
  readonly refusalOf: (peer: Identity, address: string) => RefusalReason | null;
  /** An inbound connection has sent a valid greeting. */
  readonly onGreeted: (socket: Socket) => void;
  readonly onAgreed: (established: Established) => void;
  readonly onRefused: (refused: RefusedHandshake) => void;
}

export interface PeerConnections {
  /** Starts the handshake on an outbound connection. */
  greet(expected: MonitorId, socket: Socket, timeoutMs: number): void;
  /** Starts the handshake on an inbound connection. */
  receive(link: IncomingLink): void;
  /** Aborts pending handshakes and closes the other connections gracefully. */
  close(): Promise<void>;
}

/** A long timeout is harmless, because admission limits the number of pending handshakes. */
const RECEIVING_TIMEOUT_MS = 60_000;
const NONCE_BYTES = 32;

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

  return {
    greet: (expected, socket, timeoutMs) => {
      const wire = wireOver(socket);
      const handshake = createDiallingHandshake({ ...handshakeOptions(options, wire), expected });
      start(wire, { handshake, timeoutMs, dialled: expected });
      wire.send(handshake.opening);
    },
    receive: ({ socket, args, rest }) => {
      const wire = wireOver(socket);
      const { isKnownPeer, keysOfRemoved } = options;
      const callbacks = { isKnownPeer, keysOfRemoved, onGreeted: () => options.onGreeted(socket) };
      const handshake = createAcceptingHandshake({ ...handshakeOptions(options, wire), ...callbacks });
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

function handshakeOptions(options: ConnectionsOptions, wire: Wire): HandshakeOptions {
  return {
    self: options.self,
    protocols: options.protocols(),
    secrets: options.secrets(),
    nonce: randomBytes(NONCE_BYTES).toString('hex'),
    binding: () => wire.binding(),
    refusalOf: (peer) => options.refusalOf(peer, wire.remoteHost),
  };
}

interface HandshakeStart {
  readonly handshake: Handshake;
  readonly timeoutMs: number;
  readonly dialled: MonitorId | null;
}

/** Lets pending input be read before a timeout fires, in case this process was suspended. */
const GRACE_MS = 50;

interface NegotiationOptions {
  readonly wire: Wire;
  readonly handshake: Handshake;
  readonly timers: Timers;
  /** For the whole handshake. */
  readonly timeoutMs: number;
  /** From here on the wire belongs to the caller. `tookMs`: a measure of the network delay. */
  readonly onAgreed: (agreed: Agreed, tookMs: number) => void;
  /** The wire is closed or closing. */
  readonly onRefused: (refusal: LinkRefusal) => void;
}

/** Runs one handshake. Calls back exactly once, unless the caller destroys the wire first. */
function negotiate(options: NegotiationOptions): { cancel(): void } {
  const { wire, handshake, timers } = options;
  const startedAtMs = timers.nowMs();
  const failed = (reason: RefusalReason): void => {
    cancelTimeout();
    options.onRefused({ reason, claimed: null });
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
