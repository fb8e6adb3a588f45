import { expect } from 'chai';
import { isHealthy, writableServers } from '../../../tools/simulator/model/group-health.js';
import { World } from '../../../tools/simulator/world/world.js';
import { E, Lab, M, S, heartbeatOf } from '../../kit/worlds/lab.js';
import { CORE_CHECKERS } from '../../kit/worlds/random-faults.js';

describe('a monitor whose state file was replaced by an old copy', () => {
  it('learns what it had promised from the first heartbeat on a new link', () => {
    const lab = Lab.healthy({ self: 6 }).hear(7, heartbeatOf({ promised: E(9), durableEpoch: E(9) }));
    lab.lose(7);
    lab.take();
    lab.link(7);
    const [first] = lab.sent('heartbeat');
    expect(first?.echoes).to.deep.include({ monitor: M(7), seq: 0, heldMs: 0, durableEpoch: 9 });
  });

  it('restarts without persistent state before it can vote, and votes again once it has heard from the others', () => {
    const world = new World({ watch: CORE_CHECKERS });
    world.runUntil('rest', () => isHealthy(world));
    const old = world.host(7).disk;
    world.killServer(5);
    world.runUntil('a new master', () => writableServers(world).includes(S(6)));
    world.server(5).restart();
    world.runUntil('rest', () => isHealthy(world));
    const promised = world.state(7).record.promised;
    expect(promised).to.be.above(old?.promised ?? 0);
    world.processes.loseDisk(world.host(7), old);
    world.start(7);
    world.run(4);
    expect(world.state(7).isRecovering).to.equal(true);
    world.runUntil('memory', () => !world.state(7).isRecovering);
    expect(world.state(7).record.promised).to.be.at.least(promised);
    world.runUntil('rest', () => isHealthy(world));
  });
});
