// A TCP server on its own loopback address, whose connections the test handles.

import { createServer, type Socket } from 'node:net';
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
