import { expect } from 'chai';
import fc from 'fast-check';
import type { Observer } from '../../../tools/simulator/model/cluster.js';
import { isHealthy, writableServers } from '../../../tools/simulator/model/group-health.js';
import { injectFault, repair } from '../../../tools/simulator/scenario/faults.js';
import { World } from '../../../tools/simulator/world/world.js';
import { bySuite } from '../../kit/sweeps.js';
import { S } from '../../kit/worlds/lab.js';
import { plans, runs, LEASE_CHECKERS } from '../../kit/worlds/random-faults.js';
import { startFenced, switchOverTo6 } from '../../kit/worlds/world-steps.js';

const settings = { lease: { lengthMs: 1000, marginMs: 100 }, hasTokens: true } as const;

function healthyGroup(seed = 1) {
  const answers = new Map<string, string>();
  const watchAnswers = (): Observer => ({
    onEffect: (_, effect) => void (effect.kind === 'answer' && answers.set(effect.id, effect.outcome.kind)),
  });
  const watch = [...LEASE_CHECKERS, watchAnswers];
  const world = new World({ seed, settings, watchdog: 'filter', watch });
  startFenced(world);
  world.run(3000);
  const valueOn = (n: number) => world.host(n).state?.record.groupState?.value;
  const read = (n: number) => valueOn(n)?.text ?? null;
  /** The value that each one was to replace. */
  const parents = new Map<string, string | null>();
  const replace = (n: number, text: string): void => {
    parents.set(text, read(n));
    world.request(n, text, { kind: 'store', value: { revision: (valueOn(n)?.revision ?? 0) + 1, level: 0, text } });
  };
  return { world, answers, parents, read, replace };
}

describe('the checkpoint', () => {
  it("is replaced only from the master's host, and by one of two requests that expect the same", () => {
    const { world, answers, read, replace } = healthyGroup();
    replace(6, 'standby');
    replace(5, 'first');
    replace(5, 'second');
    world.run(2000);
    expect([...answers.values()]).to.deep.equal(['failoverUnderway', 'stored', 'revisionConflict']);
    expect([5, 6, 7].map(read)).to.deep.equal(['first', 'first', 'first']);
  });

  it('is not saved by a master that is cut off', () => {
    const { world, answers, read, replace } = healthyGroup();
    injectFault(world, { kind: 'partition', side: [5] }, 0);
    replace(5, 'alone');
    world.run(15_000);
    repair(world);
    world.run(5000);
    expect(answers.get('alone')).to.be.a('string').and.not.equal('stored');
    expect([5, 6, 7].map(read)).to.deep.equal([null, null, null]);
  });

  it('is refused with the cause by a monitor whose disk is full', () => {
    const { world, answers, replace } = healthyGroup();
    world.feed(5, { kind: 'persistFailed', reason: 'ENOSPC' });
    replace(5, 'unsaved');
    expect(answers.get('unsaved')).to.equal('monitorMuted');
  });

  it('never makes a switchover fail', () => {
    for (let gapMs = 0; gapMs < 20; gapMs += bySuite({ short: 4, long: 1 })) {
      const { world, answers, read, replace } = healthyGroup();
      replace(5, 'kept');
      world.run(gapMs);
      switchOverTo6(world);
      world.run(2000);
      expect([answers.get('move'), read(6)], `after ${gapMs} ms`).to.deep.equal(['masterSwitched', 'kept']);
    }
  });

  it('costs the master neither its lease nor an election each time @long', () => {
    const { world, replace, read } = healthyGroup();
    const { promised } = world.state(5).record;
    for (let count = 1; count <= 1000; count += 1) {
      replace(5, String(count));
      world.run(10);
      expect(writableServers(world)).to.deep.equal([S(5)]);
    }
    expect(Number(read(6))).to.be.above(900);
    expect(world.state(5).record.promised).to.be.at.most(promised + 1);
  });

  it('under random faults descends from every value that was confirmed', function () {
    this.timeout(600_000);
    const property = fc.property(plans(3, 16), ({ seed, events }) => {
      const { world, answers, parents, read, replace } = healthyGroup(seed);
      for (const [index, { fault, thenMs }] of events.entries()) {
        for (const n of [5, 6, 7]) replace(n, `${index} before on ${n}`);
        world.run((seed + index) % 12);
        injectFault(world, fault, index);
        world.run(thenMs);
        for (const n of [5, 6, 7]) replace(n, `${index} after on ${n}`);
      }
      repair(world);
      world.run(15_000);
      world.runUntil('a healthy group', () => isHealthy(world), 60_000);
      for (const n of [5, 6, 7]) replace(n, `last on ${n}`);
      world.run(10_000);
      const ancestors: string[] = [];
      for (let value = read(5); value !== null; value = parents.get(value) ?? null) ancestors.push(value);
      expect(ancestors[0]).to.match(/^last/);
      expect(ancestors).to.include.members([...answers.keys()].filter((id) => answers.get(id) === 'stored'));
    });
    fc.assert(property, runs(1));
  });
});
