import { expect } from 'chai';
import { agreedMaster, isHealthy, writableServers } from '../../../tools/simulator/model/group-health.js';
import { World } from '../../../tools/simulator/world/world.js';
import { S, reportOf } from '../../kit/worlds/lab.js';
import { failed, inSwitchover } from '../../kit/worlds/leadership-lab.js';
import { startFenced, switchOverTo6 } from '../../kit/worlds/world-steps.js';
import { LEASE_CHECKERS } from '../../kit/worlds/random-faults.js';

const lease = { lengthMs: 1000, marginMs: 100 };

/** Longer than the action timeout: the server executes the command, but its response arrives too late. */
const TOO_SLOW_MS = 350;

describe('the leader of an epoch in which leases were granted', () => {
  it('does not replace a master that is merely slow to confirm its role', () => {
    const world = healthyWorld(3);
    Object.assign(world.server(5), { slowMs: TOO_SLOW_MS, failsToHold: true });
    world.request(5, 'r', { kind: 'failover', acceptLossBytes: 0 });
    world.run(1500);
    expect(world.answers.get('r')).to.include({ isDone: false, code: 'E_TIMEOUT' });
    expect(writableServers(world)).to.deep.equal([S(5)]);
    world.server(5).slowMs = 0;
    world.runUntil('rest', () => isHealthy(world), 5000);
    expect(agreedMaster(world)).to.equal(S(5));
  });

  it('asks the voters before it replaces a master that only the leader cannot reach, even if an operator asks for it', () => {
    const world = healthyWorld(1);
    switchOverTo6(world);
    world.runUntil('a leader that is not the local monitor', () => world.server(6).isWritable);
    world.runUntil('rest', () => isHealthy(world));
    world.run(3000);
    const leader = [5, 7].find((n) => world.state(n).leadership.state === 'leading') ?? 0;
    world.network.cut(leader, [6]);
    world.runUntil('its own verdict', () => world.state(leader).isOdown);
    world.request(leader, 'r', { kind: 'failover', acceptLossBytes: 0 });
    world.run(1500);
    expect(writableServers(world)).to.deep.equal([S(6)]);
  });

  it('waits until its own hung server is fenced, even if an operator asks for a failover', () => {
    const world = healthyWorld(3);
    world.server(5).isHung = true;
    world.runUntil('the verdict of the quorum', () => world.state(5).isOdown);
    world.request(5, 'r', { kind: 'failover', acceptLossBytes: 0 });
    world.runUntil('a new master', () => world.server(6).role === 'master');
    expect(world.server(5).isUp).to.equal(false);
  });

  it('accepts a successor that responded too late, once its report shows that it is a master', () => {
    const lab = inSwitchover('promoting');
    lab.see(6, reportOf('master'));
    failed(lab, 'promote', 6);
    expect(lab.leadership).to.equal('committing');
    expect(lab.state.record.groupState).to.include({ phase: 'stable', master: S(6) });
  });

  it('tries three times to restore the old master, and then gives up', () => {
    const lab = inSwitchover('holding', { lease });
    failed(lab, 'hold', 5);
    lab.take();
    for (let n = 0; n < 2; n++) failed(lab, 'promote', 5);
    expect(lab.leadership).to.equal('reverting');
    expect(lab.wanted('promote').map(({ server, isReturn }) => [server, isReturn])).to.deep.equal(
      Array.from({ length: 2 }, () => [S(5), true]),
    );
    failed(lab, 'promote', 5);
    expect(lab.leadership).to.equal('idle');
  });
});

/** Three healthy hosts. The world throws as soon as two servers accept writes. */
function healthyWorld(quorum: number): World {
  const world = new World({ settings: { lease, quorum }, watch: LEASE_CHECKERS });
  startFenced(world, 2000);
  world.runUntil('rest', () => isHealthy(world));
  world.run(2000);
  return world;
}
