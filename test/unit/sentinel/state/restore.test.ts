import { expect } from 'chai';
import fc from 'fast-check';
import type { Change, Restore } from '../../../../sentinel/index.js';
import { watchLeases } from '../../../../src/simulator/checkers/leases.js';
import { watchWriters } from '../../../../src/simulator/checkers/one-writer.js';
import type { Observer } from '../../../../src/simulator/model/cluster.js';
import { isHealthy, summaryOf, writableServers } from '../../../../src/simulator/model/group-health.js';
import { injectFault, repair } from '../../../../src/simulator/scenario/faults.js';
import { World } from '../../../../src/simulator/world/world.js';
import { Lab, S, viewOf } from '../../../kit/worlds/lab.js';
import { CORE_CHECKERS, plans, runs } from '../../../kit/worlds/random-faults.js';

const LEASE = { lengthMs: 1000, marginMs: 100, unfenceableMs: 3000 };

/** A monitor that knows of a restore repoints no server, and unfences none before the promotion. */
const watchRestore = (): Observer => ({
  onEffect: ({ state, monitor }, { kind }) => {
    const step = state?.record.groupState?.restore?.step;
    if (step !== undefined && (kind === 'follow' || (kind === 'unfence' && step !== 'rebuilding')))
      throw new Error(`${monitor} sends ${kind} at the step ${step}`);
  },
});

function healthyWorld(seed = 1): World {
  const watch = [...CORE_CHECKERS, watchWriters, watchLeases, watchRestore];
  const world = new World({ seed, settings: { lease: LEASE }, hasWatchdog: true, watch });
  for (const server of world.servers.values()) server.startsFenced = true;
  world.run(3000);
  return world;
}

const stepOn = (n: number, step: Restore['step']): Change => ({
  kind: 'restore',
  restore: { server: S(n), saved: S(5), backup: 'latest', step },
});
const force = (n: number): Change => ({ kind: 'force', server: S(n) });
const END: Change = { kind: 'restore', restore: null };
const stepIn = (world: World, n = 6) => world.host(n).state?.record.groupState?.restore?.step;

function request(world: World, ...changes: readonly Change[]): void {
  for (const change of changes) {
    world.request(6, `at ${world.now}`, change);
    world.run(4000);
  }
}

describe('a restore', () => {
  for (const [n, role] of [
    [5, 'the master'],
    [7, 'a replica'],
  ] as const)
    it(`on ${role} stops all writes until that server is promoted, with whatever data it has`, () => {
      const world = healthyWorld();
      world.server(5).write(5_000_000);
      request(world, stepOn(n, 'saving'), stepOn(n, 'loading'));
      world.killServer(n);
      world.server(n).restart('empty');
      world.run(60_000);
      request(world, { kind: 'failover', acceptLossBytes: 1e9 }, stepOn(n, 'loaded'));
      expect(writableServers(world)).to.deep.equal([]);
      request(world, force(n));
      expect(stepIn(world)).to.equal('rebuilding');
      request(world, END);
      expect([isHealthy(world), writableServers(world)]).to.deep.equal([true, [S(n)]]);
    });

  it('asks for votes as for a failover if the master is down for all but its own monitor, as after pg_upgrade', () => {
    const views = [viewOf(S(5), { isDown: true, evidence: 'silent' }), viewOf(S(6)), viewOf(S(7))];
    const lab = Lab.healthy({ self: 5 }).see(5, { kind: 'faulty', fault: 'not-ready', detail: 'not running' });
    lab.meet({ views }, { views }).ask(stepOn(5, 'saving'));
    expect(lab.sent('voteRequest')[0]).to.include({ purpose: 'failover' });
  });

  it('accepts only its next step', () => {
    const world = healthyWorld();
    request(world, stepOn(7, 'loading'));
    expect(stepIn(world)).to.equal(undefined);
    request(world, stepOn(7, 'saving'), stepOn(7, 'loaded'), stepOn(6, 'loading'));
    expect(stepIn(world)).to.equal('saving');
    request(world, stepOn(7, 'loading'), stepOn(7, 'saving'));
    expect(stepIn(world)).to.equal('loading');
  });

  for (const [how, change, master] of [
    ['an abort', END, 5],
    ['a forced promotion before the data is loaded', force(7), 7],
  ] as const)
    it(`ends with ${how}`, () => {
      const world = healthyWorld();
      request(world, stepOn(7, 'saving'), stepOn(7, 'loading'), change);
      expect([stepIn(world), writableServers(world)]).to.deep.equal([undefined, [S(master)]]);
    });

  it('never has two masters under random faults, and can be finished afterwards', function () {
    this.timeout(600_000);
    const nextOf = (step: Restore['step'] | undefined, n: number): Change =>
      ({
        none: stepOn(n, 'saving'),
        saving: stepOn(n, 'loading'),
        loading: stepOn(n, 'loaded'),
        loaded: force(n),
        rebuilding: END,
      })[step ?? 'none'];
    const property = fc.property(plans(3, 16), ({ seed, events }) => {
      const [world, target] = [healthyWorld(seed), 5 + (seed % 3)];
      for (const [index, { fault, thenMs }] of events.entries()) {
        const asked = 5 + (index % 3);
        world.request(asked, `restore ${index}`, nextOf(stepIn(world, asked), target));
        world.run(thenMs);
        injectFault(world, fault, index);
      }
      repair(world);
      world.run(20_000);
      for (let tries = 0; tries < 10 && stepIn(world) !== undefined; tries += 1)
        request(world, nextOf(stepIn(world), target));
      world.run(20_000);
      expect(writableServers(world), summaryOf(world)).to.have.length(1);
    });
    fc.assert(property, runs(1));
  });
});
