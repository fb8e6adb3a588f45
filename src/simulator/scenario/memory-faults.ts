import type { World } from '../world/world.js';

/**
 * Deletes a state file. Nothing is promised if two monitors have no memory at the same time (ADR 0002), so that is
 * avoided.
 */
export function loseDisk(world: World, n: number): void {
  const others = [...world.hosts.values()].filter((host) => host.n !== n);
  const isSafe = others.every(({ disk }) => disk !== null && disk.promised > 0);
  if (isSafe) world.processes.loseDisk(world.host(n));
}

/** Ends a monitor, and puts an old copy in the place of its state file. */
export function restoreDisk(world: World, n: number): void {
  const host = world.host(n);
  if (host.backup === null) return;
  host.forgotten = host.disk?.groupState ?? null;
  world.processes.loseDisk(host, host.backup);
}

/** Cuts off the host of the server that takes writes. All other monitors forget that they promised it a lease. */
export function forsake(world: World): void {
  const master = [...world.servers.values()].find(({ isWritable }) => isWritable);
  if (master === undefined) return;
  world.network.cut(master.n);
  for (const { n } of world.hosts.values()) {
    if (n === master.n) continue;
    world.kill(n);
    world.start(n);
  }
}
