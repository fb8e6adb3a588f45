// A RESP client for tests that returns the received bytes unparsed.

import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { encodeCommand } from '../../../../src/net/resp-codec/request-encoder.js';

export interface WireClient {
  readonly socket: Socket;
  readonly isClosed: boolean;
  write(bytes: string | Buffer): void;
  command(...args: string[]): void;
  /** Waits for as many characters as `text` has, and returns them for comparison. */
  take(text: string): Promise<string>;
  /** Waits for the server to close the connection, and returns the unread bytes. */
  rest(): Promise<string>;
  /** Sends the command and a marker PING, and returns everything before the marker's reply. */
  ask(...args: string[]): Promise<string>;
  close(): void;
}

/** Counted from the last bytes received, because the server throttles large transfers. */
const STALL_TIMEOUT_MS = 5000;

export async function wireClient(port: number, localAddress = '127.0.0.1'): Promise<WireClient> {
  const socket = connect({ port, host: '127.0.0.1', localAddress, noDelay: true });
  await once(socket, 'connect');
  return wrap(socket);
}

function wrap(socket: Socket): WireClient {
  let received = '';
  let isClosed = false;
  const waiters = new Set<() => void>();
  const wake = (): void => {
    for (const waiter of waiters) waiter();
  };
  socket.setEncoding('utf8');
  socket.on('data', (text: string) => {
    received += text;
    wake();
  });
  socket.on('error', wake);
  socket.on('close', () => {
    isClosed = true;
    wake();
  });

  const until = (isDone: () => boolean, what: string): Promise<void> =>
    new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        waiters.delete(check);
        reject(new Error(`waited for ${what}; received so far: ${JSON.stringify(received.slice(0, 500))}`));
      }, STALL_TIMEOUT_MS);
      const check = (): void => {
        if (!isDone() && !isClosed) return void timer.refresh();
        clearTimeout(timer);
        waiters.delete(check);
        resolve();
      };
      waiters.add(check);
      check();
    });
  const cut = (length: number): string => {
    const head = received.slice(0, length);
    received = received.slice(length);
    return head;
  };
  const client: WireClient = {
    socket,
    get isClosed() {
      return isClosed;
    },
    write: (bytes) => void socket.write(bytes),
    command: (...args) => void socket.write(encodeCommand(args)),
    async take(text) {
      await until(() => received.length >= text.length, JSON.stringify(text.slice(0, 500)));
      return cut(text.length);
    },
    async rest() {
      await until(() => isClosed, 'the end of the connection');
      return cut(received.length);
    },
    async ask(...args) {
      const mark = '$6\r\n(mark)\r\n';
      socket.write(Buffer.concat([encodeCommand(args), encodeCommand(['PING', '(mark)'])]));
      await until(() => received.includes(mark), `the reply to ${args.join(' ')}`);
      return cut(received.indexOf(mark) + mark.length).slice(0, -mark.length);
    },
    close: () => void socket.destroy(),
  };
  return client;
}
