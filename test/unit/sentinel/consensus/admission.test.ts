import { expect } from 'chai';
import { campaign } from '../../../../sentinel/consensus/election.js';
import { agreedMaster, isHealthy } from '../../../../tools/simulator/model/group-health.js';
import { World, type WorldOptions } from '../../../../tools/simulator/world/world.js';
import { M, S } from '../../../kit/worlds/lab.js';
import { formedWorld } from '../../../kit/worlds/world-steps.js';

const HOSTS = [5, 6, 7];

/** That many other groups begin a change on all monitors, and never finish it. */
function crowd(world: World, others: number): World {
  for (const { liveness, now } of HOSTS.map((n) => world.state(n)))
    for (let n = 0; n < others; n++) liveness.changes.set(`other ${n}`, now);
  return world;
}

const healthy = (): World => formedWorld({}, 3000);

describe('a group beside others that are changing', () => {
  it('fails over at once while there is room, and then makes room again', () => {
    const world = crowd(healthy(), 63);
    const counts = (): readonly number[] => HOSTS.map((n) => world.state(n).liveness.changes.size);
    world.killServer(5);
    expect(world.runUntil('its election', () => counts().every((count) => count === 64))).to.be.below(50);
    world.run(500);
    expect([agreedMaster(world), counts()]).to.deep.equal([S(6), [63, 63, 63]]);
  });

  it('waits for room, and is then led by its first candidate', () => {
    const world = crowd(healthy(), 64);
    world.killServer(5);
    world.run(2000);
    expect(HOSTS.map((n) => world.state(n).record.promised)).to.deep.equal([1, 1, 1]);
    for (const n of HOSTS) world.state(n).liveness.changes.delete('other 0');
    world.run(1000);
    expect([agreedMaster(world), world.state(6).leadership.state]).to.deep.equal([S(6), 'leading']);
  });

  it('does not wait for changes that are stuck', () => {
    const world = crowd(healthy(), 1000);
    world.killServer(5);
    expect(world.runUntil('a new master', () => agreedMaster(world) === S(6))).to.be.within(5000, 5500);
  });

  it('leaves its master unfenced while it waits to form', () => {
    const world = crowd(new World(), 24);
    world.run(4500);
    expect([world.state(5).record.promised, world.state(5).fence.state]).to.deep.equal([0, 'unknown']);
    world.runUntil('a healthy group', () => isHealthy(world));
  });
});

describe('a group beside a thousand others that are waiting', () => {
  function waiting() {
    const effects: string[] = [];
    const onEffect: WorldOptions['onEffect'] = (monitor, effect) => {
      const kind =
        effect.kind === 'send' ? effect.message.kind : effect.kind === 'event' ? effect.event.kind : effect.kind;
      effects.push(`${monitor} ${kind}${effect.kind === 'probe' ? ` ${effect.server}` : ''}`);
      return true;
    };
    const world = new World({
      settings: { downAfterMs: 5000, lease: { lengthMs: 5000, marginMs: 100 } },
      onEffect,
    });
    for (const { liveness } of HOSTS.map((n) => world.state(n))) {
      for (let n = 0; n < 1000; n++) {
        liveness.groups.set(`other ${n}`, { heartbeatMs: 1000, tiltTriggerMs: 2000 });
        liveness.waiting.add(`other ${n}`);
      }
    }
    world.runUntil('a healthy group', () => isHealthy(world), 30_000);
    world.run(12_000);
    /** The effects of that time, during which there is no room for an election. */
    const crowded = (ms: number): readonly string[] => {
      effects.length = 0;
      for (let left = ms; left > 0; left -= 1000) crowd(world, 64).run(1000);
      return effects;
    };
    return { world, effects, crowded };
  }
  const count = (effects: readonly string[], effect: string): number =>
    effects.filter((each) => each === effect).length;

  it('rests until its turn, and then chooses by the current positions', () => {
    const { world, effects, crowded } = waiting();
    world.killServer(5);
    crowded(5000);
    crowded(60_000);
    expect(count(effects, `${M(6)} probe ${S(7)}`)).to.be.within(3, 7);
    expect(count(effects, `${M(6)} heartbeat`)).to.be.within(2 * 3, 2 * 7);
    expect(effects).not.to.include(`${M(6)} noSuccessor`);
    const candidate = () =>
      HOSTS.map((n) => world.state(n)).find(({ leadership }) => leadership.state === 'campaigning');
    for (let ms = 0; ms < 30_000 && candidate() === undefined; ms++) world.run(1);
    const { serverHealth, now = 0 } = candidate() ?? {};
    for (const n of [6, 7]) expect(serverHealth?.get(S(n))?.reportedAtMs).to.be.above(now - 50);
    world.runUntil('a healthy master', () => agreedMaster(world) === S(6), 500);
    expect(world.state(6).liveness.waiting.size).to.equal(1000);
  });

  it('rests without a majority, and resumes as soon as a suspended peer is heard again', () => {
    const { world, effects, crowded } = waiting();
    for (const n of [6, 7]) world.pause(n);
    crowded(20_000);
    crowded(60_000);
    expect(count(effects, `${M(5)} probe ${S(5)}`)).to.be.within(3, 7);
    for (const n of [6, 7]) world.wake(n);
    world.runUntil('a healthy group', () => isHealthy(world), 3000);
  });
});

describe('a split vote between the last two monitors of many groups', () => {
  it('ends without waiting for the absent voter, and the next election succeeds', () => {
    const world = new World({ settings: { downAfterMs: 5000, lease: { lengthMs: 5000, marginMs: 100 } } });
    for (const { groups } of HOSTS.map((n) => world.state(n).liveness))
      for (let n = 0; n < 30; n++) groups.set(`other ${n}`, { heartbeatMs: 1000, tiltTriggerMs: 2000 });
    world.run(12_000);
    world.network.cut(5);
    for (let seconds = 0; seconds < 10; seconds++) crowd(world, 64).run(1000);
    for (const n of [6, 7]) {
      const state = world.state(n);
      state.liveness.changes.clear();
      world.feed(n, { kind: 'drained', isDrained: false });
      state.leadership = campaign(state, { kind: 'failover' });
      world.feed(n, { kind: 'drained', isDrained: false });
    }
    world.runUntil('a new master', () => world.server(6).role === 'master', 800);
    expect(world.state(6).record.promised).to.equal(3);
    expect(world.log.filter((line) => line.includes('election-lost'))).to.have.length(2);
  });
});
