import { expect } from 'chai';
import { beginSmallWorld, type Opening } from '../../../tools/simulator/exhaustive/initial-world.js';
import { explore, type Exploration } from '../../../tools/simulator/exhaustive/explore.js';
import { runExhaustively } from '../../../tools/simulator/exhaustive/plans.js';
import type { FaultBudget } from '../../../tools/simulator/exhaustive/small-world.js';
import { isWritable } from '../../../tools/simulator/exhaustive/small-server.js';
import { transitionsOf } from '../../../tools/simulator/exhaustive/transitions.js';
import type { BreakableRule } from '../../../tools/simulator/model/rules.js';
import { S } from '../../kit/worlds/lab.js';

describe('a run through all interleavings', () => {
  it('visits every state of a world whose master is cut off, and finds no violation', () => {
    const found = go('cut', { faultBudget: { crashes: 0, delays: 1 }, budget: 5000 });
    expect(found).to.include({ isComplete: true, violation: null });
    expect(found.states).to.be.above(100);
  });

  it('finds no violation in the first states of a world whose master is killed, with a crash at any point @long', () => {
    const found = go('kill', { faultBudget: { crashes: 1, delays: 1 }, budget: 2000 });
    expect(found).to.include({ isComplete: false, violation: null, states: found.states });
    expect(found.states).to.be.within(2000, 2100);
  });

  it('reaches a new master whose promotion the leader has delegated', () => {
    const initial = beginSmallWorld('switchover', new Set(), { crashes: 0, delays: 0 });
    const path: string[] = [];
    let { world } = initial;
    while (![...world.servers.values()].some((server) => server.id === S(6) && isWritable(server, world.now))) {
      const { label, make } = transitionsOf(world, initial.configs)[0] ?? expect.fail(path.join('\n'));
      path.push(label);
      world = make();
    }
    expect(path.join('\n')).to.match(/ actionRequest\n[^]* completes promote [^]* actionResult\n/);
  });

  for (const [rules, loss, shows] of [
    [['group-state-on-majority'], 'kill', 'group-state-before-promotion'],
    [['persist-before-send'], 'kill', 'persist-before-send'],
    [['fence-before-lease-ends', 'watchdog'], 'cut', 'one-writer'],
  ] as const) {
    it(`finds the steps to a violation without ${rules.join(' and ')}`, () => {
      const found = go(loss, { rules, budget: 3000 });
      expect(found.violation?.rule).to.equal(shows);
      expect(found.violation?.path[0]).to.equal('the opening');
    });
  }

  for (const [rule, opening, tag] of [
    ['record-before-disarm', 'disarm', ''],
    ['one-sole-voter', 'fixed-switchover', ' @long'],
  ] as const) {
    it(`finds two masters after a crash and a cut without ${rule}${tag}`, () => {
      const found = go(opening, { rules: [rule], faultBudget: { crashes: 1, cuts: 1, delays: 0 }, budget: 20_000 });
      expect(found.violation?.rule).to.equal('one-writer');
    });

    it(`visits every state of the ${opening} with a cut at any point, and finds no violation @long`, () => {
      const found = go(opening, { faultBudget: { crashes: 0, cuts: 1, delays: 0 }, budget: 20_000 });
      expect(found).to.include({ isComplete: true, violation: null });
    });
  }

  it('stops when its time is over, and reports the number of states for each plan @long', () => {
    let nowMs = 0;
    const results = runExhaustively({
      budget: 100_000,
      timeoutMs: 60,
      rules: new Set(),
      nowMs: () => (nowMs += 1),
      onProgress: () => undefined,
    });
    expect(results.map(({ states }) => states).every((states) => states < 3000)).to.equal(true);
    expect(results).to.have.length(10);
  });
});

interface Given {
  readonly rules?: readonly BreakableRule[];
  readonly budget: number;
  readonly faultBudget?: Partial<FaultBudget>;
}

function go(opening: Opening, { rules, budget, faultBudget = { crashes: 0, delays: 0 } }: Given): Exploration {
  const initial = beginSmallWorld(opening, new Set(rules), faultBudget);
  return explore({ initial, budget, shouldContinue: () => true });
}
