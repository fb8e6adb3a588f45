import { expect } from 'chai';
import * as fc from 'fast-check';
import type { Effect } from '../../../../sentinel/index.js';
import { injectFault, repair } from '../../../../tools/simulator/scenario/faults.js';
import type { WorldOptions } from '../../../../tools/simulator/world/world.js';
import { ClusterWorld } from '../../../kit/worlds/cluster-world.js';
import { plans, runs } from '../../../kit/worlds/random-faults.js';

describe('the cluster configuration', () => {
  for (const monitors of [1, 2, 3, 5]) {
    it(`is empty at first, and can be changed from each of ${monitors} hosts in turn`, () => {
      const cluster = new ClusterWorld({ monitors });
      expect(cluster.settle()).to.equal(undefined);
      for (let revision = 1; revision <= 2 * monitors; revision++) {
        const [text, beganMs] = [`text ${revision}`, cluster.world.now];
        expect(cluster.configure(5 + (revision % monitors), text)).to.deep.equal({ kind: 'stored', revision });
        expect(cluster.settle()).to.deep.equal({ revision, level: 1, text });
        expect(cluster.world.now - beganMs, 'virtual ms').to.be.below(200);
      }
    });
  }

  it('causes nothing but the heartbeats of the links at rest', () => {
    const { world } = configured();
    world.run(5000);
    world.trace = [];
    world.run(30_000);
    expect(world.trace.filter((line) => !/"kind":"link(Heartbeat|Ack)"/.test(line))).to.deep.equal([]);
    expect(world.trace.length).to.be.within(12 * 29, 12 * 31);
  });

  it('refuses a change that is not based on the revision in force', () => {
    const cluster = configured();
    for (const revision of [1, 3])
      expect(cluster.configure(6, `as ${revision}`, revision)).to.deep.equal({ kind: 'revisionConflict', revision: 1 });
    expect(cluster.settle()?.text).to.equal('first');
  });

  it('refuses it also on a host that has missed that revision', () => {
    const cluster = configured();
    cluster.world.network.cut(7);
    cluster.configure(5, 'second');
    cluster.world.heal();
    expect(cluster.on(7)?.revision).to.equal(1);
    expect(cluster.configure(7, 'stale').kind).not.to.equal('stored');
    expect(cluster.settle()?.text).to.equal('second');
  });

  it('accepts at most one of two concurrent changes, and one if both are repeated', () => {
    for (let gapMs = 0; gapMs < 16; gapMs++) {
      const cluster = configured();
      cluster.propose(6, 'a', 2);
      cluster.world.run(gapMs);
      cluster.propose(7, 'b', 2);
      const first = [cluster.outcomeOf('a'), cluster.outcomeOf('b')];
      cluster.settle();
      const kinds = [...first, cluster.configure(6, 'a again', 2), cluster.configure(7, 'b again', 2)].map(
        ({ kind }) => kind,
      );
      expect(kinds.filter((kind) => kind === 'stored').length, `${gapMs} ms: ${kinds.join()}`).to.be.at.most(1);
      expect(kinds.at(-1)).to.equal('revisionConflict');
      expect(cluster.settle()?.revision).to.equal(2);
    }
  });

  for (const [when, cutMs, kind] of [
    ['has noticed', 5000, 'noQuorum'],
    ['has not noticed yet', 0, 'notElected'],
  ] as const) {
    it(`refuses a change on a leader that ${when} that it is cut off, and never applies it`, () => {
      const cluster = configured();
      cluster.world.network.cut(5);
      cluster.world.run(cutMs);
      expect(cluster.configure(5, 'refused').kind).to.equal(kind);
      cluster.world.heal();
      cluster.world.run(3000);
      expect(cluster.settle()?.text).to.equal('first');
      expect(cluster.configure(6, 'second')).to.deep.equal({ kind: 'stored', revision: 2 });
    });
  }

  it('is changed completely or not at all if the leader dies before any of its effects', () => {
    const results = new Set<string | undefined>();
    for (let step = 0; !results.has('answered'); step++) {
      let left = Number.POSITIVE_INFINITY;
      const cluster = configured({
        onEffect: (monitor, effect) => !monitor.startsWith('10.0.0.6:') || !isStep(effect) || left-- !== 0,
      });
      left = step;
      cluster.propose(6, 'second');
      cluster.world.run(5000);
      const without = cluster.settle()?.text;
      cluster.world.start(6);
      cluster.world.run(3000);
      expect(cluster.settle()?.text, `effect ${step}`).to.be.oneOf([without, 'second']);
      results.add(cluster.outcomes.has('second') ? 'answered' : without);
      left = Number.POSITIVE_INFINITY;
      expect(cluster.configure(7, 'third').kind, `effect ${step}`).to.equal('stored');
    }
    expect([...results]).to.deep.equal(['first', 'second', 'answered']);
  });

  it('survives the loss of one of its two copies', () => {
    const cluster = configured();
    const { world } = cluster;
    world.network.cut(7);
    cluster.configure(5, 'second');
    world.processes.loseDisk(world.host(6));
    world.kill(5);
    world.start(6);
    world.heal();
    world.run(5000);
    expect(cluster.configure(7, 'forgetful').kind).to.equal('noQuorum');
    world.start(5);
    expect(cluster.settle()).to.deep.equal({ revision: 2, level: 1, text: 'second' });
  });

  it('reaches an added host, and needs no removed one', () => {
    const cluster = configured({ monitors: 4, members: 3 });
    const { world } = cluster;
    const added = { kind: 'add', monitor: world.monitor(8), server: null, before: null } as const;
    expect(cluster.ask(6, added).kind).to.equal('membersSet');
    cluster.settle();
    expect(cluster.on(8)?.text).to.equal('first');
    expect(cluster.ask(5, { kind: 'remove', monitor: world.monitor(5), server: null }).kind).to.equal('membersSet');
    expect(cluster.configure(5, 'removed').kind).to.equal('notMember');
    world.kill(5);
    world.kill(6);
    expect(cluster.configure(8, 'second').kind).to.equal('stored');
    expect(cluster.settle()?.text).to.equal('second');
  });

  it('can be changed by the survivor of a reset, which the old hosts cannot undo', () => {
    const cluster = configured();
    const { world } = cluster;
    world.kill(5);
    world.kill(6);
    world.run(1000);
    expect(cluster.ask(7, { kind: 'reset' })).to.deep.equal({ kind: 'resetWaits', waitMs: 4000 });
    world.run(4000);
    expect(cluster.ask(7, { kind: 'reset' })).to.deep.include({ kind: 'membersSet', voters: [world.monitor(7)] });
    expect(cluster.configure(7, 'second')).to.deep.equal({ kind: 'stored', revision: 2 });
    world.start(5);
    world.start(6);
    world.run(2000);
    expect(cluster.configure(5, 'old', 2).kind).to.equal('notMember');
    expect(cluster.settle()?.text).to.equal('second');
  });

  for (const monitors of [3, 5]) {
    it(`has one text per revision on ${monitors} hosts under random faults, keeps every accepted change, and converges`, () => {
      let accepted = 0;
      const property = fc.property(plans(monitors, 16), ({ seed, events }) => {
        const cluster = new ClusterWorld({ monitors, seed });
        const { world } = cluster;
        for (const [index, { fault, thenMs }] of events.entries()) {
          for (const text of [`a${index}`, `b${index}`]) {
            if (world.random.chance(600)) cluster.propose(5 + world.random.roll(monitors), text);
            world.run(world.random.roll(10));
          }
          if (fault.kind !== 'order' && fault.kind !== 'failover') injectFault(world, fault, index);
          world.run(thenMs);
        }
        repair(world);
        world.run(100);
        accepted += cluster.settle()?.revision ?? 0;
        expect(cluster.configure(5, 'last').kind).to.equal('stored');
        expect(cluster.settle()?.text).to.equal('last');
      });
      fc.assert(property, runs(3 / monitors));
      expect(accepted).to.be.above(10);
    });
  }
});

/** Host 5 has stored revision 1, and leads. */
function configured(options: WorldOptions = {}): ClusterWorld {
  const cluster = new ClusterWorld(options);
  cluster.configure(5, 'first');
  cluster.settle();
  return cluster;
}

function isStep(effect: Effect): boolean {
  return effect.kind !== 'event' && (effect.kind !== 'send' || effect.message.kind !== 'heartbeat');
}
