import { expect } from 'chai';
import fc from 'fast-check';
import { inspect, type Change, type Restore } from '../../../sentinel/index.js';
import type { Cluster, Observer } from '../../../tools/simulator/model/cluster.js';
import { isHealthy, summaryOf, writableServers } from '../../../tools/simulator/model/group-health.js';
import { isAwake } from '../../../tools/simulator/model/host.js';
import type { ModelServer } from '../../../tools/simulator/model/model-server.js';
import { newestGroupState } from '../../../tools/simulator/model/voters.js';
import { injectFault, repair } from '../../../tools/simulator/scenario/faults.js';
import { startClients } from '../../../tools/simulator/world/clients.js';
import { World } from '../../../tools/simulator/world/world.js';
import { Lab, S, viewsWith } from '../../kit/worlds/lab.js';
import { LEASE_CHECKERS, plans, runs } from '../../kit/worlds/random-faults.js';
import { startFenced } from '../../kit/worlds/world-steps.js';

const LEASE = { lengthMs: 1000, marginMs: 100 };

/** A monitor that knows of a restore repoints no server, and unfences none before the promotion. */
const watchRestore = (): Observer => ({
  onEffect: ({ state, monitor }, { kind }) => {
    const step = state?.record.groupState?.restore?.step;
    if (step !== undefined && (kind === 'follow' || (kind === 'unfence' && step !== 'rebuilding')))
      throw new Error(`${monitor} sends ${kind} at the step ${step}`);
  },
});

function healthyWorld(seed = 1, more: typeof LEASE_CHECKERS = []): World {
  const watch = [...LEASE_CHECKERS, watchRestore, ...more];
  const world = new World({ seed, settings: { lease: LEASE }, watchdog: 'filter', watch });
  startFenced(world);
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

  it('ends a streak of crashes, which were those of the former data', () => {
    const world = healthyWorld();
    for (let n = 0; n < 3; n++) {
      request(world, stepOn(5, 'saving'), stepOn(5, 'loading'));
      world.killServer(5);
      world.server(5).restart('empty');
      request(world, stepOn(5, 'loaded'), force(5), END);
      world.server(5).fault = { kind: 'loading' };
      world.run(500);
      world.server(5).fault = null;
      world.run(1500);
      expect(writableServers(world)).to.deep.equal([S(5)]);
    }
  });

  it('gives the master the rest of its lease to refuse writes, and no more', () => {
    const fences: { askMs: number; spareMs: number }[] = [];
    const watchFences = (): Observer => ({
      onEffect: ({ state }, effect) => {
        if (effect.kind === 'fence' && state?.record.groupState?.restore !== undefined)
          fences.push({ askMs: effect.askMs, spareMs: state.lease.heldUntilMs - state.now - effect.timeoutMs });
      },
    });
    request(healthyWorld(1, [watchFences]), stepOn(5, 'saving'));
    expect(fences).to.have.length(1);
    expect(fences[0]?.askMs).to.be.above(LEASE.lengthMs / 4);
    expect(fences[0]?.spareMs).to.be.at.least(0);
  });

  it('asks for votes as for a failover if the master is down for all but its own monitor, as after pg_upgrade', () => {
    const views = viewsWith({ isDown: true, evidence: 'silent' });
    const lab = Lab.healthy({ self: 5 }).see(5, { kind: 'faulty', fault: 'not-ready', detail: 'not running' });
    lab.meet({ views }, { views }).ask(stepOn(5, 'saving'));
    expect(lab.sent('voteRequest')[0]).to.include({ purpose: 'failover' });
  });

  it('saves the present data only after a slow master is fenced', () => {
    const operator = new Operator(7, true);
    const world = healthyWorld(1, [operator.watch]);
    world.server(5).slowMs = 200;
    for (let tries = 0; tries < 300 && !operator.isLoaded; tries += 1) {
      operator.proceed(world, 5);
      world.run(10);
    }
    expect(operator.isLoaded).to.equal(true);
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

  it('under random faults never has two masters, can be finished, and is never undone', function () {
    this.timeout(600_000);
    const property = fc.property(plans(3, 16), ({ seed, events }) => {
      const operator = new Operator(5 + (seed % 3), seed % 2 === 0);
      const world = healthyWorld(seed, [operator.watch]);
      startClients(world, 500);
      for (const [index, { fault, thenMs }] of events.entries()) {
        operator.proceed(world, 5 + (index % 3));
        world.run(thenMs);
        injectFault(world, fault, index);
      }
      repair(world);
      const isFinished = () => operator.isLoaded && newestGroupState(world)?.restore === undefined;
      for (let tries = 0; tries < 15 && !isFinished(); tries += 1) {
        operator.proceed(world, 6);
        world.run(4000);
      }
      expect(isFinished(), summaryOf(world)).to.equal(true);
      world.runUntil('a healthy group', () => isHealthy(world), 60_000);
    });
    fc.assert(property, runs(1));
  });
});

/** Takes the steps of `ts restore`. Once the present data is saved, a write to it would be lost without a trace. */
class Operator {
  readonly watch = ({ servers }: Cluster): Observer => ({
    afterEvent: () => {
      for (const { id, lineages, isWritable } of servers.values())
        if (this.#isSaved && isWritable && lineages[0]?.lineage !== this.#restored)
          throw new Error(`${id} accepts writes to the replaced data`);
    },
  });
  readonly #target: number;
  /** False if the replicas cannot be reached in the last step. */
  readonly #rebuilds: boolean;
  #isSaved = false;
  #restored: string | null = null;

  constructor(target: number, rebuilds: boolean) {
    this.#target = target;
    this.#rebuilds = rebuilds;
  }

  get isLoaded(): boolean {
    return this.#restored !== null;
  }

  proceed(world: World, asked: number): void {
    const change = this.#work(world, stepIn(world, asked));
    if (change !== null) world.request(asked, `restore ${world.now}`, change);
  }

  /** Does the job of the step, and returns the request that ends it; null if the job must wait. */
  #work(world: World, step: Restore['step'] | undefined): Change | null {
    const server = world.server(this.#target);
    switch (step) {
      case undefined:
        return this.#isSaved ? null : stepOn(server.n, 'saving');
      case 'saving':
        this.#isSaved ||= mayRunJob(world, 5, step);
        return this.#isSaved ? stepOn(server.n, 'loading') : null;
      case 'loading':
        if (!this.isLoaded && mayRunJob(world, server.n, step)) this.#load(server);
        return this.isLoaded ? stepOn(server.n, 'loaded') : null;
      case 'loaded':
        return force(server.n);
      case 'rebuilding':
        for (const other of world.servers.values())
          if (other !== server && this.#rebuilds && mayRunJob(world, other.n, step)) other.follow(server.id);
        return END;
    }
  }

  #load(server: ModelServer): void {
    server.restart('master');
    server.lose();
    server.write(1000);
    this.#restored = server.position.lineage;
  }
}

/** A monitor saves and loads while the master is down for a quorum, and rebuilds a replica while it is up. */
function mayRunJob(world: World, n: number, step: Restore['step']): boolean {
  const host = world.host(n);
  if (host.state === null || !isAwake(host) || stepIn(world, n) !== step) return false;
  const { hasQuorum, master, servers } = inspect(host.state);
  return hasQuorum && servers.some(({ server, isOdown }) => server === master && isOdown !== (step === 'rebuilding'));
}
