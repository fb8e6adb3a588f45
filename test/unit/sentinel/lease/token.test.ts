import { expect } from 'chai';
import { writeStop } from '../../../../sentinel/fencing/write-stop.js';
import { isHealthy } from '../../../../tools/simulator/model/group-health.js';
import { World } from '../../../../tools/simulator/world/world.js';
import { M, S } from '../../../kit/worlds/lab.js';
import { startFenced, restartMonitors } from '../../../kit/worlds/world-steps.js';

const lease = { lengthMs: 500, marginMs: 100 };

describe('fencing tokens', () => {
  let world: World;
  let tokens: { readonly by: string; readonly token: number }[];
  const untilNextToken = (what: () => void) => {
    const before = tokens.length;
    what();
    world.runUntil('the next token', () => tokens.length > before, 10_000);
    world.runUntil('a healthy group', () => isHealthy(world), 10_000);
    world.run(1000);
    return tokens.at(-1)?.by;
  };
  /** Like a program that is started again on the same host. */
  const reopen = () => untilNextToken(() => void world.server(5).fence(true));
  const epoch = () => world.state(6).record.groupState?.epoch;

  beforeEach(() => {
    tokens = [];
    world = new World({
      settings: { lease, hasTokens: true },
      prepare: startFenced,
      onEffect: (by, effect) => {
        if (effect.kind === 'unfence' && effect.token !== undefined) tokens.push({ by, token: effect.token });
        return true;
      },
    });
    untilNextToken(() => undefined);
  });
  afterEach(() => {
    const given = tokens.map(({ token }) => token);
    expect(given).to.deep.equal([...new Set(given)].toSorted((a, b) => a - b));
  });

  it('increase with each unfence on the same host, without an election', () => {
    const before = epoch();
    expect([reopen(), reopen()]).to.deep.equal([M(5), M(5)]);
    expect(epoch()).to.equal(before);
  });

  for (const disk of ['kept', 'lost', 'restored from a copy'] as const) {
    it(`increase after a restart of the local monitor whose disk was ${disk}`, () => {
      const copy = world.host(5).disk;
      reopen();
      reopen();
      world.kill(5);
      world.host(5).disk = { kept: world.host(5).disk, lost: null, 'restored from a copy': copy }[disk];
      world.start(5);
      world.run(2000);
      expect(reopen()).to.equal(M(5));
    });
  }

  it('are not needed by a master that works throughout a restart of its local monitor', () => {
    const [before, count] = [epoch(), tokens.length];
    restartMonitors(world, 5);
    world.run(3000);
    expect([epoch(), tokens.length, world.server(5).isWritable]).to.deep.equal([before, count, true]);
  });

  it('are not reported as a missing lease while restarted voters cannot elect anyone', () => {
    for (const n of [5, 6, 7]) {
      const { disk } = world.host(n);
      world.kill(n);
      world.host(n).disk = disk && { ...disk, longestLeaseMs: 20_000 };
      world.start(n);
    }
    world.server(5).fence(true);
    world.run(1500);
    expect([5, 6].map((n) => writeStop(world.state(n))?.cause)).to.deep.equal(['unfencing', 'unfencing']);
  });

  it('need no further election for a switchover to a host that was restarted', () => {
    const switchOverTo = (n: number, ...rest: number[]) =>
      untilNextToken(() => world.request(5, `to ${n}`, { kind: 'order', order: [n, ...rest].map((each) => S(each)) }));
    restartMonitors(world, 6);
    world.run(2000);
    const before = epoch();
    expect(switchOverTo(6, 5, 7)).to.equal(M(6));
    expect(epoch()).to.equal(before);
  });

  it('are issued by a successor whose disk is full', () => {
    world.host(6).isDiskFull = true;
    world.killServer(7);
    const before = tokens.length;
    world.run(2000);
    world.killServer(5);
    world.runUntil('the next token', () => tokens.length > before, 10_000);
    expect(tokens.at(-1)?.by).to.equal(M(6));
  });

  it('come from another host if the restarted local monitor cannot write a new group state', () => {
    world.kill(5);
    world.host(5).isDiskFull = true;
    world.start(5);
    world.run(2000);
    const before = tokens.length;
    world.server(5).fence(true);
    world.runUntil('the next token', () => tokens.length > before, 20_000);
    expect(tokens.at(-1)?.by).to.not.equal(M(5));
  });
});
