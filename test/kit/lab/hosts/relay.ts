// Forwards Unix sockets to ports inside a host. Unix sockets do not belong to a network namespace, so a test can reach
// even a partitioned host.

import { createServer, connect } from 'node:net';

export interface Route {
  readonly socket: string;
  readonly address: string;
  readonly port: number;
}

const routes = JSON.parse(process.argv[2] ?? '[]') as Route[];
for (const { socket, address, port } of routes) {
  const server = createServer((near) => {
    const far = connect({ host: address, port });
    near.pipe(far).pipe(near);
    near.on('error', () => far.destroy());
    far.on('error', () => near.destroy());
    near.on('close', () => far.destroy());
    far.on('close', () => near.destroy());
  });
  server.listen(socket);
}
