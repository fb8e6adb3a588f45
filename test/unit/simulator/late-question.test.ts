import { expect } from 'chai';
import { serverId } from '../../../sentinel/index.js';
import { happen } from '../../../src/simulator/scenario/faults.js';
import type { BreakableRule } from '../../../src/simulator/model/site.js';
import { World } from '../../../src/simulator/world/world.js';

const LINE_MS = 1000;

describe('a leader that ends while its question is in transit on a slow link', () => {
  it('has no effect any more: the new master stays the master', () => {
    expect(roleAfterQuestion([])).to.equal('master');
  });

  it('would make the new master a replica, if the local monitor did not check the epoch', () => {
    expect(roleAfterQuestion(['latest-leader-acts'])).to.equal('replica');
  });
});

/**
 * Monitor 5 asks monitor 7 to point its server at the master. Then monitor 5 and the master die, and server 7 is
 * promoted.
 */
function roleAfterQuestion(sabotage: readonly BreakableRule[]): string {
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
  happen(world, { kind: 'slowLine', n: 5, m: 7, ms: LINE_MS }, 0);
  world.run(5000);
  server.follow(serverId('10.0.0.99:6379'));
  world.runUntil('monitor 5 has asked', () => isAsked);
  world.killServer(5);
  world.kill(5);
  const tookMs = world.runUntil('server 7 is the master', () => server.role === 'master');
  world.run(LINE_MS - tookMs + 10);
  return server.role;
}
