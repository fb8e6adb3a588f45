// Tracks all inbound and outbound peer connections, and runs their handshakes with a timeout.

import type { Socket } from 'node:net';
import type { MonitorId } from '../../../../sentinel/index.js';
import type { Timers } from '../../../platform/timers.js';
import type { StartTls } from '../../tls/psk.js';
import type { IncomingLink } from './admission.js';
import type { Identity, Protocols } from './greeting.js';
import { accept, dial, type Agreed, type Handshake, type HandshakeOptions } from './handshake.js';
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
  readonly startTls: StartTls;
  readonly isKnownPeer: (monitor: MonitorId) => boolean;
  readonly keysOfRemoved: (monitor: MonitorId) => readonly string[] | null;
  /** A further reason to refuse a process that connects from this IP address. */
  readonly refusalOf: (peer: Identity, address: string) => RefusalReason | null;
  /** An inbound connection has named a valid secret. */
  readonly onSecretNamed: (socket: Socket) => void;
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

export function createConnections(options: ConnectionsOptions): PeerConnections {
  /** The value cancels the handshake; null after the handshake. */
  const wires = new Map<Wire, { cancel(): void } | null>();
  let onAllClosed: (() => void) | null = null;

  const wireOver = (socket: Socket): Wire => {
    const wire = createWire({
      socket,
      timers: options.timers,
      startTls: options.startTls,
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
    negotiation.begin();
  };

  return {
    greet: (expected, socket, timeoutMs) => {
      const wire = wireOver(socket);
      start(wire, { handshake: dial(handshakeOptions(options, wire), expected), timeoutMs, dialled: expected });
    },
    receive: ({ socket, opening }) => {
      const wire = wireOver(socket);
      const { isKnownPeer, keysOfRemoved } = options;
      const callbacks = { isKnownPeer, keysOfRemoved, onSecretNamed: () => options.onSecretNamed(socket) };
      const handshake = accept({ ...handshakeOptions(options, wire), ...callbacks }, opening);
      start(wire, { handshake, timeoutMs: RECEIVING_TIMEOUT_MS, dialled: null });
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
    wire,
    self: options.self,
    protocols: options.protocols(),
    secrets: options.secrets(),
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
function negotiate(options: NegotiationOptions): { begin(): void; cancel(): void } {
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
  const resume = (args: readonly Buffer[] = []): void => {
    const { done, value } = handshake.next(args);
    if (done !== true) return;
    cancelTimeout();
    if ('peer' in value) return options.onAgreed(value, timers.nowMs() - startedAtMs);
    wire.finish();
    options.onRefused(value);
  };
  wire.listen({
    onCommand: resume,
    onSecure: resume,
    onEnd: ({ kind }) => failed(kind === 'garbage' ? 'malformed' : kind === 'tls' ? 'tls-failed' : 'closed'),
  });
  return { begin: resume, cancel: () => cancelTimeout() };
}
