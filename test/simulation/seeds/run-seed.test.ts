import { expect } from 'chai';
import { runSeed } from '../../../tools/simulator/run-seed.js';
import { drawScenario, type ScenarioOptions } from '../../../tools/simulator/scenario/scenario.js';
import { bySuite } from '../../kit/sweeps.js';
import { ANY_WORLD } from '../../kit/worlds/any-world.js';

const MEMBERS = { hasMemberChanges: true };
const MIXED = { isMixed: true };

describe('a simulated world', () => {
  // The suite `seeds` tries thousands.
  for (const [name, worlds, seeds] of [
    ['the guard process', {}, 8],
    ['the watchdog switched off', { fence: 'off' }, 6],
    ['arbiters', { hasArbiters: true }, 5],
    ['synchronous commits', { monitors: 3, isSynchronous: true }, 2],
    ['synchronous commits and membership changes', { monitors: 3, isSynchronous: true, hasMemberChanges: true }, 2],
    ['changing settings', { monitors: 3, hasSettingsChanges: true }, 2],
    ['synchronous commits and changing settings', { monitors: 3, isSynchronous: true, hasSettingsChanges: true }, 2],
    ['pauses, drains and other policies', { monitors: 3, hasPolicies: true }, 2],
    ['fencing tokens', { monitors: 3, hasTokens: true }, 2],
    ['large data', { monitors: 3, hasLargeData: true }, 2],
    ['a fixed master', { hasFixedMaster: true }, 2],
    ['the packet filter', { monitors: 3, fence: 'filter' }, 3],
    ['power fencing', { monitors: 3, fence: 'power' }, 3],
    ['a reset', { monitors: 3, hasReset: true }, 4],
    ['upgrades and downgrades', { hasUpgrades: true }, 8],
    ['two groups', { monitors: 3, groups: 2 }, 3],
    ['seven monitors', { monitors: 7 }, 3],
  ] as const) {
    it(`violates no rule with ${name}, and recovers`, () => {
      for (let seed = 1; seed <= bySuite({ short: 1, long: seeds }); seed++) expectNoViolation(seed, worlds);
    });
  }

  it('violates no rule in worlds that once exposed a bug @long', () => {
    for (const seed of [220_000_584, 930_001_977, 930_002_698, 930_003_591, 930_006_578]) expectNoViolation(seed, {});
    expectNoViolation(202_001_079, { hasMemberChanges: true });
    for (const seed of [6, 37]) expectNoViolation(seed, { monitors: 3, hasLargeData: true });
  });

  for (const [seed, worlds, what] of [
    [612_265_855, MEMBERS, 'an old master without a local monitor returns during a membership change'],
    [612_267_545, MEMBERS, 'a local monitor starts beside a master that hangs'],
    [612_254_301, MEMBERS, 'the only voter crashes while it adds a second one'],
    [612_268_916, {}, 'the master dies soon after an election on slow disks'],
    [813_001_706, {}, 'the local monitor of the best replica has only just started'],
    [813_001_710, {}, 'two candidates split the votes on slow links'],
    [813_007_952, {}, 'many heartbeats are sent before the first echo comes'],
    [815_000_479, {}, 'a master without its monitor is cut off while a switchover is rolled back'],
    [815_000_663, {}, 'a local monitor has not heard that its server was promoted'],
    [815_002_982, {}, 'the best replica was cut off until a moment ago'],
    [815_004_844, { hasLocalActions: true }, 'links get fast again after lost elections'],
    [817_001_826, {}, 'a host is paused while its master is demoted'],
    [817_012_562, {}, 'a master that looks empty has no successor for some time'],
    [
      817_016_574,
      { hasLocalActions: true },
      'a master without its monitor returns, and only its local monitor could correct it',
    ],
    [817_009_399, {}, 'a restarted voter may have promised a long lease'],
    [817_009_546, {}, 'a local monitor starts beside a replaced master that hangs'],
    [817_016_861, MEMBERS, 'an old master wakes up while the disk of a voter is full'],
    [817_018_542, {}, 'the last report of a new master is from a lineage that it has left'],
    [
      901_004_321,
      MEMBERS,
      'the replica with the most data has lost its link long ago, and the other one was restarted',
    ],
    [901_010_680, {}, 'a replica follows before the old master that has the same writes'],
    [901_013_790, {}, 'one monitor has longer timeouts than the others, and all disks are very slow'],
    [
      902_011_177,
      { hasArbiters: true },
      'the monitor beside the only replica was overloaded, and another one has exited',
    ],
    [903_001_406, {}, 'the local monitor has lost its file, and its master does not remember its lineage'],
    [903_001_985, MEMBERS, 'a single voter adds two hosts right after each other'],
    [903_018_176, {}, 'a request waits on a monitor that is writing its vote to a very slow disk'],
    [903_013_235, MEMBERS, 'the only voter adds a host, and then gets an old group state from a removed one'],
    [906_000_185, MEMBERS, 'only the new host remembers that it is being added'],
    [908_000_515, MEMBERS, 'neither the only voter nor a removed host remembers the new one'],
    [26_212_468, MIXED, 'the link of the only local monitor that is not drained has just become slow'],
    [26_213_338, MIXED, 'the quorum is 1, and a monitor was cut off from the master twice before it crashes'],
    [27_001_109, MIXED, 'the master refuses writes, and the only replica could not be unfenced earlier'],
    [27_102_926, MIXED, 'the only voter loses its disk, with a group state that nobody else has stored'],
    [28_000_987, MIXED, 'an operator asks a monitor that reaches the local monitor only a moment later'],
    [28_000_660, MIXED, 'the reply of the local monitor that has promoted its server is lost'],
    [28_114_651, MIXED, 'an old master restarts after its successor has lost power and its data'],
    [28_113_007, MIXED, 'an old request still waits on a monitor during a switchover'],
    [28_107_139, MIXED, 'a switchover starts just after the monitor of a replica has exited'],
    [28_112_920, MIXED, 'a synchronous group loses the monitor of a replica, and then its master'],
    [28_203_670, MIXED, 'the monitor of a witness has a full disk, and then the master is cut off'],
    [28_216_646, MIXED, 'one of two servers wakes up as a master, without its monitor or a watchdog'],
    [28_306_597, MIXED, 'a successor loses its monitor and hangs before it is unfenced'],
    [28_104_838, MIXED, 'the third loss of a master ends the wait for `confirm_delay`'],
    [28_117_800, MIXED, 'the best replica was too slow to be unfenced earlier'],
    [504_136_515, MIXED, 'the hold of a switchover expires while its leader has a backlog'],
    [504_136_650, MIXED, 'a master hangs soon after its predecessor did'],
    [614_000_144, MIXED, 'a paused host reconnects, and acknowledges old heartbeats'],
    [506_597_439, MIXED, 'the replica with the most writes joins a moment before the election'],
    [259_239_318, MIXED, 'a fixed master restarts with old data while its monitor is suspended'],
    [506_598_732, MIXED, 'a paused host stays silent after its link has changed, and acknowledges old heartbeats'],
    [83_896_289, MIXED, 'a slow server executes a late promotion, and is suspended after the last fault'],
    [83_896_491, MIXED, 'a master is suspended, and the leader that is elected finds no successor'],
    [700_101_309, MIXED, 'the host of the leader is paused just after it has demoted its master'],
    [1_042_710_352, MIXED, 'only the local monitor of a hung master does not know that the replica is too far behind'],
    [700_104_342, MIXED, 'the monitor of a synchronous master loses its disk, and hears only a removed host'],
    [35_025_978, MIXED, 'a sole voter stores the plan of a switchover after the other monitor has died'],
    [830_000_478, MIXED, 'a sole voter dies while it stores the plan of a switchover'],
    [830_001_059, MIXED, 'the only peer sends one impossible epoch, and is then cut off'],
    [830_001_735, MIXED, 'a voter withdraws as it acknowledges a heartbeat, and the withdrawal is lost'],
    [1_957_562_502, MIXED, 'a monitor that has lost its disk dies again before it has stored the group state'],
    [43_008_554, MIXED, 'a monitor restarts soon after a slow link has lengthened the lease'],
    [43_009_933, MIXED, 'a master is lost before its first write, and only drained hosts have its data'],
    [45_004_840, MIXED, 'only a monitor that is not first in line can roll an unfinished failover back'],
    [45_006_774, MIXED, 'the voters grant a raised lease at different times, around an election'],
    [45_009_328, MIXED, 'a monitor restarts beside a master that is slower than the timeout of an action'],
    [45_009_743, MIXED, 'the rival with the lower address is second in line after a split vote'],
    [47_009_898, MIXED, 'the monitor of a new fixed master dies before its sole vote is on disk'],
    [47_019_230, MIXED, 'the best server for a forced promotion is being removed'],
    [47_019_963, MIXED, 'a voter loses its disk, and then its candidate dies before the epoch is on disk'],
    [47_007_840, MIXED, 'the monitor of the best replica starts during the election'],
    [47_010_803, MIXED, 'a switchover is rolled back to a suspended master'],
    [47_011_933, MIXED, 'a master that looks empty is closed to all monitors but its own'],
    [47_017_079, MIXED, 'a fault of 5 ms costs both remaining monitors a probe of the master'],
    [48_500_067, MIXED, 'a hung server is killed while a probe from a slow link waits for it'],
    [50_005_890, MIXED, 'a master is replaced before any other monitor has seen it'],
    [51_001_560, MIXED, 'one of 100 masters hangs, and the reports of its replicas are old'],
    [52_014_216, MIXED, 'a monitor restarts with a longer lease, and gets the reply to a request of its last run'],
    [54_005_588, MIXED, 'a monitor restarts just as a busy peer becomes idle'],
    [54_011_903, MIXED, 'a voter loses its disk, which alone had the length of a raised lease'],
    [908_000_582, {}, 'only one monitor remembers the lineage that the master has left'],
    [908_002_142, {}, 'the monitor of a replica has an old high-water mark, and the others accept the master'],
  ] as const) {
    it(`violates no rule when ${what} @long`, () => expectNoViolation(seed, worlds));
  }

  it('violates no rule when a rollback ends while a membership change is unfinished', () => {
    expectNoViolation(504_136_359, MIXED);
  });

  it('violates no rule when a monitor hears from its peers that the replicas follow a new master', () => {
    expectNoViolation(8, MIXED);
  });

  it('waits out a lease that a slow link has lengthened, if the master and its monitor restart @long', () => {
    const faults = [
      { fault: { kind: 'slowLink', n: 5, m: 6, ms: 3000 }, thenMs: 60_000 },
      { fault: { kind: 'heal' }, thenMs: 100 },
      { fault: { kind: 'killMonitor', n: 5 }, thenMs: 0 },
      { fault: { kind: 'killServer', n: 5 }, thenMs: 0 },
      { fault: { kind: 'restartEmpty', n: 5 }, thenMs: 0 },
    ] as const;
    const scenario = drawScenario(43_008_554, { ...ANY_WORLD, ...MIXED });
    const { violation, failovers, excused } = runSeed({ ...scenario, faults, persistentFault: null });
    expect({ violation, failovers }).to.deep.equal({ violation: null, failovers: 1 });
    expect(excused).to.have.keys('recovery/extended-timeout');
  });

  it('is deterministic', () => {
    for (const seed of [3, 14]) {
      const [first, second] = [0, 1].map(() => runSeed(drawScenario(seed, ANY_WORLD), { isLogged: true }));
      expect(second).to.deep.equal(first);
      expect(first?.log.length).to.be.above(20);
    }
  });

  it('is not changed by logging', () => {
    const { log: _log, ...silent } = runSeed(drawScenario(3, ANY_WORLD));
    expect(runSeed(drawScenario(3, ANY_WORLD), { isLogged: true })).to.deep.include(silent);
  });

  it('has failovers and acknowledged writes @long', () => {
    const results = [1, 2, 3, 4, 5, 6].map((seed) => runSeed(drawScenario(seed, ANY_WORLD)));
    expect(results.reduce((sum, { failovers }) => sum + failovers, 0)).to.be.above(0);
    expect(results.reduce((sum, { acknowledged }) => sum + acknowledged, 0)).to.be.above(100);
  });
});

function expectNoViolation(seed: number, worlds: Partial<ScenarioOptions>): void {
  const { violation } = runSeed(drawScenario(seed, { ...ANY_WORLD, ...worlds }));
  expect(violation, `seed ${seed} ${JSON.stringify(worlds)}`).to.equal(null);
}
