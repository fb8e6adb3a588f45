import { expect } from 'chai';
import { previewOf, type Change, type Outcome } from '../../../../sentinel/index.js';
import { agreedMaster, isHealthy } from '../../../../tools/simulator/model/group-health.js';
import { World, type WorldOptions } from '../../../../tools/simulator/world/world.js';
import { E, Lab, M, S, groupStateOf } from '../../../kit/worlds/lab.js';

const order = (...list: readonly number[]): Change => ({ kind: 'order', order: list.map(S) });
const remove = (n: number): Change => ({ kind: 'remove', monitor: M(n), server: S(n) });
const FAILOVER: Change = { kind: 'failover', acceptLossBytes: 0 };
const PAUSE: Change = { kind: 'pause', pause: { forMs: 60_000, untilUnixMs: 60_000, reason: 'test' } };
const STORE: Change = { kind: 'store', value: { revision: 1, level: 0, text: 'checkpoint' } };

function healthy(options: WorldOptions = {}) {
  const answers = new Map<string, Outcome['kind']>();
  const world = new World({
    ...options,
    settings: { quorum: null },
    watch: [
      () => ({ onEffect: (_, each) => void (each.kind === 'answer' && answers.set(each.id, each.outcome.kind)) }),
    ],
  });
  world.runUntil('a healthy group', () => isHealthy(world));
  world.run(3000);
  const runUntilState = (n: number, state: string): void => {
    for (let ms = 0; ms < 2000 && world.state(n).leadership.state !== state; ms++) world.run(1);
    expect(world.state(n).leadership.state).to.equal(state);
  };
  return { world, answers, runUntilState };
}

describe('a request in the queue', () => {
  it('waits for a change that keeps the master and the members, and so does its dry run', () => {
    const { world, answers, runUntilState } = healthy();
    world.request(5, 'store', STORE);
    runUntilState(5, 'recording');
    expect(previewOf(world.state(5), { kind: 'failover', acceptLossBytes: 0 }).kind).to.equal('switchover');
    world.request(5, 'pause', PAUSE);
    world.run(500);
    expect([...answers.values()]).to.deep.equal(['stored', 'pauseSet']);
  });

  it('waits five seconds for a new member, and is then refused', () => {
    const { world, answers } = healthy();
    world.request(5, 'add', { kind: 'add', monitor: M(8), server: null, before: null });
    world.run(4900);
    expect(answers.size).to.equal(0);
    world.run(200);
    expect(answers.get('add')).to.equal('newMonitorSilent');
  });

  for (const [what, second] of [
    ['order', order(5, 6, 8, 7)],
    ['removal', remove(7)],
  ] as const)
    it(`is refused if the members change first, so that a stale ${what} does no harm`, () => {
      for (let gapMs = 0; gapMs < 4; gapMs++) {
        const { world, answers } = healthy({ monitors: 4, servers: 4 });
        world.request(5, 'first', remove(8));
        world.run(gapMs);
        world.request(5, 'second', second);
        world.run(8000);
        expect(answers.get('second')).to.be.oneOf(['otherRequest', 'otherChangeFinished']);
        expect(world.state(5).record.groupState?.order).to.deep.equal([5, 6, 7].map(S));
      }
    });

  for (const state of ['recording', 'committing'])
    it(`does not replace the successor of a failover that is ${state}`, () => {
      const { world, answers, runUntilState } = healthy();
      world.killServer(5);
      world.kill(5);
      runUntilState(6, state);
      world.request(6, 'late', FAILOVER);
      world.run(8000);
      expect([answers.get('late'), agreedMaster(world)]).to.deep.equal(['failoverUnderway', S(6)]);
    });

  it('is refused if another monitor has changed the members while it waited for the voters', () => {
    const lab = Lab.healthy({ self: 5 }).meet({ abstainsMs: 5000 }, { abstainsMs: 5000 });
    lab.askOrder(5, 7, 6);
    lab.learn(6, groupStateOf({ epoch: E(2), version: 9, order: [5, 6, 7, 8].map(S) })).pass(10);
    expect(lab.wanted('answer').map(({ outcome }) => outcome.kind)).to.deep.equal(['otherChangeFinished']);
  });

  it('is refused at once by a monitor whose server is no longer the master', () => {
    const { world } = healthy();
    world.trace = [];
    world.feed(6, { kind: 'received', from: M(7), message: { kind: 'request', id: 'late', change: PAUSE } });
    expect(world.trace.join()).to.include('"outcome":{"kind":"otherLeader"}');
  });
});
