import type { World } from '../world/world.js';

/** Deletes a state file, unless another monitor has none: there is no guarantee if two lose their state (ADR 0002). */
export function loseDisk(world: World, n: number): void {
  const others = [...world.hosts.values()].filter((host) => host.n !== n);
  const isSafe = others.every(({ disk }) => disk !== null && disk.promised > 0);
  if (isSafe) world.processes.loseDisk(world.host(n));
}

/** Kills a monitor and replaces its state file with the backup. */
export function restoreDisk(world: World, n: number): void {
  const host = world.host(n);
  if (host.backup === null) return;
  host.forgotten = host.disk?.groupState ?? null;
  world.processes.loseDisk(host, host.backup);
}

/** Cuts off the writable server's host. All other monitors restart and forget their lease promises. */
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
