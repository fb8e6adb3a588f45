import { expect } from 'chai';
import { injectFault } from '../../../../../tools/simulator/scenario/faults.js';
import { World } from '../../../../../tools/simulator/world/world.js';

const lease = { lengthMs: 1000, marginMs: 100 };

describe('two groups in the same processes', () => {
  let first: World;
  let second: World;
  beforeEach(() => {
    first = new World({ settings: { lease } });
    second = new World({ beside: first, seed: 2, settings: { lease, group: 'second' } });
    first.run(3000);
  });

  it('share the links, and exit and start together', () => {
    expect(second.state(5).liveness).to.equal(first.state(5).liveness);
    first.kill(5);
    expect(second.host(5).state).to.equal(null);
    first.start(5);
    expect(second.state(5).liveness).to.equal(first.state(5).liveness);
  });

  it('lose only the lease of the one that the voters stop', () => {
    for (const n of [6, 7]) second.kill(n);
    first.run(2000);
    expect([first, second].map((world) => world.server(5).isWritable)).to.deep.equal([true, false]);
  });

  it('keep their leases while one takes no step on any monitor', () => {
    const { now } = second.state(5);
    for (const n of [5, 6, 7]) injectFault(second, { kind: 'backlog', n, ms: 4000 }, 0);
    first.run(3000);
    expect(second.state(5).now).to.equal(now);
    expect(first.state(5).liveness.load.backlogMs).to.be.above(2500);
    expect([first, second].map((world) => world.server(5).isWritable)).to.deep.equal([true, true]);
  });

  for (const isRestarted of [false, true]) {
    it(`fence a master that is cut off during a backlog${isRestarted ? ', just after a restart' : ''}`, () => {
      first.network.cut(5);
      if (isRestarted) {
        first.kill(5);
        first.start(5);
      }
      injectFault(second, { kind: 'backlog', n: 5, ms: 4000 }, 0);
      first.run(lease.lengthMs);
      expect(second.server(5).isFenced).to.equal(true);
    });
  }
});
