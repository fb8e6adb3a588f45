import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { Server, Socket } from 'node:net';
import { hostNowMs, requestShape } from '../engines/postgres/agent-link/messages.js';
import type { Answer } from '../engines/postgres/agent-link/messages.js';
import type { Agent } from './agent.js';

const MOST_REQUEST_CHARS = 65_536;
const MOST_CONNECTIONS = 200;

/** A server that gives each order to the agent. The caller lets it listen. */
export function orderServer(agent: () => Agent | undefined): Server {
  const server = createServer((socket) => {
    let unread = '';
    const read = (piece: string): void => {
      unread += piece;
      if (unread.length > MOST_REQUEST_CHARS) return void socket.destroy();
      if (!unread.endsWith('\n')) return;
      socket.off('data', read);
      const found = agent();
      if (found === undefined) socket.destroy();
      else answer(found, socket, unread).catch(() => socket.destroy());
    };
    socket.setEncoding('utf8').on('data', read);
    socket.on('error', () => socket.destroy());
  });
  server.maxConnections = MOST_CONNECTIONS;
  return server;
}

async function answer(agent: Agent, socket: Socket, line: string): Promise<void> {
  const request = requestShape.parse(JSON.parse(line));
  const control = new AbortController();
  const { signal } = control;
  socket.once('close', () => control.abort());
  const send = (each: Answer): Promise<void> =>
    new Promise(
      (resolve, reject) =>
        void socket.write(`${JSON.stringify(each)}\n`, (error) => (error ? reject(error) : resolve())),
    );
  const leftMs = (): number => (signal.aborted ? 0 : Math.max(0, request.untilMs - hostNowMs()));
  socket.end(`${JSON.stringify(await agent.handle(request, { leftMs, signal, send }))}\n`);
}

/** Whether a program listens at this socket file. */
export async function isListenedAt(path: string): Promise<boolean> {
  const socket = connect(path);
  return once(socket, 'connect')
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy());
}
