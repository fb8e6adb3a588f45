import { expect } from 'chai';
import { inspect, type Effect } from '../../../sentinel/index.js';
import { isHealthy, writableServers } from '../../../tools/simulator/model/group-health.js';
import type { ModelServer } from '../../../tools/simulator/model/model-server.js';
import { injectFault } from '../../../tools/simulator/scenario/faults.js';
import { World } from '../../../tools/simulator/world/world.js';
import { bySuite } from '../../kit/sweeps.js';
import { switchOverTo6, writableOffsets, formedWorld } from '../../kit/worlds/world-steps.js';

const SAVED = 5000;
/** Less than `maxLagBytes`. */
const UNSAVED = 100;

describe('a master that crashes and immediately restarts from an RDB snapshot', () => {
  let losses: (number | null)[] = [];

  function started(): World {
    losses = [];
    const onEffect = (_host: unknown, effect: Effect): void => {
      if (effect.kind === 'event' && effect.event.kind === 'writesLost') losses.push(effect.event.bytes);
    };
    const world = formedWorld({ watch: [() => ({ onEffect })] });
    world.write(world.server(5), SAVED);
    world.run(3000);
    return world;
  }

  /** The replicas have writes that the master's snapshot lacks, and the monitors have seen them. */
  function withUnsavedWrites(): World {
    const world = started();
    world.write(world.server(5), UNSAVED);
    world.run(2000);
    return world;
  }

  function crash(world: World, server: ModelServer, downMs = 0): void {
    restart(world, server, downMs);
    world.run(2000);
    world.runUntil('all are well', () => isHealthy(world), 2000);
  }

  for (const [what, diskMs, quietMs] of [
    ['if the monitors have seen them', 1, 3000],
    ['if the restart is faster than the disks of the voters', 30, 3000],
    ['even if no monitor has seen these writes', 1, 15],
  ] as const) {
    it(`is replaced by a replica that has its later writes, ${what}`, () => {
      for (let downMs = 0; downMs < 40; downMs += bySuite({ short: 12, long: 3 })) {
        const world = started();
        for (const host of world.hosts.values()) host.diskMs = diskMs;
        world.write(world.server(5), UNSAVED);
        world.run(quietMs);
        crash(world, world.server(5), downMs);
        expect(writableOffsets(world), `down for ${downMs} ms`).to.deep.equal([SAVED + UNSAVED]);
      }
    });
  }

  it('is replaced if it has no snapshot, even just after the group was created', () => {
    for (let afterMs = 5; afterMs < 300; afterMs += bySuite({ short: 50, long: 10 })) {
      const world = new World({ prepare: (made) => made.server(5).write(SAVED) });
      world.runUntil('first group state', () => [5, 6, 7].every((n) => world.state(n).record.groupState !== null));
      world.run(afterMs);
      world.killServer(5);
      world.server(5).restart('empty');
      world.run(4000);
      expect(writableOffsets(world), `restart after ${afterMs} ms`).to.deep.equal([SAVED]);
    }
  });

  it('has the loss reported if its successor is missing writes that the monitors have seen', () => {
    const world = started();
    for (const n of [6, 7]) holdBackCopy(world.server(n));
    world.write(world.server(5), UNSAVED);
    world.run(2000);
    world.killServer(5);
    world.runUntil('a successor', () => world.server(6).isWritable, 3000);
    expect(losses).to.deep.equal([UNSAVED]);
  });

  it('stays the master if it is missing nothing', () => {
    const world = started();
    crash(world, world.server(5));
    expect(writableServers(world)).to.deep.equal([world.server(5).id]);
    expect(losses).to.deep.equal([]);
  });

  for (const [what, hinder] of [
    ['no replica may be promoted', (world: World) => [6, 7].map((n) => (world.server(n).priority = 0))],
    ['failovers are paused', pauseFailovers],
    ['all replicas have long been disconnected', (world: World) => world.run(12_000)],
  ] as const) {
    it(`stays fenced until an operator forces it, which reports the loss, if ${what}`, () => {
      const world = withUnsavedWrites();
      const master = world.server(5);
      for (const n of [6, 7]) holdBackCopy(world.server(n));
      hinder(world);
      world.run(2000);
      restart(world, master);
      world.run(12_000);
      expect(writableServers(world)).to.deep.equal([]);
      expect(inspect(world.state(7)).notes.map(({ kind }) => kind)).to.include('masterStale');
      world.request(5, 'force', { kind: 'force', server: master.id });
      world.runUntil('writes', () => master.isWritable, 5000);
      expect(new Set(losses)).to.deep.equal(new Set([UNSAVED]));
    });
  }

  it('is replaced by the replica that has its later writes, although the first one in the order hangs', () => {
    const world = started();
    world.server(6).isHung = true;
    world.write(world.server(5), UNSAVED);
    world.run(300);
    restart(world, world.server(5));
    world.run(4000);
    expect(writableServers(world)).to.deep.equal([world.server(7).id]);
  });

  it('stays the master if the only replica that is ahead of it hangs', () => {
    const world = started();
    world.server(7).lagBytes = 2 * UNSAVED;
    world.write(world.server(5), 2 * UNSAVED);
    world.run(2000);
    world.server(6).isHung = true;
    world.run(100);
    world.killServer(5);
    world.server(5).revertTo(SAVED + UNSAVED);
    world.server(5).restart();
    world.run(4000);
    expect(writableServers(world)).to.deep.equal([world.server(5).id]);
  });

  it('waits for a replica while all are restarting, although no monitor has seen the writes that it has lost', () => {
    const world = started();
    const master = Object.assign(world.server(5), { startsFenced: true });
    world.write(master, UNSAVED);
    world.run(15);
    for (const n of [6, 7]) injectFault(world, { kind: 'restartSlowly', n, saveMs: 6000, loadMs: 6000 }, 0);
    restart(world, master);
    world.run(5000);
    expect(inspect(world.state(5)).notes.map(({ kind }) => kind)).to.include('masterStale');
    world.runUntil('writes', () => writableServers(world).length > 0, 15_000);
    expect(world.servers.get(writableServers(world)[0] ?? master.id)?.position.offset).to.equal(SAVED + UNSAVED);
  });

  it('is not held back for the diverged writes of its predecessor by a monitor that has missed its promotion', () => {
    const world = started();
    const { highWaterMark } = world.state(6).record;
    world.network.cut(5);
    world.write(world.server(5), UNSAVED);
    const master = world.server(6);
    world.runUntil('a successor', () => master.isWritable, 5000);
    world.run(2000);
    world.kill(6);
    const host = world.host(6);
    host.disk &&= { ...host.disk, highWaterMark };
    world.killServer(6);
    world.server(7).priority = 0;
    world.run(500);
    world.network.heal();
    master.startsFenced = true;
    master.restart();
    world.start(6);
    world.runUntil('writes', () => master.isWritable, 8000);
  });

  it('accepts writes immediately after two lossless restarts while its replicas are down', () => {
    const world = started();
    const master = world.server(5);
    for (const n of [6, 7]) world.killServer(n);
    world.run(1500);
    restart(world, master);
    world.run(1500);
    world.write(master, UNSAVED);
    world.run(5000);
    for (const n of [5, 6, 7]) world.kill(n);
    world.killServer(5);
    master.restart();
    for (const n of [5, 6, 7]) world.start(n);
    world.run(3000);
    expect(writableServers(world)).to.deep.equal([master.id]);
  });

  it('is replaced although most monitors were restarted with it', () => {
    const world = withUnsavedWrites();
    for (const n of [6, 7]) holdBackCopy(world.server(n));
    for (const n of [6, 7]) world.kill(n);
    restart(world, world.server(5));
    for (const n of [6, 7]) world.start(n);
    world.run(4000);
    expect(writableServers(world)).to.deep.equal([world.server(6).id]);
  });

  /** Each monitor of `unaware` has saved no high-water mark beyond the master's snapshot; the others have. */
  function cutPower(unaware: readonly number[]): World {
    const world = started();
    const disks = unaware.map((n) => [world.host(n), world.host(n).disk] as const);
    world.write(world.server(5), UNSAVED);
    world.run(2000);
    for (const n of [5, 6, 7]) world.kill(n);
    for (const n of [5, 6, 7]) world.killServer(n);
    for (const [host, disk] of disks) host.disk = disk;
    for (const n of [6, 7]) holdBackCopy(world.server(n));
    for (const n of [5, 6, 7]) world.server(n).startsFenced = true;
    world.server(5).revertTo(SAVED);
    for (const n of [5, 6, 7]) world.server(n).restart();
    return world;
  }

  for (const unaware of [[5], [6], [7], [5, 6], [6, 7], [5, 6, 7]]) {
    it(`is replaced after a power cut, although monitor ${unaware.join(', ')} never saved its later writes`, () => {
      const world = cutPower(unaware);
      for (const n of [5, 6, 7]) world.start(n);
      world.run(5000);
      expect(writableOffsets(world)).to.deep.equal([SAVED + UNSAVED]);
    });
  }

  for (const accepting of [[6], [7], [6, 7]]) {
    it(`does not wait for reboot_after if monitor ${accepting.join(', ')} has already accepted its data`, () => {
      const world = cutPower([]);
      for (const host of accepting.map((n) => world.host(n)))
        host.disk &&= { ...host.disk, highWaterMark: world.server(5).position };
      for (const n of [5, 6, 7]) world.start(n);
      world.runUntil('writes', () => writableServers(world).length === 1, 6000);
    });
  }

  it('can still be replaced by replicas that were down, if it then fails permanently', () => {
    const world = withUnsavedWrites();
    for (const n of [6, 7]) world.server(n).isHung = true;
    world.run(1500);
    restart(world, world.server(5));
    world.run(1500);
    world.killServer(5);
    for (const n of [6, 7]) world.server(n).wake();
    world.runUntil('a successor', () => world.server(6).isWritable, 3000);
  });

  it('has its new position remembered, even if the snapshot predates its promotion', () => {
    const world = started();
    world.write(world.server(5), UNSAVED);
    world.run(1000);
    switchOverTo6(world);
    world.run(3000);
    for (const n of [5, 7]) world.server(n).priority = 0;
    world.run(3000);
    const master = world.server(6);
    restart(world, master);
    world.runUntil('all are well', () => master.isWritable && isHealthy(world), 15_000);
    world.write(master, 10);
    world.run(3000);
    expect(world.state(7).record.highWaterMark).to.include({ lineage: master.position.lineage, offset: SAVED + 10 });
  });
});

function restart(world: World, server: ModelServer, downMs = 0): void {
  world.killServer(server.n);
  world.run(downMs);
  server.revertTo(SAVED);
  server.restart();
}

/** The replica receives nothing more from the first master, as when Redis delays a full sync. */
function holdBackCopy(replica: ModelServer): void {
  const replicate = replica.replicate.bind(replica);
  replica.replicate = (upstream) => replicate(upstream?.n === 5 ? null : upstream);
}

function pauseFailovers(world: World): void {
  world.request(5, 'pause', { kind: 'pause', pause: { forMs: 3_600_000, untilUnixMs: 3_600_000, reason: '' } });
  world.run(500);
}
