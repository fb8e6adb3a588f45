import { expect } from 'chai';
import { World } from '../../../tools/simulator/world/world.js';

const lease = { lengthMs: 1000, marginMs: 100 };

/** Returns the changes of master within 20 s in which the data needs 101 bytes on a master, and 99 on a replica. */
function changesWith(limits: readonly number[]): readonly string[] {
  const world = new World({ settings: { lease } });
  world.run(4000);
  const before = world.log.length;
  for (let passedMs = 0; passedMs < 20_000; passedMs += 500) {
    for (const [place, server] of [...world.servers.values()].entries()) {
      server.memory = { usedBytes: server.role === 'master' ? 101 : 99, limitBytes: limits[place] ?? 0 };
      server.refusal = server.memory.usedBytes > server.memory.limitBytes ? 'memory-full' : null;
    }
    world.run(500);
  }
  return world.log.slice(before).filter((line) => line.includes('10.0.0.5 master-changed'));
}

describe('a master whose memory is full', () => {
  it('stays the master if no other server has room for its data', () => {
    expect(changesWith([100, 100, 100])).to.deep.equal([]);
  });

  it('is replaced once, by the server that has room', () => {
    const changes = changesWith([100, 100, 200]);
    expect(changes).to.have.length(1);
    expect(changes[0]).to.include('10.0.0.7');
  });
});
