// Steps that many tests of simulated cores share.

import { writableServers } from '../../../tools/simulator/model/group-health.js';
import type { World } from '../../../tools/simulator/world/world.js';
import { S } from './lab.js';

/**
 * Configures the servers as Quorate does: they start fenced. With `replicaTimeoutMs`, a master that has no replica also
 * stops accepting writes after that time.
 */
export function startFenced({ servers }: World, replicaTimeoutMs?: number): void {
  for (const server of servers.values()) {
    server.startsFenced = true;
    if (replicaTimeoutMs !== undefined) server.replicaRule = { minReplicas: 1, withinMs: replicaTimeoutMs };
  }
}

/** Asks monitor `n` to make server 6 the master, in the request `move`. */
export function switchOverTo6(world: World, n = 5): void {
  world.request(n, 'move', { kind: 'order', order: [S(6), S(5), S(7)] });
}

/** The offset of each server that accepts writes. */
export function writableOffsets(world: World): readonly (number | undefined)[] {
  return writableServers(world).map((id) => world.servers.get(id)?.position.offset);
}
