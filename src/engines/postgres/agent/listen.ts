// The agent's end of the command socket.

import { createServer, type Server, type Socket } from 'node:net';
import { onEachLine } from '../../../platform/lines.js';
import { hostNowMs } from '../../../platform/processes/uptime.js';
import { requestSchema, type AgentResponse } from '../agent-link/protocol.js';
import type { Agent } from './agent.js';

const MAX_CONNECTIONS = 200;

/** The caller must call `listen`. */
export function commandServer(agent: () => Agent | undefined): Server {
  const server = createServer((socket) => {
    const control = new AbortController();
    socket.once('close', () => control.abort());
    onEachLine(socket, (line) => {
      const found = agent();
      if (found === undefined) socket.destroy();
      else respond(found, { socket, signal: control.signal }, line).catch(() => socket.destroy());
    });
    socket.on('error', () => socket.destroy());
  });
  server.maxConnections = MAX_CONNECTIONS;
  return server;
}

interface Connection {
  readonly socket: Socket;
  /** Aborts when the socket closes. */
  readonly signal: AbortSignal;
}

async function respond(agent: Agent, { socket, signal }: Connection, line: string): Promise<void> {
  const request = requestSchema.parse(JSON.parse(line));
  const send = (each: AgentResponse): Promise<void> =>
    new Promise(
      (resolve, reject) =>
        void socket.write(`${JSON.stringify(each)}\n`, (error) => (error ? reject(error) : resolve())),
    );
  const leftMs = (): number => (signal.aborted ? 0 : Math.max(0, request.untilMs - hostNowMs()));
  await send(await agent.handle(request, { leftMs, signal, send }));
}
