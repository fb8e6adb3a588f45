import { expect } from 'chai';
import { HOST_FAULTS } from '../../../../../tools/simulator/scenario/faults.js';
import { drawScenario, type Scenario, type ScenarioOptions } from '../../../../../tools/simulator/scenario/scenario.js';
import { ANY_WORLD } from '../../../../kit/worlds/any-world.js';

const OTHER_FAULTS =
  'cutPair cutOneWay cutLink flap partition crashAt backUpDisk restoreDisk slowDisk slowDisks slowLink busyMonitor slowServer order lag impossibleEpoch network isolateMaster heal write'.split(
    ' ',
  );

describe('a scenario', () => {
  it('follows from its seed alone', () => {
    expect(drawScenario(7, ANY_WORLD)).to.deep.equal(drawScenario(7, ANY_WORLD));
    expect(drawScenario(7, ANY_WORLD)).not.to.deep.equal(drawScenario(8, ANY_WORLD));
  });

  it('has the numbers of monitors and servers that were given', () => {
    for (const { monitors, servers } of draw({ monitors: 7, servers: 4 })) {
      expect([monitors, servers]).to.deep.equal([7, 4]);
    }
  });

  it('with arbiters has more monitors than servers, and at least two servers', () => {
    for (const { monitors, servers } of draw({ hasArbiters: true })) {
      expect(servers).to.be.within(2, monitors - 1);
    }
  });

  it('has clocks that the margin covers, unless the options ask for others', () => {
    const widest = (scenarios: readonly Scenario[]): number =>
      Math.max(...scenarios.map(({ clocks }) => spread(clocks.map(({ rate }) => rate))));
    expect(widest(draw({}))).to.be.within(0.09, 0.1001);
    expect(widest(draw({ hasExcessiveDrift: true }))).to.be.above(0.3);
  });

  it('is the same when only local monitors can act, but has a slow link in half of the worlds', () => {
    const [plain, local] = [draw({}), draw({ hasLocalActions: true })];
    const slow = local.filter(({ faults }) => faults.some(({ fault }) => fault.kind === 'slowLink'));
    expect(slow.length).to.be.within(30, 70);
    for (const [seed, { faults, settings, clocks }] of local.entries()) {
      expect(settings).to.deep.equal({ ...plain[seed]?.settings, actsFrom: 'own-host', localProbeFactor: 3 });
      expect(clocks).to.deep.equal(plain[seed]?.clocks);
      expect(faults.slice(0, plain[seed]?.faults.length)).to.deep.equal(plain[seed]?.faults);
    }
  });

  it('never loses a monitor permanently if the group needs the server on its host', () => {
    for (const { persistentFault, servers } of draw({ hasLocalActions: true })) {
      if (persistentFault?.conditions.missing === 'monitor') expect(servers).to.be.above(4);
    }
  });

  it('with a reset asks only survivors, and restarts none of the lost majority before the end', () => {
    const plain = draw({});
    for (const [seed, { faults, monitors }] of draw({ hasReset: true }).entries()) {
      const added = faults.slice(plain[seed]?.faults.length).map(({ fault }) => fault);
      const later = added.slice(added.findIndex(({ kind }) => kind === 'losePower'));
      const lost = later.flatMap((fault) => (fault.kind === 'losePower' ? fault.n : []));
      expect(2 * lost.length).to.be.within(monitors, 2 * monitors - 2);
      expect(later.map(({ kind }) => kind))
        .to.include('reset')
        .and.not.to.include('heal');
      for (const fault of later) if (fault.kind !== 'losePower' && 'n' in fault) expect(lost).not.to.include(fault.n);
    }
  });

  it('of a mixed run sometimes has a reset, 20 groups or 100 groups', () => {
    const mixed = (seed: number): Scenario => drawScenario(seed, { ...ANY_WORLD, isMixed: true });
    expect(mixed(60).faults.map(({ fault }) => fault.kind)).to.include('reset');
    expect([240, 1560].map((seed) => mixed(seed).others?.length)).to.deep.equal([19, 99]);
  });

  it('has every kind of fault within a hundred seeds', () => {
    const met = new Set(draw({}).flatMap(({ faults }) => faults.map(({ fault }) => fault.kind)));
    expect([...met]).to.have.members([...HOST_FAULTS, ...OTHER_FAULTS]);
  });
});

function draw(options: Partial<ScenarioOptions>): readonly Scenario[] {
  return Array.from({ length: 100 }, (_, seed) => drawScenario(seed, { ...ANY_WORLD, ...options }));
}

function spread(rates: readonly number[]): number {
  return Math.max(...rates) - Math.min(...rates);
}
