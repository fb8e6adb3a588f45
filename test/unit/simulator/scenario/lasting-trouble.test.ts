import { expect } from 'chai';
import { createSeededRandom } from '../../../../src/simulator/model/seeded-random.js';
import { runSeed } from '../../../../src/simulator/run-seed.js';
import { drawLastingTrouble, endure } from '../../../../src/simulator/scenario/lasting-trouble.js';
import { drawScenario } from '../../../../src/simulator/scenario/scenario.js';
import { World } from '../../../../src/simulator/world/world.js';
import { ANY_WORLD } from '../../../kit/worlds/any-world.js';

const DISK_MS = 250;
const conditions = {
  diskMs: DISK_MS,
  diskJitterMs: 0,
  delayMs: 1,
  jitterMs: 0,
  lossPerMille: 0,
  misses: 'nobody',
} as const;
const slowDisks = { conditions, loss: 'killServer', onsetMs: null } as const;

describe('a master that is lost during a lasting fault', () => {
  for (const onsetMs of [null, 500]) {
    it(`breaks the rule of recovery if no server replaces it, ${onsetMs ?? 'many'} ms after the fault began`, () => {
      const world = new World();
      world.run(3000);
      for (const server of world.servers.values()) server.failsToPromote = true;
      const lastingTrouble = { ...drawLastingTrouble(createSeededRandom(1), 3), loss: 'killServer', onsetMs } as const;
      expect(() => endure(world, lastingTrouble))
        .to.throw('nobody can write after')
        .with.property('rule', 'recovery');
    });
  }

  it('is replaced after two records, one after the other, in worlds with slow disks', () => {
    for (let seed = 1; seed <= 6; seed++) {
      const drawn = drawScenario(seed, { ...ANY_WORLD, monitors: 3 });
      const settings = { ...drawn.settings, maxLagBytes: 500 };
      const result = runSeed({ ...drawn, settings, faults: [], lastingTrouble: slowDisks });
      expect(result.violation, `seed ${seed}`).to.equal(null);
      expect(result.enduredMs).to.be.within(2 * DISK_MS, 3 * DISK_MS);
    }
  });

  it('breaks a rule if no successor is open after the time for three records', () => {
    const slowDown = (world: World): void => {
      if (!world.server(5).isUp) for (const host of world.hosts.values()) host.diskMs = 1.5 * DISK_MS;
    };
    const world = new World({ onMoment: slowDown });
    world.run(3000);
    expect(() => endure(world, slowDisks))
      .to.throw('the time for 3 records')
      .with.property('rule', 'two-records');
  });
});
