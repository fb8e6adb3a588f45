import { expect } from 'chai';
import { isHealthy, summaryOf, writableServers } from '../../../tools/simulator/model/group-health.js';
import { injectFault } from '../../../tools/simulator/scenario/faults.js';
import { World } from '../../../tools/simulator/world/world.js';
import { M, S } from '../../kit/worlds/lab.js';
import { startFenced, switchOverTo6 } from '../../kit/worlds/world-steps.js';
import { LEASE_CHECKERS } from '../../kit/worlds/random-faults.js';

describe('a local monitor that has voted for another monitor', () => {
  it('gets no lease from a voter that missed the election, when its server is back', () => {
    const world = afterVoteOfLocalMonitor();
    world.network.cut(5, [6]);
    world.server(5).restart();
    world.start(7);
    world.run(400);
    expect(writableServers(world)).to.deep.equal([]);
    world.runUntil('a master', () => writableServers(world).length === 1);
  });

  it('does not keep the others from electing a master when its own disk is full', () => {
    const world = afterVoteOfLocalMonitor();
    world.kill(6);
    const { disk } = world.host(5);
    Object.assign(world.host(6), { diskMs: 1, disk });
    world.host(5).isDiskFull = true;
    world.feed(5, { kind: 'persistFailed', reason: 'ENOSPC' });
    world.server(5).restart();
    for (const n of [6, 7]) world.start(n);
    world.runUntil('a master', () => writableServers(world).length === 1);
  });

  /** Monitor 7 is absent. Monitor 6 has the vote of 5, and is still writing its own. */
  function afterVoteOfLocalMonitor(): World {
    const world = healthyWorld();
    world.kill(7);
    world.run(100);
    world.host(6).diskMs = 600;
    world.killServer(5);
    world.runUntil('the vote', () => world.host(5).disk?.votedFor === M(6));
    world.run(10);
    return world;
  }
});

describe('a local monitor that reaches one voter, but not a majority', () => {
  it('stops binding that voter, so that the majority can replace the master', () => {
    const world = healthyWorld(4);
    for (const n of [7, 8]) world.network.breakLink(5, n);
    world.runUntil('another master', () => world.server(6).isWritable, 30_000);
  });

  it('does not make the others waste epochs while that voter is bound', () => {
    const world = healthyWorld(4);
    world.network.cut(5, [7, 8]);
    world.runUntil('another master', () => world.server(6).isWritable, 30_000);
    expect(world.state(6).record.promised).to.equal(2);
  });
});

describe('a monitor that has lost its disk', () => {
  it('still has no persistent state after a restart, if it has heard only from the local monitor of a former master', () => {
    const world = healthyWorld();
    world.network.cut(5);
    world.runUntil('another master', () => world.server(6).isWritable);
    world.run(1000);
    world.processes.loseDisk(world.host(7));
    world.network.heal();
    world.network.cut(6);
    world.start(7);
    world.run(200);
    world.kill(7);
    world.start(7);
    world.run(9000);
    expect(writableServers(world)).to.deep.equal([]);
    world.heal();
    world.runUntil('rest', () => isHealthy(world));
  });
});

describe('a switchover whose leader exits during the rollback, and whose successor is promoted late', () => {
  it('leaves both servers fenced until the next leader has decided', () => {
    const world = healthyWorld();
    switchOverTo6(world);
    world.runUntil('the demotion', () => world.state(5).leadership.state === 'demoting');
    world.server(6).slowMs = 700;
    world.runUntil('the way back', () => world.state(5).leadership.state === 'reverting');
    world.server(6).slowMs = 0;
    world.kill(5);
    world.run(100);
    world.start(5);
    world.run(2000);
    expect(writableServers(world)).to.deep.equal([]);
    world.runUntil('rest', () => isHealthy(world));
  });
});

describe('a successor that comes back empty', () => {
  for (const step of ['recording', 'promoting', 'committing']) {
    for (const isLeaderLost of [false, true]) {
      it(`while the leader is ${step}${isLeaderLost ? ', and exits,' : ''} is replaced by the replica with the data`, () => {
        const world = healthyWorld();
        world.write(world.server(5), 50_000);
        world.run(5000);
        world.killServer(5);
        world.runUntil(step, () => world.state(6).leadership.state === step);
        if (isLeaderLost) world.kill(6);
        world.killServer(6);
        world.server(6).restart('empty');
        world.run(300);
        world.start(6);
        world.runUntil('a master', () => writableServers(world).length === 1);
        expect(writableServers(world)).to.deep.equal([S(7)]);
        expect(world.server(7).position.offset).to.equal(50_100);
      });
    }
  }
});

describe('an empty successor alongside a replica that cannot be promoted', () => {
  it("leaves that replica's data alone until an operator promotes it", () => {
    const world = healthyWorld();
    world.server(7).priority = 0;
    world.killServer(5);
    world.runUntil('the plan', () => world.state(6).leadership.state === 'recording');
    world.killServer(6);
    world.server(6).restart('empty');
    world.run(12_000);
    expect(writableServers(world)).to.deep.equal([]);
    expect(summaryOf(world)).to.include('ts failover 10.0.0.7:6379 --force');
    world.request(7, 'force', { kind: 'force', server: S(7) });
    world.runUntil('a master', () => world.server(7).isWritable);
    expect(world.server(7).position.offset).to.equal(100);
  });
});

describe('a switchover whose final group state reached no disk', () => {
  it('is finished if the successor has accepted writes, although the old master restarts as a master', () => {
    const world = healthyWorld();
    switchOverTo6(world);
    world.runUntil('the promotion', () => world.state(5).leadership.state === 'promoting');
    for (const host of world.hosts.values()) host.diskMs = 400;
    world.runUntil('the successor', () => world.server(6).isWritable);
    world.killServer(5);
    world.write(world.server(6), 7000);
    for (const host of world.hosts.values()) world.processes.kill(Object.assign(host, { unsynced: [], diskMs: 1 }));
    world.server(5).restart('master');
    for (const n of [5, 6, 7]) world.start(n);
    world.runUntil('rest', () => isHealthy(world));
    expect(world.server(7).position.offset).to.equal(7100);
  });
});

describe('broken links between monitors', () => {
  it('do not let a former leader move a master whose monitor has a lease that it cannot end', () => {
    const world = healthyWorld();
    world.request(5, 'first', { kind: 'order', order: [6, 5, 7].map(S) });
    world.run(8000);
    world.network.breakLink(5, 6);
    world.run(4000);
    world.request(5, 'second', { kind: 'order', order: [7, 5, 6].map(S) });
    world.run(10_000);
    expect(writableServers(world)).to.deep.equal([S(6)]);
  });

  it('lead to a master whose local monitor reaches a majority', () => {
    const world = healthyWorld(4);
    for (const n of [6, 8]) world.network.breakLink(5, n);
    world.network.breakLink(6, 7);
    world.run(30_000);
    expect(writableServers(world)).to.deep.equal([S(7)]);
  });
});

describe('the local monitor of a master that was replaced while it was partitioned', () => {
  it('wastes no epoch when it returns', () => {
    const world = healthyWorld();
    world.network.cut(5);
    world.run(15_000);
    world.heal();
    world.runUntil('rest', () => isHealthy(world));
    expect(world.state(5).record.promised).to.equal(2);
  });
});

describe('a master that has long been fenced and has no successor', () => {
  it('is confirmed and unfenced again, although the voters have promised a later epoch', () => {
    const world = healthyWorld();
    for (const n of [6, 7]) {
      world.server(n).priority = 0;
      world.kill(n);
      Object.assign(world.host(n), { disk: { ...world.host(n).disk, promised: 2, votedFor: M(n) } });
    }
    world.run(15_000);
    for (const n of [6, 7]) world.start(n);
    world.runUntil('the master', () => world.server(5).isWritable);
  });
});

describe('a master that is busy while all monitors restart', () => {
  it('is not stopped, although its local monitor gets the lease late', () => {
    const world = healthyWorld();
    for (const n of [5, 6, 7]) world.kill(n);
    injectFault(world, { kind: 'hangServer', n: 5 }, 0);
    world.start(5);
    world.run(700);
    for (const n of [6, 7]) world.start(n);
    world.run(1300);
    injectFault(world, { kind: 'wakeServer', n: 5 }, 0);
    world.run(500);
    expect(writableServers(world)).to.deep.equal([S(5)]);
  });
});

describe('a switchover on disks that take six seconds per write', () => {
  it('is answered when it completes, and is not abandoned earlier', () => {
    const world = healthyWorld();
    for (const n of [5, 6, 7]) world.host(n).diskMs = 6000;
    switchOverTo6(world, 7);
    world.runUntil('the answer', () => world.answers.has('move'), 60_000);
    expect(world.answers.get('move')).to.include({ isDone: true });
  });
});

/** Healthy hosts with the default timeouts. The world throws as soon as a server accepts writes without a lease. */
function healthyWorld(hosts = 3): World {
  const settings = {
    quorum: null,
    maxLagBytes: 1_048_576,
    downAfterMs: 5000,
    lease: { lengthMs: 5000, marginMs: 500 },
  };
  const world = new World({ monitors: hosts, servers: hosts, settings, watch: LEASE_CHECKERS });
  startFenced(world);
  world.run(3000);
  world.write(world.server(5), 100);
  world.run(9000);
  return world;
}
