// The standard ports of a host, and a check that they are free before anything is started.

import { createServer } from 'node:net';
import { HTTP_PORT, RESP_PORT } from '../../src/platform/endpoint/host-port.js';
import { AppError } from '../../src/platform/errors.js';

export const PORTS = { redis: 6379, resp: RESP_PORT, http: HTTP_PORT } as const;

export interface Endpoint {
  readonly address: string;
  readonly port: number;
}

/** Throws `E_PORT_IN_USE` with a list of the ports that cannot be bound. */
export async function requireFreePorts({
  addresses,
  serverPort = PORTS.redis,
  hint,
}: {
  addresses: readonly string[];
  serverPort?: number;
  hint: string;
}): Promise<void> {
  const endpoints = addresses.flatMap((address) =>
    [serverPort, PORTS.resp, PORTS.http].map((port) => ({ address, port })),
  );
  const obstacles = await Promise.all(endpoints.map(obstacleAt));
  const found = obstacles.filter((obstacle) => obstacle !== null);
  if (found.length > 0) throw new AppError('E_PORT_IN_USE', `cannot listen: ${found.join(', ')}`, { hint });
}

function obstacleAt({ address, port }: Endpoint): Promise<string | null> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', (error: NodeJS.ErrnoException) => resolve(`${address}:${port} ${reasonOf(error)}`));
    server.listen({ host: address, port, exclusive: true }, () => server.close(() => resolve(null)));
  });
}

function reasonOf(error: NodeJS.ErrnoException): string {
  if (error.code === 'EADDRINUSE') return 'is in use';
  if (error.code === 'EADDRNOTAVAIL') return 'is not an address of this machine';
  return `fails with ${error.code ?? error.message}`;
}
