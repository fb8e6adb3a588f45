// The lab client's connection to Redis, on which it adds each value to a set exactly once.

import { connect } from 'node:net';
import type { Endpoint } from '../../../../tools/local-hosts/free-ports.js';
import { sharedNowMs } from './client-plan.js';

export interface ClientLink {
  readonly server: Endpoint;
  isReady(): boolean;
  /** How long the oldest unanswered write has waited. */
  pendingMs(): number;
  add(value: number): void;
  close(): void;
}

export interface ClientLinkOptions {
  readonly server: Endpoint;
  readonly key: string;
  readonly password: string | undefined;
  /**
   * Called when a write's outcome is known. `reply` is null if none arrived, and begins with a minus if it is an error.
   */
  readonly onEnd: (value: number, sentMs: number, reply: string | null) => void;
  readonly onClosed: () => void;
}

/** The limit on unanswered writes, so that a hung server is not sent more. */
const MAX_PENDING = 400;
const CONNECT_TIMEOUT_MS = 500;

/** Replies are barely parsed, so that their timestamps are those at which the bytes arrived. */
export function openClientLink({ server, key, password, onEnd, onClosed }: ClientLinkOptions): ClientLink {
  const pending: { value: number; sentMs: number }[] = [];
  let rest = '';
  let isLoggedIn = password === undefined;
  let isReady = false;
  const socket = connect({ host: server.address, port: server.port, noDelay: true });
  socket.setTimeout(CONNECT_TIMEOUT_MS, () => socket.destroy());
  socket.setEncoding('latin1');
  socket.on('connect', () => {
    socket.setTimeout(0);
    isReady = true;
    if (password !== undefined) socket.write(commandOf('AUTH', password));
  });
  socket.on('data', (bytes: string) => {
    const lines = `${rest}${bytes}`.split('\r\n');
    rest = lines.pop() ?? '';
    // The first reply is for AUTH.
    if (!isLoggedIn && lines.length > 0) isLoggedIn = lines.shift() !== undefined;
    for (const line of lines) {
      const oldest = pending.shift();
      if (oldest !== undefined) onEnd(oldest.value, oldest.sentMs, line);
    }
  });
  // The event `close` follows every error.
  socket.on('error', () => undefined);
  socket.on('close', () => {
    isReady = false;
    for (const { value, sentMs } of pending.splice(0)) onEnd(value, sentMs, null);
    onClosed();
  });
  return {
    server,
    isReady: () => isReady && pending.length < MAX_PENDING,
    pendingMs: () => (pending[0] === undefined ? 0 : sharedNowMs() - pending[0].sentMs),
    add: (value) => {
      pending.push({ value, sentMs: sharedNowMs() });
      socket.write(commandOf('SADD', key, String(value)));
    },
    close: () => void socket.destroy(),
  };
}

function commandOf(...words: readonly string[]): string {
  return [`*${words.length}`, ...words.flatMap((word) => [`$${word.length}`, word]), ''].join('\r\n');
}
