import { expect } from 'chai';
import { inspect } from '../../../../sentinel/index.js';
import { agreedMaster } from '../../../../tools/simulator/model/group-health.js';
import type { World } from '../../../../tools/simulator/world/world.js';
import { E, Lab, S, recordOf, groupStateOf } from '../../../kit/worlds/lab.js';
import { formedWorld, restartMonitors } from '../../../kit/worlds/world-steps.js';

const HOUR_MS = 3_600_000;
const HOSTS = [5, 6, 7];
const pause = { forMs: 30_000, untilUnixMs: 30_000, reason: 'new disks' };

describe('a pause of automatic failovers', () => {
  for (const [what, offsets] of [
    ['one clock is an hour ahead', [0, 0, HOUR_MS]],
    ['most clocks are an hour ahead', [0, HOUR_MS, HOUR_MS]],
    ['all clocks are set back by an hour', [-HOUR_MS, -HOUR_MS, -HOUR_MS]],
  ] as const) {
    it(`lasts for the requested duration when ${what}`, () => {
      const world = paused();
      for (const n of HOSTS) world.feed(n, { kind: 'clockSet', unixOffsetMs: offsets[n - 5] ?? 0 });
      world.killServer(5);
      expect(untilFailover(world)).to.be.within(29_500, 30_500);
    });
  }

  it('ends at the same time on a monitor that learns of it late', () => {
    const world = paused((each) => each.kill(7));
    world.run(20_000);
    world.start(7);
    world.run(9000);
    expect(pausedOn(world)).to.deep.equal(HOSTS);
    world.run(1500);
    expect(pausedOn(world)).to.deep.equal([]);
  });

  for (const [what, revision, change, after] of [
    ['ends with the removal that it was for', 5, { pause: null, revision: 5 }, null],
    ['outlasts the end of an earlier removal', 6, { pause: null, revision: 5 }, 6],
    ['of an operator outlasts the end of a removal', undefined, { pause: null, revision: 5 }, undefined],
    ['for a removal is ended by an operator', 5, { pause: null }, null],
    ['is not replaced by that of an earlier removal', 6, { pause: { ...pause, revision: 5 } }, 6],
    ['is replaced by that of a later removal', 5, { pause: { ...pause, revision: 6 } }, 6],
  ] as const) {
    it(what, () => {
      const world = paused();
      for (const each of [{ pause: { ...pause, revision } }, change]) {
        world.request(5, JSON.stringify(each), { kind: 'pause', ...each });
        world.run(1000);
      }
      const note = inspect(world.state(7)).notes.find((each) => each.kind === 'paused');
      expect(note === undefined ? null : note.revision).to.equal(after);
    });
  }

  it('continues after a restart of all monitors', () => {
    const world = paused();
    world.run(21_000);
    restartMonitors(world, ...HOSTS);
    world.killServer(5);
    expect(untilFailover(world)).to.be.within(9000, 10_500);
  });

  it('does not start over when all monitors restart', () => {
    const world = paused();
    world.run(31_000);
    restartMonitors(world, ...HOSTS);
    expect(pausedOn(world)).to.deep.equal([]);
  });

  it("is shown with its end time according to the host's clock", () => {
    const lab = Lab.healthy({
      record: recordOf({ groupState: groupStateOf({ pause }) }),
      settings: { unixOffsetMs: HOUR_MS },
    });
    expect(inspect(lab.state).notes[0]).to.include({ kind: 'paused', untilUnixMs: HOUR_MS + 30_000 });
  });

  it('makes a voter refuse a failover, unless an operator has asked for it', () => {
    const lab = Lab.healthy({ self: 5, record: recordOf({ groupState: groupStateOf({ pause }) }) });
    lab.see(5, { kind: 'refused' });
    const request = { kind: 'voteRequest', epoch: E(2), purpose: 'failover', groupState: null } as const;
    lab.hear(7, request).hear(7, { ...request, isRequested: true });
    expect(lab.sent('vote').map(({ refusal }) => refusal?.kind)).to.deep.equal(['failoversPaused', undefined]);
  });
});

function paused(before?: (world: World) => void): World {
  const world = formedWorld();
  before?.(world);
  world.request(5, 'pause', { kind: 'pause', pause });
  world.run(100);
  return world;
}

function untilFailover(world: World): number {
  return world.runUntil('a failover', () => agreedMaster(world) === S(6), 40_000);
}

function pausedOn(world: World): readonly number[] {
  return HOSTS.filter((n) => inspect(world.state(n)).notes.some(({ kind }) => kind === 'paused'));
}
