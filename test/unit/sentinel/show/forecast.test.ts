import { expect } from 'chai';
import { forecast, type HostLoss, type ServerId } from '../../../../sentinel/index.js';
import { writableServers } from '../../../../tools/simulator/model/group-health.js';
import { World, type WorldOptions } from '../../../../tools/simulator/world/world.js';
import { Lab, S, at, recordOf, reportOf } from '../../../kit/worlds/lab.js';

const lease = { lengthMs: 1500, marginMs: 150 };
const disarmed: WorldOptions = { settings: { lease, minHealthyReplicas: null, isWatchdogOff: true } };
const pause = { forMs: 60_000, untilUnixMs: 60_000, reason: 'new disks' };

/** Groups, and what is wrong with them when the forecast is made. */
const GROUPS: readonly (readonly [what: string, options: WorldOptions, trouble: (world: World) => void])[] = [
  ['a healthy group', {}, () => undefined],
  ['a group without a watchdog', disarmed, () => undefined],
  ['two servers and an arbiter', { servers: 2 }, () => undefined],
  ['a group with a dead monitor', {}, (world) => world.kill(6)],
  ['a master with neither a monitor nor a watchdog', disarmed, (world) => world.kill(5)],
  ['a group with a dead replica', {}, (world) => world.killServer(6)],
  ['a group with a replica of priority 0', {}, (world) => Object.assign(world.server(6), { priority: 0 })],
  ['a master whose monitor is dead', {}, (world) => world.kill(5)],
  ['a group with a pause', {}, (world) => world.request(5, 'pause', { kind: 'pause', pause })],
];

/** Groups whose master writes more than `maxLagBytes` between two reports, and the server that would take over. */
const BUSY_GROUPS: readonly (readonly [what: string, trouble: (world: World) => void, successor: number])[] = [
  ['that is healthy', () => undefined, 6],
  ['with a drained host', (world) => world.feed(6, { kind: 'drained', isDrained: true }), 7],
];

describe('the forecast', () => {
  for (const [what, options, trouble] of GROUPS) {
    it(`is accurate when a host is lost, for ${what}`, () => {
      for (const lost of [5, 6, 7])
        for (const asked of [lost, lost === 7 ? 6 : 7]) check(begin(options, trouble), lost, asked);
    });
  }

  it('states whether each server would be promoted, and which limit it exceeds', () => {
    const lab = Lab.healthy({ record: recordOf({ highWaterMark: at(9000) }) });
    const isCutOff = {
      position: at(9000),
      upstream: { master: S(5), isLinked: false, downMs: 70_000, isSyncing: false },
    };
    lab.see(6, reportOf('replica')).see(7, reportOf('replica', isCutOff));
    const { servers } = forecast(lab.state);
    expect(servers).to.deep.equal([
      { server: S(5), kind: 'isMaster' },
      { server: S(6), kind: 'excluded', unfit: 'too-far-behind', missingBytes: 8000, allowedBytes: 1000 },
      { server: S(7), kind: 'excluded', unfit: 'link-down-too-long', downMs: 70_000, allowedMs: 10_000 },
    ]);
  });

  for (const [what, trouble, successor] of BUSY_GROUPS) {
    it(`is the same on every host at every moment, for a busy group ${what}`, () => {
      const world = begin({ settings: { lease, minHealthyReplicas: null, downAfterMs: 5000 } }, trouble);
      for (let ms = 0; ms < 9000; ms += 50) {
        world.server(5).write(300);
        world.run(50);
        if (ms < 4000) continue;
        const [first, ...others] = [5, 6, 7].map((n) => ({ ...forecast(world.state(n)), budget: null }));
        expect(others).to.deep.equal([first, first]);
        expect(first?.hosts[0]).to.include({ kind: 'masterReplaced', master: S(successor), stop: null });
      }
    });
  }

  it('predicts nothing before the first group state', () => {
    const lab = new Lab({ record: recordOf({ groupState: null }) });
    expect(forecast(lab.state)).to.deep.equal({ servers: [], hosts: [], budget: null });
  });

  it('does not modify the state', () => {
    const { state } = Lab.healthy();
    const before = structuredClone({ ...state, config: null });
    forecast(state);
    expect({ ...state, config: null }).to.deep.equal(before);
  });
});

function begin(options: WorldOptions, trouble: (world: World) => void): World {
  const world = new World({
    settings: { lease, minHealthyReplicas: null },
    prepare: ({ servers }) => {
      if (servers.size < 3) return;
      for (const server of servers.values()) Object.assign(server, { replicaRule: { minReplicas: 1, withinMs: 1000 } });
    },
    ...options,
  });
  world.run(3000);
  trouble(world);
  world.run(3000);
  return world;
}

/** Loses a host, and compares what follows with what the monitor on `asked` has reported. */
function check(world: World, lost: number, asked: number): void {
  if (world.host(asked).state === null) return;
  const { hosts, budget } = forecast(world.state(asked));
  const predicted = hosts.find(({ host }) => host === `10.0.0.${lost}`);
  const expected = predicted === undefined ? [] : writableAfter(predicted);
  const writable = (): readonly ServerId[] => writableServers(world).filter((server) => server !== S(lost));
  world.network.cut(lost);
  if (predicted?.kind === 'masterReplaced' && predicted.stop === null) {
    const maxMs = Object.values(budget ?? {}).reduce((sum: number, ms) => sum + (ms ?? 0), 0);
    world.runUntil('a new master within the budget', () => writable().includes(predicted.master), maxMs);
  }
  world.run(6000);
  expect(writable(), `${lost} is lost, ${asked} said ${JSON.stringify(predicted)}`).to.deep.equal(expected);
}

function writableAfter(loss: HostLoss): readonly ServerId[] {
  const master = 'master' in loss ? loss.master : null;
  return master === null || ('stop' in loss && loss.stop !== null) ? [] : [master];
}
