import { expect } from 'chai';
import { inspect, isReadyForRestart, priorityOf, type Effect, type Input } from '../../../../sentinel/index.js';
import { agreedMaster, isHealthy, writableServers } from '../../../../tools/simulator/model/group-health.js';
import { World } from '../../../../tools/simulator/world/world.js';
import { Lab, M, S, heartbeatOf, viewOf } from '../../../kit/worlds/lab.js';

const settings = { downAfterMs: 5000, lease: { lengthMs: 5000, marginMs: 500 } };
const HOSTS = [5, 6, 7];

/** A healthy group that sleeps on all monitors. Each has `others` more groups. */
function asleep(others = 0): { world: World; count: (ms: number) => Readonly<Record<string, number>> } {
  const counts = new Map<string, number>();
  const nameOf = (effect: Effect): string =>
    effect.kind === 'send' ? effect.message.kind : effect.kind === 'probe' ? effect.depth : effect.kind;
  const onEffect = (_: unknown, effect: Effect): boolean =>
    Boolean(counts.set(nameOf(effect), (counts.get(nameOf(effect)) ?? 0) + 1));
  const world = new World({ settings, onEffect });
  for (const { groups } of HOSTS.map((n) => world.state(n).liveness))
    for (let n = 0; n < others; n++) groups.set(`other ${n}`, { heartbeatMs: 1000, tiltTriggerMs: 2000 });
  world.run(12_000);
  expect(phases(world)).to.deep.equal(['asleep', 'asleep', 'asleep']);
  const count = (ms: number) => {
    counts.clear();
    world.run(ms);
    return Object.fromEntries(counts);
  };
  return { world, count };
}

function phases(world: World, hosts = HOSTS): readonly string[] {
  return hosts.map((n) => world.state(n).sleep.phase);
}

describe('a group in which nothing changes', () => {
  it('sends no message, writes nothing and takes no full step, and keeps its lease', () => {
    const { world, count } = asleep();
    const lastSteps = (): readonly number[] => HOSTS.map((n) => world.state(n).lasting.checkedAtMs);
    const before = lastSteps();
    expect(count(60_000)).to.deep.equal({ linkHeartbeat: 360, linkAck: 360, report: 432, ping: 192 });
    expect(lastSteps()).to.deep.equal(before);
    expect(isHealthy(world)).to.equal(true);
  });

  it('replaces a master within 600 ms after down_after, whenever its host is cut off', () => {
    for (let phaseMs = 0; phaseMs < 1250; phaseMs += 100) {
      const { world } = asleep(1);
      world.run(phaseMs);
      world.network.cut(5);
      expect(world.runUntil('a new master', () => world.server(6).role === 'master')).to.be.within(4990, 5600);
    }
  });

  it('does not ping the master between the rounds beside a few other groups', () => {
    expect(asleep(3).count(60_000)).not.to.have.property('ping');
  });

  it('pings only its local server and the master, and asks for few reports, beside many other groups', () => {
    const { world, count } = asleep(999);
    // Three monitors, 48 rounds, and a report in every eighth. The replicas' monitors ping once in between.
    expect(count(60_000)).to.include({ report: 3 * 3 * 6, ping: 42 + 2 * 2 * 6 });
    expect(isHealthy(world)).to.equal(true);
  });

  it('saves the position of a master that takes writes, but not the few bytes of an idle one', () => {
    const { world, count } = asleep();
    world.write(world.server(5), 14);
    expect(count(10_000)).not.to.have.property('persist');
    world.write(world.server(5), 500);
    expect(count(10_000)).to.include({ persist: 3 });
    expect(phases(world)).to.deep.equal(['asleep', 'asleep', 'asleep']);
  });

  it('sleeps again while a host stays away, and wakes when it returns', () => {
    const { world, count } = asleep(999);
    world.network.cut(5);
    world.run(50_000);
    expect(phases(world, [6, 7])).to.deep.equal(['asleep', 'asleep']);
    expect(writableServers(world)).to.deep.equal([S(6)]);
    world.heal();
    world.runUntil('a healthy group', () => isHealthy(world), 12_000);
    world.run(12_000);
    expect(count(5000)).not.to.have.property('heartbeat');
  });

  for (const [what, withinMs, fail] of [
    ['exits', 50, (world: World) => world.killServer(5)],
    // Its fence, which takes 300 ms, begins only once a quorum finds it down.
    ['hangs', 5000 + 1250 + 1250 + 500 + 300, (world: World) => void (world.server(5).isHung = true)],
    ['is cut off with its host', 5000 + 1100 + 1250 + 100, (world: World) => world.network.cut(5)],
    ['is reachable only from its own host', 5000 + 5000 + 100, (world: World) => world.network.closePort(5)],
  ] as const) {
    it(`replaces a master that ${what}, beside many other groups`, () => {
      const { world } = asleep(999);
      fail(world);
      expect(world.runUntil('a new master', () => world.server(6).role === 'master')).to.be.at.most(withinMs);
    });
  }

  it('keeps its master when all hosts were cut off from each other, beside many other groups', () => {
    for (const cutMs of [20_000, 23_000, 24_000, 25_000, 26_000]) {
      const { world } = asleep(999);
      for (const n of HOSTS) world.network.cut(n);
      world.run(cutMs);
      world.heal();
      world.runUntil('a healthy group', () => isHealthy(world), 5000);
      expect(agreedMaster(world)).to.equal(S(5));
    }
  });

  it('shows a change of a remote replica as soon as its local monitor has seen it', () => {
    const { world } = asleep(999);
    world.killServer(7);
    world.run(30_000);
    world.server(7).restart();
    world.run(1500);
    expect(inspect(world.state(6)).servers.map(({ isSdown }) => isSdown)).to.deep.equal([false, false, false]);
  });

  it('ends a pause on time', () => {
    const { world } = asleep(999);
    world.request(5, 'p', { kind: 'pause', pause: { forMs: 25_000, untilUnixMs: world.now + 25_000, reason: 'test' } });
    world.run(20_000);
    expect(phases(world)).to.deep.equal(['asleep', 'asleep', 'asleep']);
    world.run(5500);
    expect(world.log.filter((line) => line.includes('pause-ended'))).to.have.length(3);
    expect(agreedMaster(world)).to.equal(S(5));
  });
});

describe('a monitor of many groups that is short of CPU time', () => {
  const lengthMs = (world: World): number | undefined => world.state(5).lease.request?.lengthMs;
  /** Delays its ticks by this much, which is too little for a suspension. */
  const starve = (world: World, lateMs: number, forMs: number): void => {
    for (let ms = 0; ms < forMs; ms += 250 + lateMs) {
      world.pause(5);
      world.run(250 + lateMs);
      world.wake(5);
      world.run(1);
    }
  };

  it('lengthens its leases in one move, and keeps them until no monitor has been busy for a while', () => {
    const { world } = asleep(299);
    starve(world, 110, 6000);
    expect(lengthMs(world)).to.equal(9766);
    starve(world, 30, 60_000);
    world.run(15_000);
    expect(lengthMs(world)).to.equal(9766);
    world.run(10_000);
    expect(lengthMs(world)).to.equal(5000);
    expect(world.log.filter((line) => line.includes('writes-refused'))).to.deep.equal([]);
  });

  it('asks for leases that grow gradually with the number of its groups', () => {
    const lengthsMs = [0, 10, 19, 20, 21].map((others) => {
      const { world } = asleep(others);
      starve(world, 110, 6000);
      return lengthMs(world);
    });
    expect(lengthsMs).to.deep.equal([6250, 7813, 9766, 9766, 9766]);
  });

  it('keeps the masters of 3,000 groups through a stall of twice the configured lease', () => {
    const { world } = asleep(2999);
    starve(world, 110, 6000);
    const before = world.log.length;
    world.pause(5);
    world.run(10_000);
    world.wake(5);
    world.run(10_000);
    expect(world.log.slice(before).filter((line) => line.includes('server-fenced'))).to.deep.equal([]);
  });

  it('keeps its masters, whereas a monitor of one group switches over', () => {
    const masters = [299, 0].map((others) => {
      const { world } = asleep(others);
      starve(world, 300, 20_000);
      return agreedMaster(world);
    });
    expect(masters).to.deep.equal([S(5), S(6)]);
  });

  it('wakes no group after a stall that the leases outlast', () => {
    const { world, count } = asleep(299);
    for (const [n, stallMs] of [
      [5, 1800],
      [5, 2400],
      [6, 2400],
    ] as const) {
      world.runUntil('a heartbeat', () => world.state(5).lease.heldUntilMs - world.now > 4400);
      world.pause(n);
      world.run(stallMs);
      world.wake(n);
      expect(count(10_000)).not.to.have.any.keys('heartbeat', 'event');
    }
  });

  it('still asks for reports, but for fewer, while its rounds are late', () => {
    const { world, count } = asleep(299);
    for (const { liveness } of HOSTS.map((n) => world.state(n)))
      liveness.load = { ...liveness.load, postponedMs: 2500 };
    expect(count(100_000).report).to.be.within(3 * 3 * 2, 3 * 3 * 3);
  });
});

describe('a monitor that is about to restart', () => {
  const leftMs = (world: World): number => world.state(5).lease.heldUntilMs - world.state(5).now;

  it('gets a lease that outlasts the start of many groups, and a normal one afterwards', () => {
    const { world } = asleep(99);
    expect([5, 6].map((n) => isReadyForRestart(world.state(n)))).to.deep.equal([false, true]);
    for (let n = 0; n < 2; n++) {
      world.feed(5, { kind: 'restarting' });
      world.run(100);
    }
    expect(isReadyForRestart(world.state(5))).to.equal(true);
    expect(leftMs(world)).to.be.within(10_000, 20_000);
    world.kill(5);
    world.run(8000);
    world.start(5);
    world.run(60_000);
    expect([agreedMaster(world), isHealthy(world), phases(world)]).to.deep.equal([
      S(5),
      true,
      ['asleep', 'asleep', 'asleep'],
    ]);
    expect(leftMs(world)).to.be.below(5000);
  });

  it('needs no longer lease for a few groups', () => {
    const { world } = asleep(3);
    world.feed(5, { kind: 'restarting' });
    expect([isReadyForRestart(world.state(5)), world.state(5).lease.request?.lengthMs]).to.deep.equal([true, 5000]);
  });
});

describe('the priority of a step', () => {
  const from5 = (message: Extract<Input, { kind: 'received' }>['message']): Input => ({
    kind: 'received',
    from: M(5),
    message,
  });
  const granted = { lease: { lengthMs: 5000, grantedBy: [M(6)] } };
  let world: World;
  before(() => void ({ world } = asleep()));

  for (const [priority, what, n, input, laterMs] of [
    ['routine', 'a round of probes', 6, null, 0],
    ['routine', 'a heartbeat about a working master', 6, from5(heartbeatOf(granted)), 0],
    ['news', 'a response', 6, { kind: 'probed', server: S(5), result: { kind: 'alive' } }, 0],
    ['news', 'a silent peer', 6, null, 4000],
    ['news', 'a suspected master', 6, from5(heartbeatOf({ views: [viewOf(S(5), { evidence: 'silent' })] })), 0],
    ['change', 'a request for a lease', 6, from5(heartbeatOf({ lease: { lengthMs: 5000 } })), 0],
    [
      'change',
      'a vote request',
      6,
      from5({ kind: 'voteRequest', epoch: heartbeatOf().promised, purpose: 'failover', groupState: null }),
      0,
    ],
    ['fence', 'the end of the lease', 5, null, 4000],
  ] as const) {
    it(`is "${priority}" for ${what}`, () => {
      expect(priorityOf(world.state(n), input, world.now + laterMs)).to.equal(priority);
    });
  }

  it('is "fence" for a master of an earlier run once the time for its first lease is over', () => {
    const { state } = Lab.healthy({ self: 5, settings });
    expect([600, 5100].map((now) => priorityOf(state, null, now))).to.deep.equal(['news', 'fence']);
  });
});
