import type { World } from './world.js';

/** The largest write, in bytes of the replication stream. */
const MAX_BYTES = 120;

export function startClients(world: World, periodMs: number): void {
  const { agenda, random, servers } = world;
  const write = (): void => {
    for (const server of servers.values()) {
      const bytes = random.between(20, MAX_BYTES);
      const deliver = (): void => {
        if (server.isWritable) world.write(server, bytes);
      };
      if (server.isHung && server.isUp) server.clientBacklog.push(deliver);
      else deliver();
    }
    agenda.later(periodMs, write);
  };
  agenda.later(periodMs, write);
}
