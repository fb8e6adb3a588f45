import { expect } from 'chai';
import { deadline } from '../../../sentinel/state/timers.js';
import { inspect, step, takeEffects, tick } from '../../../sentinel/core.js';
import type { Input, Message } from '../../../sentinel/index.js';
import { E, Lab, M, S, recordOf, reportOf, groupStateOf } from '../../kit/worlds/lab.js';
import { World } from '../../../tools/simulator/world/world.js';
import { agreedMaster, isHealthy } from '../../../tools/simulator/model/group-health.js';

describe('the core', () => {
  it('returns each effect once', () => {
    const { state } = new Lab();
    tick(state, 10);
    expect(takeEffects(state)).not.to.have.length(0);
    expect(takeEffects(state)).to.have.length(0);
  });

  describe('with several inputs at once', () => {
    const refused = (n: number): Input => ({ kind: 'probed', server: S(n), result: { kind: 'refused' } });
    const from7 = (message: Message): Input => ({ kind: 'received', from: M(7), message });

    it('sends one heartbeat for all observations', () => {
      const lab = Lab.healthy();
      step(lab.state, [refused(6), refused(7)], lab.now);
      expect(lab.sent('heartbeat').map(({ views }) => views.map(({ evidence }) => evidence))).to.deep.equal([
        [null, 'refused', 'refused'],
        [null, 'refused', 'refused'],
      ]);
    });

    it('draws its conclusions before it votes', () => {
      const lab = Lab.healthy({ self: 5 });
      const request = from7({ kind: 'voteRequest', epoch: E(2), purpose: 'failover', groupState: groupStateOf() });
      step(lab.state, [refused(5), request], lab.now);
      expect(lab.sent('vote').map(({ isGranted }) => isGranted)).to.deep.equal([true]);
    });
  });

  it('asks for its next tick in 2 to 250 ms', () => {
    const lab = Lab.healthy();
    for (let n = 0; n < 50; n++) {
      const at = deadline(lab.state);
      expect(at).to.be.within(lab.now + 2, lab.now + 250);
      tick(lab.state, at);
    }
  });

  describe('with a local server that is probed infrequently', () => {
    /** Ticks only when the core requests it. @returns the number of ticks in ten seconds */
    function countTicks(lab: Lab): number {
      let ticks = 0;
      for (const untilMs = lab.now + 10_000; lab.now < untilMs; ticks++) {
        tick(lab.state, deadline(lab.state));
        lab.meet().answerProbes().answerProbes();
      }
      return ticks;
    }
    const settings = { downAfterMs: 5000, localProbeFactor: 3 };

    it('ticks four times a second while a server does not match the group state', () => {
      const lab = Lab.healthy({ settings }).passHealthy(2000);
      lab.see(7, reportOf('replica', { upstream: { master: S(5), isLinked: false, downMs: 0, isSyncing: true } }));
      expect(countTicks(lab)).to.be.at.least(40);
    });
  });

  it('returns a snapshot that later steps do not change', () => {
    const lab = Lab.healthy();
    const snapshot = inspect(lab.state);
    lab.see(6, { kind: 'refused' });
    expect(snapshot.servers[1]).to.deep.include({ server: S(6), status: { kind: 'ok' }, isSdown: false });
    const status = { kind: 'suspect', evidence: 'refused' };
    expect(inspect(lab.state).servers[1]).to.deep.include({ status, isSdown: true });
  });

  it('shows the lag of each replica, and none for the master', () => {
    const lab = Lab.healthy().see(6, reportOf('replica', { position: { lineage: 'h0', offset: 400, ancestors: [] } }));
    expect(inspect(lab.state).servers.map(({ lagBytes }) => lagBytes)).to.deep.equal([null, 600, 0]);
  });

  it('shows the leader, and the epoch that each monitor has promised', () => {
    const lab = Lab.healthy().meet({ leads: E(1) }, { promised: E(3) });
    const { leader, monitors } = inspect(lab.state);
    expect(leader).to.equal(M(5));
    expect(monitors.map(({ monitor, isLive, promised }) => [monitor, isLive, promised])).to.deep.equal([
      [M(5), true, 1],
      [M(6), true, 1],
      [M(7), true, 3],
    ]);
  });

  it('reports that a peer is lost, and may campaign immediately if that peer led', () => {
    const lab = Lab.healthy();
    lab.state.standDownUntilMs = lab.now + 400;
    lab.lose(5);
    expect(lab.emitted()).to.include('monitorDisconnected');
    expect(lab.state.standDownUntilMs).to.equal(lab.now);
    lab.lose(9);
  });

  it('continues from the record that its last run left on disk', () => {
    const groupState = groupStateOf({ epoch: E(7), version: 12, master: S(7) });
    const lab = new Lab({ record: recordOf({ promised: E(8), votedFor: null, groupState }) });
    expect(inspect(lab.state)).to.include({ epoch: 7, version: 12, master: S(7), phase: 'stable' });
    expect(lab.state.isRecovering).to.equal(false);
  });
});

describe('a replica that only the master reports', () => {
  it('does not become a member', () => {
    const lab = Lab.healthy();
    lab.see(5, reportOf('master', { replicas: [S(9)] }));
    expect(inspect(lab.state).monitors).to.have.length(3);
    expect(inspect(lab.state).servers).to.have.length(3);
  });
});

describe('a switchover', () => {
  it('loses no write that was acknowledged to a client', () => {
    let written = 0;
    const world: World = new World({
      onEffect: () => {
        for (const server of world.servers.values()) {
          if (!server.isWritable) continue;
          server.write(10);
          written += 10;
        }
        return true;
      },
    });
    world.runUntil('first group state', () => isHealthy(world));
    for (const order of [
      [6, 5, 7],
      [7, 6, 5],
      [5, 6, 7],
    ]) {
      world.request(6, `${order[0]}`, { kind: 'order', order: order.map((n) => world.server(n).id) });
      world.runUntil(
        `master ${order[0]}`,
        () => isHealthy(world) && agreedMaster(world) === world.server(order[0] ?? 5).id,
      );
      world.run(500);
    }
    world.run(1);
    for (const server of world.servers.values()) expect(server.position.offset).to.equal(written);
  });
});
