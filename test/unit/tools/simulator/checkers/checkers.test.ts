import { expect } from 'chai';
import type { DurableRecord, Effect, GroupState } from '../../../../../sentinel/index.js';
import { unpersistedPromise } from '../../../../../tools/simulator/checkers/durability.js';
import { Ledger, watchCommits } from '../../../../../tools/simulator/checkers/acknowledged-writes.js';
import { watchElections } from '../../../../../tools/simulator/checkers/elections.js';
import { watchLateActions } from '../../../../../tools/simulator/checkers/late-actions.js';
import { watchLeases } from '../../../../../tools/simulator/checkers/leases.js';
import { watchNeedlessFailovers } from '../../../../../tools/simulator/checkers/needless-failover.js';
import { watchWriters } from '../../../../../tools/simulator/checkers/one-writer.js';
import { watchPromotions } from '../../../../../tools/simulator/checkers/promotions.js';
import { watchSuccessors } from '../../../../../tools/simulator/checkers/successor.js';
import { watchDivergedWrites } from '../../../../../tools/simulator/checkers/diverged-writes.js';
import { perform, type ModelAction } from '../../../../../tools/simulator/model/model-server.js';
import type { Host } from '../../../../../tools/simulator/model/host.js';
import type { Observer } from '../../../../../tools/simulator/model/cluster.js';
import { World, type WorldOptions } from '../../../../../tools/simulator/world/world.js';
import { E, M, S, heartbeatOf, recordOf, groupStateOf, voteOf } from '../../../../kit/worlds/lab.js';

const lease = { lengthMs: 1000, marginMs: 100 };

describe('the election checker', () => {
  it('detects a decreasing epoch', () => {
    const { watch, host } = onElections();
    watch.onStored?.(host(5), recordOf({ promised: E(2), votedFor: M(5) }));
    expect(() => watch.onStored?.(host(5), recordOf({ promised: E(1) }))).to.throw('went back from epoch 2 to 1');
  });

  it('detects an epoch without a candidate', () => {
    const { watch, host } = onElections();
    expect(() => watch.onStored?.(host(6), recordOf({ promised: E(7), votedFor: null }))).to.throw(
      'never had a candidate',
    );
  });

  it('detects two votes of one voter in an epoch, on its disk or in its messages', () => {
    const { watch, host } = onElections();
    watch.onStored?.(host(5), recordOf({ promised: E(2), votedFor: M(5) }));
    expect(() => watch.onEffect?.(host(5), { kind: 'send', to: M(6), message: voteOf(E(2)) })).to.throw('voted for');
  });

  it('detects a leader without a majority, and two different group states with the same version', () => {
    const { watch, host } = onElections();
    const event = { kind: 'leaderElected', epoch: E(2), atUnixMs: 0, version: null, master: null } as const;
    const elect = (disk: DurableRecord) => () => watch.onEffect?.({ ...host(5), disk }, { kind: 'event', event });
    expect(elect(recordOf({ promised: E(1) }))).to.throw('before its own vote is on disk');
    expect(elect(recordOf({ promised: E(2), votedFor: M(5) }))).to.throw('with 0 votes');
    watch.onStored?.(host(5), recordOf({ promised: E(1), votedFor: M(5) }));
    const other = recordOf({ votedFor: M(5), groupState: groupStateOf({ master: S(6) }) });
    expect(() => watch.onStored?.(host(6), other)).to.throw('two different group states have version 1/1');
  });

  it('forgets a group state only with the state of the one monitor that has stored it', () => {
    const replaceAfter = (holders: readonly number[]) => () => {
      const { watch, host } = onElections();
      for (const n of holders) watch.onStored?.(host(n), recordOf({ votedFor: M(5) }));
      watch.onStateLost?.(host(5));
      watch.onStored?.(host(5), recordOf({ votedFor: M(5), groupState: groupStateOf({ master: S(6) }) }));
    };
    expect(replaceAfter([5])).to.not.throw();
    expect(replaceAfter([5, 6])).to.throw('two different group states have version 1/1');
  });
});

describe('the commit checker, after a group state that guarantees no acknowledgement,', () => {
  function loseCommit(asked: number): void {
    const world = new World({ settings: { acknowledgements: 1 } });
    const watch = watchCommits(world);
    const store = (version: number, guaranteed: number) => {
      const groupState = groupStateOf({ version, acknowledgements: { required: 1, guaranteed } });
      watch.onStored?.(world.host(5), recordOf({ groupState }));
    };
    world.reconfigure(5, { acknowledgements: asked });
    store(1, 1);
    store(2, 0);
    watch.onCommit?.(world.server(6), { lineage: 'elsewhere', offset: 100 });
  }

  it('accepts a lost commit if an operator has asked for none', () => {
    expect(() => loseCommit(0)).not.to.throw();
  });

  it('detects it otherwise', () => {
    expect(() => loseCommit(2)).to.throw('is missing acknowledged commits');
  });
});

describe('the late action checker', () => {
  const action = { kind: 'follow', server: S(6), master: S(5), keepsClients: true } as const;
  const requester = { monitor: M(5), epoch: E(2), seq: 1 };
  const request = {
    kind: 'actionRequest',
    epoch: E(2),
    seq: 1,
    heard: { seq: 1, agoMs: 0 },
    withinMs: 100,
    action,
  } as const;
  const begin = (waitMs: number, promised: number) => () => {
    const world = new World();
    const watch = watchLateActions(world);
    watch.onEffect?.(world.host(5), { kind: 'send', to: M(6), message: request });
    world.run(waitMs);
    const disk = recordOf({ promised: E(promised) });
    watch.onEffect?.({ ...world.host(6), disk }, { kind: 'performFor', requester, action });
  };

  it('detects an action for a former leader, or for one that has timed out', () => {
    expect(begin(190, 2)).to.not.throw();
    expect(begin(10, 3)).to.throw('in epoch 2, but has promised 3');
    expect(begin(210, 2)).to.throw('which timed out 10 ms ago');
  });
});

describe('the durability checker', () => {
  const disk = recordOf({ promised: E(2), votedFor: M(6), longestLeaseMs: 500 });
  const backing = { to: M(6), disk, lengthMs: 500 };
  const newer = groupStateOf({ version: 2 });
  for (const [name, message, isTrue] of [
    ['a heartbeat of a later epoch, with a later group state', heartbeatOf({ promised: E(3), version: newer }), true],
    ['the vote that is on disk', voteOf(E(2)), true],
    ['a vote in another epoch', voteOf(E(3)), false],
    ['a refusal', voteOf(E(2), { isGranted: false, epoch: E(9) }), true],
    ['a request in a later epoch', { kind: 'voteRequest', epoch: E(3), purpose: 'change', groupState: null }, true],
    ['a write of a later group state', { kind: 'write', groupState: newer }, true],
    [
      'a confirmation of a later group state',
      { kind: 'written', epoch: E(1), version: 2, isStored: true, promised: E(2) },
      false,
    ],
    ['a promise', { kind: 'leased', seq: 1 }, true],
    ['a release', { kind: 'release', seq: 7 }, true],
  ] as const) {
    it(`${isTrue ? 'accepts' : 'refuses'} ${name}`, () => {
      expect(unpersistedPromise(message, backing) === null).to.equal(isTrue);
    });
  }

  it('refuses a promise that is longer than the one on disk, and a vote for another candidate', () => {
    expect(unpersistedPromise({ kind: 'leased', seq: 1 }, { ...backing, lengthMs: 501 })).not.to.equal(null);
    expect(unpersistedPromise(voteOf(E(2)), { ...backing, to: M(7) })).not.to.equal(null);
  });
});

/** A leader asks a voter to store a group state. */
function writeOf(groupState: GroupState): Effect {
  return { kind: 'send', to: M(7), message: { kind: 'write', groupState } };
}

describe('the promotion checker', () => {
  it('detects a promotion that is not on the disks of a majority', () => {
    const world = new World();
    const watch = watchPromotions(world);
    const plan = recordOf({ groupState: groupStateOf({ phase: 'promoting', target: S(6) }) });
    watch.onEffect?.(world.host(6), writeOf(plan.groupState ?? groupStateOf()));
    watch.onStored?.(world.host(6), plan);
    const promote = { kind: 'promote', server: S(6), isReturn: false } as const;
    expect(() => watch.onEffect?.(world.host(6), promote)).to.throw('1 of 3 disks have the plan');
    watch.onStored?.(world.host(7), plan);
    watch.onEffect?.(world.host(6), promote);
  });

  it('detects a promotion or an unfence by the monitor of another host', () => {
    const world = new World();
    const act = (action: ModelAction, by: number) => () =>
      watchPromotions(world).onAction?.(world.server(6), action, world.host(by));
    for (const action of [
      { kind: 'promote', server: S(6), isReturn: false },
      { kind: 'unfence', server: S(6) },
    ] as const) {
      expect(act(action, 6)).not.to.throw();
      expect(act(action, 7)).to.throw(`${M(7)} performs "${action.kind}" on ${S(6)}`);
    }
  });

  it('counts the voters that the plan names, not those on the slow disk of the leader', () => {
    const world = new World();
    const watch = watchPromotions(world);
    const plan = recordOf({ groupState: groupStateOf({ version: 4, phase: 'promoting', target: S(7) }) });
    const leader = { ...world.host(5), disk: recordOf({ groupState: groupStateOf({ voters: [M(5), M(6)] }) }) };
    watch.onEffect?.(leader, writeOf(plan.groupState ?? groupStateOf()));
    for (const n of [6, 7]) watch.onStored?.(world.host(n), plan);
    watch.onEffect?.(leader, { kind: 'promote', server: S(7), isReturn: false });
  });
});

describe('the successor checker', () => {
  it('detects the choice of a replica that has less data than another one', () => {
    let watch: Observer = {};
    const world = healthyWorld([(cluster) => (watch = watchSuccessors(cluster))]);
    world.server(6).lagBytes = 300;
    world.write(world.server(5), 500);
    world.run(3000);
    const choice = (n: number) => writeOf(groupStateOf({ epoch: E(n), phase: 'promoting', target: S(n) }));
    watch.onEffect?.(world.host(7), choice(7));
    expect(() => watch.onEffect?.(world.host(6), choice(6))).to.throw('10.0.0.7:6379 has more writes');
  });

  it('detects that choice after the loss of a master that has accepted no write itself', () => {
    let watch: Observer = {};
    const world = healthyWorld([(cluster) => (watch = watchSuccessors(cluster))]);
    world.server(6).lagBytes = 300;
    world.write(world.server(5), 500);
    world.run(3000);
    world.killServer(5);
    world.runUntil('a new master', () => world.server(7).isWritable);
    world.server(5).restart('before');
    world.run(5000);
    const plan = groupStateOf({ epoch: E(9), master: S(7), phase: 'promoting', target: S(6) });
    expect(() => watch.onEffect?.(world.host(6), writeOf(plan))).to.throw('10.0.0.5:6379 has more writes');
  });
});

describe('the needless failover checker', () => {
  const plan = groupStateOf({ epoch: E(2), phase: 'promoting', target: S(6) });

  it('detects a failover of a healthy master', () => {
    const { watch, host } = onNeedless();
    expect(() => watch.onEffect?.(host, writeOf(plan))).to.throw('replaces 10.0.0.5:6379, healthy for');
  });

  it('accepts a switchover that ends as a failover, also by the next leader, but no later failover', () => {
    const { watch, host, world } = onNeedless();
    watch.onEffect?.(host, writeOf(groupStateOf({ epoch: E(2), phase: 'switchover', target: S(6) })));
    watch.onEffect?.(host, writeOf({ ...plan, version: 2 }));
    watch.onEffect?.(host, writeOf({ ...plan, epoch: E(3), version: 3 }));
    watch.onEffect?.(host, writeOf(groupStateOf({ epoch: E(3), version: 4 })));
    world.run(10_000);
    expect(() => watch.onEffect?.(host, writeOf({ ...plan, epoch: E(4), version: 5 }))).to.throw('healthy for');
  });
});

describe('the diverged writes checker', () => {
  it('detects lost writes of a demoted master as soon as the server that it follows is a master', () => {
    const world = healthyWorld([watchDivergedWrites]);
    const act = (n: number, action: ModelAction): void => {
      perform(world.server(n), action);
      world.observers.onAction(world.server(n), action, world.host(n));
    };
    world.server(5).write(10);
    act(5, { kind: 'follow', server: S(5), master: S(6), keepsClients: true });
    expect(() => act(6, { kind: 'promote', server: S(6), isReturn: false })).to.throw('loses 10 bytes');
  });
});

describe('the writer and lease checkers', () => {
  it('detect two servers that accept writes, each with a local monitor', () => {
    const world = healthyWorld([watchWriters]);
    Object.assign(world.server(6), { role: 'master', isFenced: false });
    expect(() => world.run(1)).to.throw('accept writes at the same time');
  });

  it('detect a second one even if the first has lost its local monitor and its network', () => {
    const world = healthyWorld([watchWriters]);
    world.network.cut(5);
    world.kill(5);
    Object.assign(world.server(6), { role: 'master', isFenced: false });
    expect(() => world.run(1)).to.throw('accept writes at the same time');
  });

  it('excuse a disarmed master that an operator has declared stopped, but only until it has stopped', () => {
    const world = healthyWorld([watchWriters, watchLeases], { settings: { isWatchdogOff: true } });
    world.network.cut(5);
    world.kill(5);
    world.run(5000);
    expect(world.excused.counts).to.deep.equal({});
    world.request(6, 'force', { kind: 'force', server: S(6) });
    world.runUntil('a second master', () => world.server(6).isWritable);
    expect(world.excused.counts).to.have.keys('one-writer/forced-takeover', 'writes-under-lease/forced-takeover');
    world.server(5).fence(true);
    world.run(1);
    world.server(5).fence(false);
    expect(() => world.run(1)).to.throw('accept writes at the same time');
  });

  it('excuse clients that bypass the watchdog for writes without a lease, but not for a second writer', () => {
    const world = healthyWorld([watchWriters, watchLeases], { watchdog: 'bypassed' });
    world.kill(5);
    world.run(3000);
    expect(world.excused.counts).to.have.keys('writes-under-lease/watchdog-bypassed');
    world.network.cut(5);
    expect(() => world.run(5000)).to.throw('accept writes at the same time');
  });

  it('detect a missing fence where clients bypass the watchdog, if the local monitor could have fenced', () => {
    const cutOff = (...rules: readonly 'fence-before-lease-ends'[]): World => {
      const world = healthyWorld([watchLeases], { watchdog: 'bypassed', sabotage: new Set(rules) });
      world.network.cut(5);
      world.run(1500);
      return world;
    };
    expect(cutOff().excused.counts).to.deep.equal({});
    expect(() => cutOff('fence-before-lease-ends')).to.throw('no majority has promised it a lease');
  });

  for (const [holders, isAccepted] of [
    [[5], false],
    [[5, 6], true],
  ] as const) {
    it(`${isAccepted ? 'accept' : 'detect'} writes without a lease if ${holders.length} of 3 disks say that the master is disarmed`, () => {
      const world = healthyWorld([watchLeases]);
      const { record } = world.state(5);
      const stored = record.groupState ?? expect.fail();
      const groupState = { ...stored, version: stored.version + 1, isDisarmed: true } as const;
      for (const n of [5, 6, 7]) world.pause(n);
      for (const n of holders) world.host(n).disk = { ...record, groupState };
      world.server(5).guardedUntilMs = Number.POSITIVE_INFINITY;
      world.run(3000);
      if (isAccepted) world.run(1);
      else expect(() => world.run(1)).to.throw('no majority has promised it a lease');
      expect([world.server(5).isWritable, world.excused.counts]).to.deep.equal([true, {}]);
    });
  }

  it('detect a local monitor that plans to leave its server unfenced for longer than the promises last', () => {
    const world = healthyWorld([watchLeases]);
    const claim = { kind: 'claimVirtualAddress', untilMs: world.now + lease.lengthMs, timeoutMs: 300 } as const;
    expect(() => world.observers.onEffect(world.host(5), claim)).to.throw('no majority has promised it a lease');
  });

  it('detect a local monitor that still plans its fence by a former lease, once it holds the longer one', () => {
    const world = healthyWorld([watchLeases], { settings: { hasVirtualAddress: true } });
    const { fenceLeadMs } = world.state(5).periods;
    for (const n of [5, 6, 7]) world.reconfigure(n, { lease: { lengthMs: 4 * lease.lengthMs, marginMs: 400 } });
    world.run(5000);
    world.state(5).periods = { ...world.state(5).periods, fenceLeadMs };
    expect(() => world.run(5000)).to.throw('no majority has promised it a lease');
  });

  it('count the promises of the current voters, even if the disk of the local monitor still has former ones', () => {
    let watch: Observer = {};
    const world = healthyWorld([(cluster) => (watch = watchLeases(cluster))]);
    for (const n of [8, 9])
      watch.onStored?.(world.host(5), recordOf({ groupState: groupStateOf({ voters: [M(5), M(n)] }) }));
    world.run(1);
    expect(world.server(5).isWritable).to.equal(true);
  });

  it('detect a server that accepts writes without the promises of a majority', () => {
    const world = healthyWorld([watchLeases]);
    Object.assign(world.server(6), { role: 'master', isFenced: false });
    expect(() => world.run(1)).to.throw('no majority has promised it a lease');
  });
});

describe('the ledger of writes', () => {
  it('counts the writes that the master is missing, and throws if all servers had one of them', () => {
    const { world, ledger, write } = onLedger();
    write(10);
    world.run(1);
    write(10);
    expect(ledger.count(world.server(6))).to.deep.equal({ acknowledged: 2, lost: 1 });
    ledger.check(world.server(6));
    world.server(7).lose();
    expect(() => ledger.check(world.server(7))).to.throw('is missing writes that all servers had');
  });

  it('excuses the loss of writes after a server restarted empty, but no other loss', () => {
    const { world, ledger, write } = onLedger();
    write(10);
    world.run(1);
    write(10);
    world.server(7).lose();
    ledger.noteEmptyRestart(world.server(7));
    ledger.check(world.server(7));
    expect(ledger.hasEmptyRestart).to.equal(true);
    world.server(6).lose();
    expect(() => ledger.check(world.server(6))).to.throw('is missing writes that all servers had');
  });
});

function onLedger(): { world: World; ledger: Ledger; write: (bytes: number) => void } {
  const world = new World();
  const ledger = new Ledger(world);
  const write = (bytes: number): void => {
    world.server(5).write(bytes);
    ledger.observer.onWrite?.(world.server(5), bytes);
  };
  return { world, ledger, write };
}

function onElections(): { watch: ReturnType<typeof watchElections>; host: (n: number) => Host } {
  const world = new World();
  return { watch: watchElections(world), host: (n) => world.host(n) };
}

function onNeedless(): { watch: Observer; host: Host; world: World } {
  let watch: Observer = {};
  const world = healthyWorld([(cluster) => (watch = watchNeedlessFailovers(cluster))]);
  world.run(3000);
  return { watch, host: world.host(6), world };
}

function healthyWorld(watch: NonNullable<WorldOptions['watch']>, options: WorldOptions = {}): World {
  const world = new World({ ...options, settings: { lease, ...options.settings }, watch });
  world.run(3000);
  return world;
}
