import { expect } from 'chai';
import type { Message } from '../../../sentinel/index.js';
import { runSeed } from '../../../tools/simulator/run-seed.js';
import { drawScenario } from '../../../tools/simulator/scenario/scenario.js';
import type { Observer } from '../../../tools/simulator/model/cluster.js';
import { ANY_WORLD } from '../../kit/worlds/any-world.js';

/** Longer than any message takes on a healthy network. */
const LATE_MS = 10;

const EFFECTS = [
  ['monitors that die before a record is on disk', / dies before persist/],
  ['monitors that die before a message is sent', / dies before send (?:vote|write|leased)/],
  ['monitors that die before a server gets a command', / dies before (?:promote|follow|fence|unfence|hold)/],
  ['records that a crash removes from the disk', / loses \d+ of \d+ records/],
  ['monitors that were paused', / monitor-paused /],
  ['disks that fail', / monitor-muted /],
  ['servers that are killed because they hang', / kills server /],
  ['servers that are suspended because they hang', / suspends server /],
  ['switchovers', / switchover-rolled-back | hold /],
  ['impossible epochs', / epoch-ignored /],
] as const;

/** The counts of messages that must be exceeded. */
const MESSAGES = [
  ['lost', 100],
  ['late', 100],
  ['doubled', 10],
  ['overtaken', 10],
] as const;

describe('the faults of at most eighty seeds @long', () => {
  let { counts, missing } = play(0);
  before(function () {
    this.timeout(600_000);
    ({ counts, missing } = play(80));
  });

  for (const [what, line] of EFFECTS) it(`cause ${what}`, () => expect([...missing]).not.to.include(line));

  it('lose, delay, repeat and reorder messages', () => {
    for (const [kind, count] of MESSAGES) expect(counts[kind], kind).to.be.above(count);
  });
});

/** Stops as soon as every effect has occurred. */
function play(seeds: number) {
  const counts = { lost: 0, late: 0, doubled: 0, overtaken: 0 };
  const missing = new Set<RegExp>(EFFECTS.map(([, line]) => line));
  for (let seed = 1; seed <= seeds; seed++) {
    const { log } = runSeed(drawScenario(seed, ANY_WORLD), {
      isLogged: true,
      watch: [(cluster) => follow(counts, cluster)],
    });
    for (const line of missing) if (log.some((each) => line.test(each))) missing.delete(line);
    if (missing.size === 0 && MESSAGES.every(([kind, count]) => counts[kind] > count)) break;
  }
  return { counts, missing };
}

/**
 * Counts messages that are lost, late, repeated or reordered. A message to several monitors counts for each of them.
 */
function follow(
  counts: ReturnType<typeof play>['counts'],
  cluster: { readonly scheduler: { readonly now: number } },
): Observer {
  const sentAtMs = new Map<string, Map<Message, number>>();
  const latestMs = new Map<string, number>();
  return {
    onEffect: (host, effect) => {
      if (effect.kind !== 'send') return;
      const way = `${host.monitor} ${effect.to}`;
      sentAtMs.set(way, (sentAtMs.get(way) ?? new Map<Message, number>()).set(effect.message, cluster.scheduler.now));
      counts.lost += 1;
    },
    onDelivered: (to, from, message) => {
      const sent = sentAtMs.get(`${from} ${to.monitor}`)?.get(message);
      if (sent === undefined) counts.doubled += 1;
      else {
        sentAtMs.get(`${from} ${to.monitor}`)?.delete(message);
        counts.lost -= 1;
        if (cluster.scheduler.now - sent > LATE_MS) counts.late += 1;
        if (sent < (latestMs.get(to.monitor) ?? 0)) counts.overtaken += 1;
        latestMs.set(to.monitor, Math.max(sent, latestMs.get(to.monitor) ?? 0));
      }
    },
  };
}
