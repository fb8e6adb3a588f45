// The write load. Clients write continuously to every writable server; writes to a hung server wait in its backlog.

import type { World } from './world.js';

/** The largest write, in bytes of the replication stream. */
const MAX_BYTES = 120;

export function startClients(world: World, periodMs: number): void {
  const { scheduler, random, servers } = world;
  const write = (): void => {
    for (const server of servers.values()) {
      const bytes = random.between(20, MAX_BYTES);
      const deliver = (): void => {
        if (server.isWritable) world.write(server, bytes);
      };
      if (server.isHung && server.isUp && !server.isBlocked && !server.isClosed) server.clientBacklog.push(deliver);
      else deliver();
    }
    scheduler.later(periodMs, write);
  };
  scheduler.later(periodMs, write);
}
