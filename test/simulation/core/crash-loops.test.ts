import { expect } from 'chai';
import { forecast, inspect, type CoreConfig } from '../../../sentinel/index.js';
import { agreedMaster, isHealthy, writableServers } from '../../../tools/simulator/model/group-health.js';
import { World } from '../../../tools/simulator/world/world.js';
import { prospectText } from '../../../src/texts/forecast-text.js';
import { noteText } from '../../../src/texts/notes.js';
import { S } from '../../kit/worlds/lab.js';
import { startFenced } from '../../kit/worlds/world-steps.js';

const lease = { lengthMs: 1000, marginMs: 100 };

describe('a master in a crash loop', () => {
  it('is replaced when confirm_delay has passed since its first crash', () => {
    const world = begin({ confirmDelayMs: 10_000 });
    for (let n = 0; n < 3; n++) crash(world, 5, { downMs: 2000, upMs: 1000 });
    expect(agreedMaster(world)).to.equal(S(5));
    crash(world, 5, { downMs: 2000, upMs: 0 });
    expect(writableServers(world)).to.deep.equal([S(6)]);
  });

  it('is replaced although it loses its monitor with each crash', () => {
    const world = begin({ confirmDelayMs: 10_000 });
    for (let n = 0; n < 4; n++) {
      world.kill(5);
      crash(world, 5, { downMs: 2000, upMs: 0 });
      world.start(5);
      world.run(2000);
    }
    expect(writableServers(world)).to.deep.equal([S(6)]);
  });

  it('gets the full delay again once it has been healthy for a while', () => {
    const world = begin({ confirmDelayMs: 3000 });
    for (const upMs of [1000, 31_000, 1000, 1000]) crash(world, 5, { downMs: 1000, upMs });
    expect(writableServers(world)).to.deep.equal([S(5)]);
  });

  it('is replaced at its third crash although it is never detected as down', () => {
    const world = begin();
    for (let n = 0; n < 2; n++) recover(world, 5);
    expect(writableServers(world)).to.deep.equal([S(5)]);
    recover(world, 5);
    expect(writableServers(world)).to.deep.equal([S(6)]);
    expect(world.log.join()).to.include('crash-loop');
  });

  const stays: readonly (readonly [string, (world: World) => void])[] = [
    ['the other server crashes, too', (world) => crash(world, 6, { downMs: 300, upMs: 1000 })],
    ['there is no other server', (world) => world.killServer(6)],
    ['failovers are paused', (world) => pause(world)],
  ];
  for (const [what, befall] of stays) {
    it(`continues serving if ${what}`, () => {
      const world = begin({}, 2);
      for (let n = 0; n < 4; n++) {
        befall(world);
        recover(world, 5);
        expect(writableServers(world)).to.deep.equal([S(5)]);
      }
    });
  }
});

describe('failovers that do not help', () => {
  it('back off increasingly after the third', () => {
    const world = begin({}, 2);
    const seconds = Array.from({ length: 6 }, () => Math.round(killMaster(world) / 1000));
    expect(seconds).to.deep.equal([0, 0, 0, 0, 9, 19]);
  });

  it('are shown on every host, and an operator need not wait', () => {
    const world = begin({}, 2);
    for (let n = 0; n < 4; n++) killMaster(world);
    expect(forecast(world.state(5)).hosts[0]).to.include({ kind: 'backoff', delayMs: 10_000 });
    world.killServer(5);
    world.run(1000);
    for (const n of [5, 6, 7]) expect(notesOn(world, n)).to.match(/last 3 failovers did not help.*now: ts failover/);
    world.request(7, 'r', { kind: 'failover', acceptLossBytes: 0 });
    world.runUntil('the failover', () => writableServers(world).includes(S(6)), 500);
  });

  it('do not delay a switchover', () => {
    const world = begin({}, 2);
    for (let n = 0; n < 4; n++) killMaster(world);
    world.request(7, 'r', { kind: 'failover', acceptLossBytes: 0 });
    world.runUntil('the switchover', () => writableServers(world).includes(S(6)), 500);
  });

  it('do not delay a failover to a server that has not failed', () => {
    const world = begin();
    for (let n = 0; n < 5; n++) expect(killMaster(world)).to.be.below(500);
    expect(writableServers(world)).to.deep.equal([S(7)]);
  });

  it('are forgotten when a master has proven stable', () => {
    const world = begin({}, 2);
    for (let n = 0; n < 4; n++) killMaster(world);
    for (let n = 0; n < 8; n++) {
      world.run(1500);
      expect(killMaster(world)).to.be.below(500);
    }
  });
});

describe('a successor that cannot be unfenced', () => {
  it('reports why, releases its lease, and is ranked last', () => {
    const world = begin();
    breakUnfence(world, 6);
    crash(world, 5, { downMs: 100, upMs: 600 });
    for (const n of [5, 6, 7]) expect(notesOn(world, n)).to.include('cannot unfence it (ENOSPC)');
    world.runUntil('another master', () => writableServers(world).length > 0, 1000);
    world.runUntil('a healthy group', () => isHealthy(world));
    world.run(2000);
    for (const n of [5, 6, 7]) {
      expect(forecast(world.state(n)).servers.map(prospectText)[1]).to.match(
        /number 2 in line.*not be unfenced \(ENOSPC/,
      );
    }
    killMaster(world);
    expect(writableServers(world)).to.have.length(1).and.not.include(S(6));
  });

  it('is unfenced once the cause is fixed, if there is no better server', () => {
    const world = begin({}, 2);
    const repair = breakUnfence(world, 6);
    world.killServer(5);
    world.run(8000);
    repair();
    world.runUntil('it takes writes', () => writableServers(world).includes(S(6)), 500);
  });
});

function begin(settings: Partial<CoreConfig> = {}, servers = 3): World {
  const world = new World({ servers, settings: { lease, ...settings }, prepare: startFenced });
  world.run(3000);
  return world;
}

function crash(world: World, n: number, { downMs, upMs }: { downMs: number; upMs: number }): void {
  world.killServer(n);
  world.run(downMs);
  world.server(n).restart();
  world.run(upMs);
}

/** The server recovers from a crash by itself, as PostgreSQL does: its port stays open. */
function recover(world: World, n: number): void {
  world.server(n).fault = { kind: 'loading' };
  world.run(500);
  world.server(n).fault = null;
  world.run(1500);
}

/** Kills the master, restarts it once it is replaced, and returns the duration of the write outage. */
function killMaster(world: World): number {
  const old = [...world.servers.values()].find(({ isWritable }) => isWritable)?.n ?? 0;
  world.killServer(old);
  const tookMs = world.runUntil('another master', () => writableServers(world).length > 0, 30_000);
  world.server(old).restart();
  world.runUntil('a healthy group', () => isHealthy(world));
  world.run(300);
  return tookMs;
}

function pause(world: World): void {
  world.request(5, `at ${world.now}`, { kind: 'pause', pause: { forMs: 60_000, untilUnixMs: 0, reason: 'new disks' } });
  world.run(100);
}

/** Makes every attempt to unfence the server fail, and returns a function that undoes this. */
function breakUnfence(world: World, n: number): () => void {
  const server = world.server(n);
  const fence = server.fence.bind(server);
  server.fence = (isFenced) => (isFenced ? fence(true) : { isDone: false, reason: 'ENOSPC' });
  return () => void (server.fence = fence);
}

function notesOn(world: World, n: number): string {
  return inspect(world.state(n))
    .notes.map((note) => noteText(note))
    .join(' ');
}
