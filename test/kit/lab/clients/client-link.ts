import { connect } from 'node:net';
import type { Endpoint } from '../../../../tools/local-hosts/free-ports.js';
import { sharedNowMs } from './client-plan.js';

/** A connection on which values are added to a set, each exactly once. */
export interface ClientLink {
  readonly server: Endpoint;
  isReady(): boolean;
  /** How long the oldest write without an answer has waited. */
  owedMs(): number;
  add(value: number): void;
  close(): void;
}

export interface ClientLinkOptions {
  readonly server: Endpoint;
  readonly key: string;
  readonly password: string | undefined;
  /** Called when the outcome of a value is known. `null`: no answer came. An error reply begins with a minus. */
  readonly onEnd: (value: number, sentMs: number, reply: string | null) => void;
  readonly onClosed: () => void;
}

/** So many writes may wait for their answers. A server that hangs gets no more. */
const MAX_OWED = 400;
const CONNECT_TIMEOUT_MS = 500;

/** Connects at once. It hardly parses the answers, so their times are those at which the bytes arrived. */
export function openClientLink({ server, key, password, onEnd, onClosed }: ClientLinkOptions): ClientLink {
  const owed: { value: number; sentMs: number }[] = [];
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
    // The first answer is the one to AUTH.
    if (!isLoggedIn && lines.length > 0) isLoggedIn = lines.shift() !== undefined;
    for (const line of lines) {
      const oldest = owed.shift();
      if (oldest !== undefined) onEnd(oldest.value, oldest.sentMs, line);
    }
  });
  // The event `close` follows every error.
  socket.on('error', () => undefined);
  socket.on('close', () => {
    isReady = false;
    for (const { value, sentMs } of owed.splice(0)) onEnd(value, sentMs, null);
    onClosed();
  });
  return {
    server,
    isReady: () => isReady && owed.length < MAX_OWED,
    owedMs: () => (owed[0] === undefined ? 0 : sharedNowMs() - owed[0].sentMs),
    add: (value) => {
      owed.push({ value, sentMs: sharedNowMs() });
      socket.write(commandOf('SADD', key, String(value)));
    },
    close: () => void socket.destroy(),
  };
}

function commandOf(...words: readonly string[]): string {
  return [`*${words.length}`, ...words.flatMap((word) => [`$${word.length}`, word]), ''].join('\r\n');
}
