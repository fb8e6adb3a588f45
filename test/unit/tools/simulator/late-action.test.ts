import { expect } from 'chai';
import { serverId } from '../../../../sentinel/index.js';
import { injectFault } from '../../../../tools/simulator/scenario/faults.js';
import type { BreakableRule } from '../../../../tools/simulator/model/cluster.js';
import { World } from '../../../../tools/simulator/world/world.js';

const LINK_MS = 1000;

describe('a leader that dies while its request is in flight on a slow link', () => {
  it('does not demote the new master', () => {
    expect(roleAfterRequest([])).to.equal('master');
  });

  it('would make the new master a replica, if the local monitor did not check the epoch', () => {
    expect(roleAfterRequest(['latest-leader-acts'])).to.equal('replica');
  });
});

/**
 * Monitor 5 asks monitor 7 to point its server at the master. Then monitor 5 and the master die, and server 7 is
 * promoted.
 */
function roleAfterRequest(sabotage: readonly BreakableRule[]): string {
  let isAsked = false;
  const world = new World({
    settings: { actsFrom: 'own-host' },
    sabotage: new Set(sabotage),
    watch: [
      () => ({
        onEffect: (_, effect) => void (isAsked ||= effect.kind === 'send' && effect.message.kind === 'actionRequest'),
      }),
    ],
  });
  const server = world.server(7);
  server.priority = 1;
  injectFault(world, { kind: 'slowLink', n: 5, m: 7, ms: LINK_MS }, 0);
  world.run(5000);
  server.follow(serverId('10.0.0.99:6379'));
  world.runUntil('monitor 5 has asked', () => isAsked);
  world.killServer(5);
  world.kill(5);
  const tookMs = world.runUntil('server 7 is the master', () => server.role === 'master');
  world.run(LINK_MS - tookMs + 10);
  return server.role;
}
