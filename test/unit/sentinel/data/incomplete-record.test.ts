import { expect } from 'chai';
import { writableServers } from '../../../../tools/simulator/model/group-health.js';
import type { ModelServer } from '../../../../tools/simulator/model/model-server.js';
import { formedWorld } from '../../../kit/worlds/world-steps.js';

const COMPLETE = 5000;

describe('a successor whose stream ends in an incomplete record', () => {
  for (const [what, bytes] of [
    ['less', 500],
    ['more', 3000],
  ] as const) {
    it(`stays the master when it drops ${what} than maxLagBytes`, () => {
      const world = formedWorld();
      world.write(world.server(5), COMPLETE + bytes);
      world.run(3000);
      const successor = world.server(6);
      forkWhenUnfenced(successor);
      // The other standby is slow to switch to the new lineage.
      const replicate = world.server(7).replicate.bind(world.server(7));
      world.server(7).replicate = () => replicate(null);
      world.killServer(5);
      world.runUntil('a new master', () => successor.isWritable, 3000);
      for (let waitedMs = 0; waitedMs < 3000; waitedMs += 10) {
        world.run(10);
        expect(writableServers(world), `after ${waitedMs} ms`).to.deep.equal([successor.id]);
      }
    });
  }
});

/** As in PostgreSQL, a promoted standby stays in the old lineage until it is unfenced. */
function forkWhenUnfenced(server: ModelServer): void {
  const [promote, fence] = [server.promote.bind(server), server.fence.bind(server)];
  server.promote = () => {
    Object.assign(server, { role: 'master', master: null, isFenced: true });
    return { isDone: true, position: server.position };
  };
  server.fence = (isFenced) => {
    if (isFenced) return fence(true);
    server.fence = fence;
    server.role = 'replica';
    server.revertTo(COMPLETE);
    return promote({ isReturn: false });
  };
}
