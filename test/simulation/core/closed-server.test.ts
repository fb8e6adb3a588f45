import { expect } from 'chai';
import { watchSuccessors } from '../../../tools/simulator/checkers/successor.js';
import { writableServers } from '../../../tools/simulator/model/group-health.js';
import { World } from '../../../tools/simulator/world/world.js';
import { LEASE_CHECKERS } from '../../kit/worlds/random-faults.js';

describe('a server that starts closed', () => {
  function healthyWorld(): World {
    const world = new World({ watchdog: 'filter', watch: [...LEASE_CHECKERS, watchSuccessors] });
    for (const server of world.servers.values()) server.gate = { admissionMs: 600, opensMaster: false };
    world.run(3000);
    return world;
  }

  it('is reached by other hosts only after its monitor has opened it', () => {
    const world = healthyWorld();
    world.kill(6);
    world.server(6).restart();
    world.run(3000);
    expect(world.network.reaches(5, 6)).to.equal(false);
    world.start(6);
    world.run(500);
    expect(world.network.reaches(5, 6)).to.equal(false);
    world.run(500);
    expect(world.network.reaches(5, 6)).to.equal(true);
  });

  it('is the master again after a reboot if no replica could replace it, although only an unfence opens it', () => {
    const world = healthyWorld();
    for (const n of [6, 7]) world.server(n).lagBytes = 5000;
    world.write(world.server(5), 9000);
    world.run(3000);
    world.kill(5);
    world.killServer(5);
    world.run(5000);
    world.server(5).restart();
    world.start(5);
    world.run(10_000);
    expect(writableServers(world)).to.deep.equal([world.server(5).id]);
  });

  it('stays fenced if it is empty after a power cut that its monitor met before it had stored the promotion', () => {
    const world = healthyWorld();
    world.write(world.server(5), 9000);
    world.run(3000);
    world.killServer(5);
    world.runUntil('the promotion', () => world.state(6).record.groupState?.master === world.server(6).id);
    world.host(6).unsynced = [];
    world.kill(6);
    world.killServer(6);
    world.run(20);
    world.server(6).restart('empty');
    world.start(6);
    for (let ms = 0; ms < 5000; ms += 5) {
      world.run(5);
      expect(world.server(6).isWritable).to.equal(false);
    }
    expect(writableServers(world)).to.deep.equal([world.server(7).id]);
  });

  /** Loses the master while its only current replica is closed. Returns when all monitors know that successor. */
  function promoteClosedReplica(): World {
    const world = healthyWorld();
    world.server(7).lagBytes = 5000;
    world.write(world.server(5), 9000);
    world.run(3000);
    world.server(6).gate = { admissionMs: 60_000, opensMaster: false };
    world.server(6).restart();
    world.run(4300);
    world.killServer(5);
    const knowsSuccessor = (n: number): boolean => world.host(n).disk?.groupState?.master === world.server(6).id;
    world.runUntil('the promotion', () => [5, 6, 7].every(knowsSuccessor));
    return world;
  }

  it('is not down after its promotion, although the other monitors wait for probes that it never got', () => {
    const world = promoteClosedReplica();
    world.run(3000);
    const down = world.log.flatMap((line) => /master-down (\S+)/.exec(line)?.[1] ?? []);
    expect([...new Set(down)]).to.deep.equal(['10.0.0.5']);
    expect(world.server(6).isFenced).to.equal(false);
  });

  it('is not replaced by a stale replica if it is lost before any other monitor has seen it as the master', () => {
    const world = promoteClosedReplica();
    world.kill(6);
    world.killServer(6);
    world.run(10_000);
    expect(writableServers(world)).to.deep.equal([]);
  });

  it('has its writes reported as lost if an operator then promotes the stale replica', () => {
    const world = promoteClosedReplica();
    world.kill(6);
    world.killServer(6);
    world.run(10_000);
    world.request(7, 'force', { kind: 'force', server: world.server(7).id });
    world.runUntil('the forced promotion', () => world.server(7).isWritable);
    expect(world.log.filter((line) => line.includes('writes-lost')).join()).to.include('5000');
  });
});
