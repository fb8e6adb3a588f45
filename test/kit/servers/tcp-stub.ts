// A TCP server on its own loopback address, whose connections the test handles.

import { connect, createServer, type Socket } from 'node:net';
import { serverId, type ServerId } from '../../../sentinel/index.js';
import { freshHost } from './loopback.js';

export interface TcpStub {
  readonly id: ServerId;
  close(): Promise<void>;
}

export async function listenAs(onConnection: (socket: Socket) => void, host = freshHost()): Promise<TcpStub> {
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.setNoDelay(true);
    socket.on('error', () => socket.destroy());
    socket.on('close', () => sockets.delete(socket));
    onConnection(socket);
  });
  await new Promise<void>((resolve) => server.listen(6379, host, resolve));
  return {
    id: serverId(`${host}:6379`),
    async close() {
      for (const socket of sockets) socket.destroy();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

/** Passes each connection on, as a proxy or a container's published port does. */
export function forwardTo(target: { readonly host: string; readonly port: number }, host: string): Promise<TcpStub> {
  return listenAs((client) => {
    const server = connect(target.port, target.host).on('error', () => client.destroy());
    client.on('close', () => server.destroy());
    client.pipe(server).pipe(client);
  }, host);
}
