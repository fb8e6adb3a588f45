import { expect } from 'chai';
import { acknowledgementsStep } from '../../../../sentinel/synchronous/acknowledgements.js';
import { watchCommits } from '../../../../tools/simulator/checkers/acknowledged-writes.js';
import { agreedMaster, isHealthy } from '../../../../tools/simulator/model/group-health.js';
import { startClients } from '../../../../tools/simulator/world/clients.js';
import { startAgents } from '../../../../tools/simulator/world/synchronous-replication.js';
import { World } from '../../../../tools/simulator/world/world.js';
import { E, Lab, S, groupStateOf, recordOf } from '../../../kit/worlds/lab.js';
import { restartMonitors, switchOverTo6 } from '../../../kit/worlds/world-steps.js';

const FAR_BEHIND = 1_000_000;

describe('a change of acknowledgements', () => {
  for (const [from, to, steps] of [
    [0, 1, ['1/0', '1/1']],
    [0, 2, ['2/0', '2/2']],
    [1, 2, ['2/1', '2/2']],
    [2, 1, ['2/1', '1/1']],
    [2, 0, ['2/0', '0/0']],
    [1, 0, ['1/0', '0/0']],
  ] as const) {
    it(`from ${from} to ${to} goes through required/guaranteed ${steps.join(' and ')}, and never fences`, () => {
      const { world, seen } = syncWorld(from);
      world.log.length = 0;
      configure(world, to);
      world.run(4000);
      expect([...seen]).to.deep.equal([`${from}/${from}`, ...steps]);
      expect(world.server(5).waitsFor).to.equal(to);
      expect(world.log.filter((line) => /\bfence/.test(line))).to.deep.equal([]);
    });
  }

  for (const phase of ['looking', 'campaigning', 'recording']) {
    it(`delays a switchover that is requested in the state ${phase}, and does not refuse it`, () => {
      const { world, seen } = syncWorld(0);
      // A monitor that still leads needs no election.
      restartMonitors(world, 5);
      world.run(1500);
      configure(world, 1);
      world.runUntil(phase, () => world.state(5).leadership.state === phase);
      switchOverTo6(world);
      world.run(4000);
      expect(agreedMaster(world), world.answers.get('move')?.text).to.equal(S(6));
      expect([...seen].at(-1)).to.equal('1/1');
    });
  }

  it('is made only by the master’s local monitor', () => {
    const { world, seen } = syncWorld(1);
    for (const n of [6, 7]) world.reconfigure(n, { acknowledgements: 0 });
    world.run(2000);
    expect([...seen]).to.deep.equal(['1/1']);
  });

  for (const [from, to, lagging] of [
    [1, 2, [7]],
    [0, 1, [6, 7]],
  ] as const) {
    it(`from ${from} to ${to} is not guaranteed while too many replicas lag`, () => {
      const { world, seen } = syncWorld(from);
      for (const n of lagging) world.server(n).lagBytes = FAR_BEHIND;
      configure(world, to);
      world.run(5000);
      expect([...seen].at(-1)).to.equal(`${to}/${from}`);
      world.server(7).lagBytes = 0;
      world.runUntil('the raise is complete', () => seen.has(`${to}/${to}`));
    });
  }

  it('is not guaranteed while the master does not wait for the new number', () => {
    const { world, seen } = syncWorld(1);
    Object.defineProperty(world.server(5), 'waitsFor', { get: () => 1, set: () => {} });
    configure(world, 2);
    world.run(4000);
    expect([...seen].at(-1)).to.equal('2/1');
  });

  it('is completed by the successor if the master is lost in between', () => {
    const { world, seen } = syncWorld(1);
    configure(world, 2);
    world.runUntil('the raise begins', () => seen.has('2/1'));
    world.killServer(5);
    world.runUntil('there is a new master', () => ![null, S(5)].includes(agreedMaster(world)));
    expect(seen.has('2/2')).to.equal(false);
    world.server(5).restart();
    world.runUntil('the raise is complete', () => seen.has('2/2'));
  });

  it('lowers the required number in two writes, even if the guaranteed one is lower still', () => {
    const groupState = groupStateOf({ acknowledgements: { required: 3, guaranteed: 1 } });
    const { state } = new Lab({ self: 5, record: recordOf({ groupState }), settings: { acknowledgements: 2 } });
    expect(acknowledgementsStep(state)).to.deep.equal({
      proposed: { acknowledgements: { required: 3, guaranteed: 1 } },
      decided: { acknowledgements: { required: 2, guaranteed: 1 } },
    });
  });

  it('before the first group state guarantees no more than the master has waited for', () => {
    const world = new World({
      settings: { ...SETTINGS, acknowledgements: 2 },
      prepare: (each) => startAgents(each, 1),
    });
    world.runUntil('a group state', () => world.state(5).record.groupState !== null);
    expect(world.state(5).record.groupState?.acknowledgements).to.deep.equal({ required: 2, guaranteed: 1 });
  });

  it('that a successor’s monitor has missed delays the promotion until it has the plan', () => {
    const lab = Lab.healthy({ self: 6, settings: { acknowledgements: 1, actsFrom: 'own-host' } }).pass(300);
    const heard = { seq: lab.state.liveness.seq, agoMs: 0 };
    const action = { kind: 'promote', server: S(6), isReturn: false } as const;
    const request = { kind: 'actionRequest', epoch: E(9), seq: 1, heard, withinMs: 1000, action } as const;
    expect(lab.hear(7, request).wanted('performFor')).to.have.length(0);
    const groupState = groupStateOf({ epoch: E(9), version: 9, phase: 'promoting', target: S(6) });
    expect(lab.learn(7, groupState).hear(7, request).wanted('performFor')).to.have.length(1);
  });
});

const SETTINGS = { actsFrom: 'own-host' } as const;

/** `seen` has the numbers of every group state that host 6 has stored. */
function syncWorld(acknowledgements: number): { world: World; seen: Set<string> } {
  const seen = new Set<string>();
  const world = new World({
    settings: { ...SETTINGS, acknowledgements },
    watch: [
      watchCommits,
      () => ({
        onStored: ({ n }, { groupState }) => {
          const numbers = groupState?.acknowledgements;
          if (n === 6 && numbers !== undefined) seen.add(`${numbers.required}/${numbers.guaranteed}`);
        },
      }),
    ],
  });
  startAgents(world, acknowledgements);
  startClients(world, 100);
  world.runUntil('a healthy group', () => isHealthy(world));
  world.run(500);
  return { world, seen };
}

function configure(world: World, acknowledgements: number): void {
  for (const { n } of world.hosts.values()) world.reconfigure(n, { acknowledgements });
}
