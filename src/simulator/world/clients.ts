import type { World } from './world.js';

/** Largest write, in bytes of the stream. */
const MAX_BYTES = 120;

/**
 * Clients on every host write all the time, to every server that takes writes. What they send to a stopped server
 * waits.
 */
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
