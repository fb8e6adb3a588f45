// Steps that many tests of simulated cores share.

import type { Effect } from '../../../sentinel/index.js';
import { isHealthy, writableServers } from '../../../tools/simulator/model/group-health.js';
import { World, type WorldOptions } from '../../../tools/simulator/world/world.js';
import { S } from './lab.js';

/** A new world whose group has become healthy, and has then run for `restMs`. */
export function formedWorld(options: WorldOptions = {}, restMs = 0): World {
  const world = new World(options);
  world.runUntil('a healthy group', () => isHealthy(world));
  if (restMs > 0) world.run(restMs);
  return world;
}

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

/** Kills these monitors, and then starts them again. */
export function restartMonitors(world: World, ...hosts: readonly number[]): void {
  for (const n of hosts) world.kill(n);
  for (const n of hosts) world.start(n);
}

/** Asks monitor `n` to make server 6 the master, in the request `move`. */
export function switchOverTo6(world: World, n = 5): void {
  world.request(n, 'move', { kind: 'order', order: [S(6), S(5), S(7)] });
}

/** The offset of each server that accepts writes. */
export function writableOffsets(world: World): readonly (number | undefined)[] {
  return writableServers(world).map((id) => world.servers.get(id)?.position.offset);
}

/** Whether the effect is a step of a change, and neither routine nor a report. */
export function isStepOfChange(effect: Effect): boolean {
  if (effect.kind === 'probe' || effect.kind === 'event') return false;
  return effect.kind !== 'send' || effect.message.kind !== 'heartbeat';
}
