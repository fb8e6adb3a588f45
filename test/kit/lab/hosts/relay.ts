import { createServer, connect } from 'node:net';

/** A socket file, and the address and port inside the host's namespace to which its connections lead. */
export interface Route {
  readonly socket: string;
  readonly address: string;
  readonly port: number;
}

// Socket files do not belong to a network namespace. So a test can reach a host that is cut off from all others.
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
