import { expect } from 'chai';
import type { MonitorId } from '../../../sentinel/model/ids.js';
import {
  agreedMaster,
  hasNoChangeUnderway,
  hasOneMaster,
  isHealthy,
  summaryOf,
} from '../../../tools/simulator/model/group-health.js';
import { World } from '../../../tools/simulator/world/world.js';
import { bySuite } from '../../kit/sweeps.js';
import { LEASE_CHECKERS } from '../../kit/worlds/random-faults.js';
import { isStepOfChange } from '../../kit/worlds/world-steps.js';

/**
 * Timeout from the interruption until the remaining monitors have one writable master and a stable group state, in
 * virtual ms.
 */
const BOUND_MS = 9000;

interface Change {
  readonly name: string;
  /** How many of the four hosts are members at first. */
  readonly members: number;
  readonly kind: 'add' | 'remove';
  readonly host: number;
}

const CHANGES: readonly Change[] = [
  { name: 'adding a host', members: 3, kind: 'add', host: 8 },
  { name: 'removing a host', members: 4, kind: 'remove', host: 7 },
];

describe('a membership change interrupted before each of its effects', () => {
  for (const change of CHANGES) {
    for (const lost of [5, 6, change.host]) {
      it(`${change.name}: monitor ${lost} dies, and the change is made completely or not at all`, () => {
        const steps = play(change, lost, null);
        expect(steps, 'effects of the whole change').to.be.greaterThan(2);
        for (let step = 0; step < steps; step += bySuite({ short: 5, long: 1 })) play(change, lost, step);
      });
    }
  }
});

describe('an unfinished removal of the only server that has the data', () => {
  it('is withdrawn when an operator promotes that server by force', () => {
    const world = new World({ monitors: 4, servers: 4, settings: { quorum: null }, watch: LEASE_CHECKERS });
    for (const n of [6, 8]) world.server(n).lagBytes = 5000;
    world.run(2000);
    world.write(world.server(5), 9000);
    world.run(3000);
    const { id } = world.server(7);
    world.request(5, 'remove', { kind: 'remove', monitor: world.monitor(7), server: id });
    world.runUntil('the plan', () => world.state(5).record.groupState?.next !== null);
    world.kill(5);
    world.killServer(5);
    world.run(5000);
    expect(world.state(6).record.groupState?.next?.order).not.to.include(id);
    world.request(6, 'force', { kind: 'force', server: id });
    world.runUntil('the promotion', () => world.server(7).isWritable);
    world.run(5000);
    expect(world.state(6).record.groupState).to.include({ master: id, next: null });
    expect(world.state(6).record.groupState?.voters).to.include(world.monitor(7));
  });
});

/**
 * Runs the change with the fault before effect `step`. Returns how many effects that monitor emitted during the change.
 */
function play(change: Change, lost: number, step: number | null): number {
  let [isArmed, count] = [false, 0];
  const world: World = new World({
    monitors: 4,
    servers: 4,
    members: change.members,
    settings: { quorum: null },
    watch: LEASE_CHECKERS,
    onEffect: (monitor, effect) => {
      if (!isArmed || monitor !== world.monitor(lost) || !isStepOfChange(effect)) return true;
      return count++ !== step;
    },
  });
  world.runUntil('first group state', () => isHealthy(world));
  world.run(2000);
  isArmed = true;
  ask(world, change);
  const what = `${change.name}, monitor ${lost} dies before effect ${step}`;
  if (step === null) {
    world.runUntil(`${change.name} ends`, () => world.answers.has('change'));
    expect(world.answers.get('change')?.isDone, world.answers.get('change')?.text).to.equal(true);
    world.run(100);
    return count;
  }
  world.runUntil(`${what}: it happens`, () => world.host(lost).state === null);
  world.runUntil(`${what}: one master`, () => hasOneMaster(world) && hasNoChangeUnderway(world), BOUND_MS);
  for (const n of [5, 6, 7, 8]) world.start(n);
  world.runUntil(`${what}: all agree`, () => isHealthy(world) && isWhole(world, change), BOUND_MS);
  repeat(world, change, what);
  return count;
}

/** Resends the request. It must end with the requested members, however far the first attempt got. */
function repeat(world: World, change: Change, what: string): void {
  world.answers.clear();
  world.runUntil(`${what}: the request is taken again`, () => {
    if (world.answers.get('change')?.isDone === true) return true;
    world.answers.clear();
    ask(world, change);
    world.run(600);
    return world.answers.get('change')?.isDone === true;
  });
  world.run(1000);
  expect(votersOf(world).includes(world.monitor(change.host)), `${what}\n${summaryOf(world)}`).to.equal(
    change.kind === 'add',
  );
}

function ask(world: World, { kind, host }: Change): void {
  const given = { monitor: world.monitor(host), server: world.server(host).id };
  world.request(6, 'change', kind === 'add' ? { kind, ...given, before: null } : { kind, ...given });
}

function votersOf(world: World): readonly MonitorId[] {
  return world.state(6).record.groupState?.voters ?? [];
}

/** No change is in progress, and the monitor and the server of the host are both members, or neither is. */
function isWhole(world: World, { host }: Change): boolean {
  const { groupState } = world.state(6).record;
  if (groupState === null || groupState.next !== null || agreedMaster(world) === null) return false;
  return groupState.voters.includes(world.monitor(host)) === groupState.order.includes(world.server(host).id);
}
