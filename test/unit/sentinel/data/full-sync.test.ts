import { expect } from 'chai';
import { healthOf } from '../../../../sentinel/state/state.js';
import { waivedReplicas, type Effect, type ServerReport } from '../../../../sentinel/index.js';
import { successors } from '../../../../sentinel/successor/successor.js';
import { watchLastCopies } from '../../../../tools/simulator/checkers/last-copy.js';
import { isHealthy, summaryOf, writableServers } from '../../../../tools/simulator/model/group-health.js';
import { injectFault } from '../../../../tools/simulator/scenario/faults.js';
import { World, type WorldOptions } from '../../../../tools/simulator/world/world.js';
import { startFenced } from '../../../kit/worlds/world-steps.js';

const settings = {
  rebootAfterMs: 2000,
  resyncsByItself: true,
};
const WRITTEN = 5000;
/** Less than `maxLagBytes`. */
const UNSAVED = 100;

describe('a group whose replicas ask for full syncs by themselves', () => {
  let effects: Effect[] = [];
  const saved = () => effects.flatMap((effect) => (effect.kind === 'saveDivergedWrites' ? effect.server : []));
  const hasReportedLoss = () => effects.some((effect) => effect.kind === 'event' && effect.event.kind === 'writesLost');
  const crash = (world: World) => injectFault(world, { kind: 'restartStale', n: 5, bytes: UNSAVED, loadMs: 0 }, 0);
  const restartSlowly = (world: World, n: number) =>
    injectFault(world, { kind: 'restartSlowly', n, saveMs: 4000, loadMs: 3000 }, 0);

  function started(prepare: (world: World) => void = () => undefined, options: WorldOptions = {}): World {
    effects = [];
    const onEffect = (_host: unknown, effect: Effect): void => void effects.push(effect);
    const world = new World({ ...options, settings, watch: [watchLastCopies, () => ({ onEffect })] });
    startFenced(world);
    world.runUntil('first group state', () => isHealthy(world));
    prepare(world);
    world.write(world.server(5), WRITTEN);
    world.run(2500);
    return world;
  }

  for (const [what, reportsAncestor] of [
    ['is slightly behind', true],
    ['cannot prove its lineage', false],
  ] as const) {
    it(`keeps a restarted master that ${what} fenced while its replicas save and load`, () => {
      const world = started();
      world.server(5).reportsAncestor = reportsAncestor;
      for (const n of [6, 7]) restartSlowly(world, n);
      crash(world);
      world.run(3500);
      expect(summaryOf(world)).to.include('10.0.0.6:6379 and 10.0.0.7:6379 may have newer data');
      world.runUntil('writes', () => writableServers(world).length === 1);
      expect(world.server(6).isWritable).to.equal(true);
      expect(world.server(6).position.offset).to.equal(WRITTEN);
      expect(hasReportedLoss()).to.equal(false);
    });
  }

  for (const [what, lose] of [
    ['the master', (world: World) => restartSlowly(world, 5)],
    ['another replica', (world: World) => world.killServer(5)],
  ] as const) {
    it(`does not promote a replica that is slightly behind while ${what} saves and loads`, () => {
      const world = started();
      restartSlowly(world, 7);
      world.run(1000);
      injectFault(world, { kind: 'restartStale', n: 6, bytes: UNSAVED, loadMs: 0 }, 0);
      lose(world);
      world.run(5500);
      expect(world.server(6).role).to.equal('replica');
      world.runUntil('writes', () => writableServers(world).length === 1);
      expect(hasReportedLoss()).to.equal(false);
    });
  }

  it('waits for the final save of a master that was accepting writes without a replica', () => {
    const world = started(undefined, { watchdog: 'filter' });
    world.network.streams = () => false;
    world.run(2500);
    world.write(world.server(5), UNSAVED);
    restartSlowly(world, 5);
    world.run(3500);
    const summary = summaryOf(world);
    world.runUntil('writes', () => writableServers(world).length === 1);
    expect(world.server(5).isWritable).to.equal(true);
    expect(world.server(5).position.offset).to.be.at.least(WRITTEN + UNSAVED);
    expect(summary).to.include('No replica can take over');
  });

  it('does not wait for a crashed master if a replica has connected since its last report', () => {
    const world = started(undefined, { watchdog: 'filter' });
    const streams = world.network.streams.bind(world.network);
    world.network.streams = () => false;
    world.run(2500);
    world.network.streams = streams;
    world.runUntil('a link', () => healthOf(world.host(6).state!, world.server(6).id).report!.upstream!.isLinked);
    for (const n of [5, 6, 7]) {
      const health = healthOf(world.host(n).state!, world.server(5).id);
      health.report &&= { ...health.report, countedReplicas: [] };
    }
    world.killServer(5);
    world.run(500);
    expect(writableServers(world)).to.have.length(1);
  });

  it('accepts a master that cannot prove its lineage once its replicas have been gone for reboot_after', () => {
    const world = started();
    world.server(5).reportsAncestor = false;
    for (const n of [6, 7]) world.killServer(n);
    crash(world);
    world.runUntil('writes', () => world.server(5).isWritable, 4000);
    expect(hasReportedLoss()).to.equal(true);
  });

  it('saves the replicas before a stale master that was forced overwrites them', () => {
    const world = started(({ servers }) => servers.forEach((server) => (server.priority = 0)));
    crash(world);
    world.run(4000);
    expect(writableServers(world)).to.deep.equal([]);
    world.request(5, 'force', { kind: 'force', server: world.server(5).id });
    world.runUntil('all are well', () => isHealthy(world));
    expect(saved()).to.have.members([6, 7].map((n) => world.server(n).id));
    expect(hasReportedLoss()).to.equal(true);
  });

  it('saves a replica that has restarted from its log if it has missed a failover', () => {
    const world = started();
    for (const n of [5, 7]) world.killServer(n);
    world.runUntil('a successor', () => world.server(6).role === 'master');
    world.server(7).restartFromLog();
    world.runUntil('a copy', () => world.server(7).position.offset === WRITTEN);
    expect(saved()).to.deep.equal([world.server(7).id]);
  });

  it('does not save a replica that has rebooted under the same master', () => {
    const world = started();
    world.kill(7);
    world.killServer(7);
    world.run(3000);
    world.server(7).restartFromLog();
    world.network.cut(7, [5]);
    world.start(7);
    world.run(3000);
    world.heal();
    world.runUntil('all are well', () => isHealthy(world));
    expect(saved()).to.deep.equal([]);
  });

  /** Only the master has the last writes. */
  function withReplicasBehind(...behind: readonly number[]): World {
    const world = started();
    for (const n of behind) world.server(n).lagBytes = UNSAVED;
    world.write(world.server(5), UNSAVED);
    world.run(2500);
    return world;
  }

  for (const [from, reportsAncestor] of [
    ['snapshot', true],
    ['log', false],
  ] as const) {
    it(`keeps a master that restarts quickly from its ${from} if the replicas are behind`, () => {
      const world = withReplicasBehind(6, 7);
      world.killServer(5);
      world.run(300);
      world.server(5).reportsAncestor = reportsAncestor;
      world.server(5).restart();
      world.runUntil('writes', () => writableServers(world).length === 1, 1500);
      expect(world.server(5).isWritable).to.equal(true);
      expect(hasReportedLoss()).to.equal(false);
    });
  }

  it('allows no lag until a master that has restarted from its log has been silent for down_after', () => {
    const world = withReplicasBehind(6, 7);
    const state = world.host(6).state!;
    const health = healthOf(state, world.server(5).id);
    const position = { lineage: 'replayed', offset: 0, ancestors: [] };
    health.report &&= { ...health.report, position, hasLog: true };
    health.unansweredSinceMs = state.now - 1;
    expect(successors(state)).to.have.length(0);
    health.unansweredSinceMs -= state.config.downAfterMs;
    expect(successors(state)).to.have.length(2);
  });

  it('promotes a replica that is behind if the master has not returned after down_after', () => {
    const world = withReplicasBehind(6, 7);
    world.killServer(5);
    world.runUntil('a successor', () => world.server(6).isWritable, 3000);
    expect(hasReportedLoss()).to.equal(true);
  });

  it('does not promote a replica that is behind while the other runs a slow command', () => {
    const world = withReplicasBehind(6);
    world.server(7).isHung = true;
    world.killServer(5);
    world.run(5000);
    world.server(7).wake();
    world.runUntil('writes', () => writableServers(world).length === 1);
    expect(world.server(7).isWritable).to.equal(true);
    expect(hasReportedLoss()).to.equal(false);
  });

  it('serves one replica alone while a former replica that is ahead could return at any moment', () => {
    const world = started();
    world.server(6).lagBytes = UNSAVED;
    world.write(world.server(5), UNSAVED);
    world.run(2500);
    world.server(6).priority = 0;
    world.killServer(7);
    world.run(2500);
    injectFault(world, { kind: 'restartStale', n: 5, bytes: 2 * UNSAVED, loadMs: 0 }, 0);
    world.run(4000);
    world.request(5, 'force', { kind: 'force', server: world.server(5).id });
    world.runUntil('a copy', () => {
      expect(world.server(5).servesFullSync, 'open to whoever asks').to.equal(false);
      return world.server(6).position.lineage === world.server(5).position.lineage;
    });
    world.server(7).restart();
    world.runUntil('all are well', () => isHealthy(world));
    expect(saved()).to.include(world.server(7).id);
  });

  it('waives the replica minimum during a full sync, unless the watchdog has failed', () => {
    const world = started();
    const known = world.host(5).state!;
    const state = { ...known, config: { ...known.config, minHealthyReplicas: null } };
    const amend = (n: number, change: Partial<ServerReport>): void => {
      const health = healthOf(state, world.server(n).id);
      health.report &&= { ...health.report, ...change };
    };
    const upstream = { master: world.server(5).id, isLinked: false, isSyncing: true, downMs: 0 };
    amend(6, { upstream });
    expect(waivedReplicas(state), 'with one replica linked').to.equal(0);
    amend(7, { upstream });
    expect(waivedReplicas(state)).to.equal(1);
    amend(7, { upstream: { ...upstream, isLinked: true, isSyncing: false } });
    healthOf(state, world.server(7).id).resyncingAtMs = state.now;
    expect(waivedReplicas(state), 'with a link that was reported before the resynchronization').to.equal(1);
    amend(5, { watchdog: 'failing' });
    expect(waivedReplicas(state), 'without a watchdog').to.equal(0);
  });

  it('serves a full sync to an empty replica while a member that may be ahead is away', () => {
    const world = started();
    world.killServer(5);
    world.runUntil('a successor', () => world.server(6).isWritable && world.server(7).isLinked);
    world.killServer(7);
    world.server(7).restart('empty');
    world.runUntil('a copy', () => world.server(7).position.offset === WRITTEN, 3000);
    world.runUntil('no more full syncs', () => world.server(6).servesFullSync === false, 3000);
  });
});
