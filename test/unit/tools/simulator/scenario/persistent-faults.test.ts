import { expect } from 'chai';
import { SeededRandom } from '../../../../../tools/simulator/model/seeded-random.js';
import { runSeed } from '../../../../../tools/simulator/run-seed.js';
import { drawPersistentFault, runPersistentFault } from '../../../../../tools/simulator/scenario/persistent-faults.js';
import { drawScenario } from '../../../../../tools/simulator/scenario/scenario.js';
import { World } from '../../../../../tools/simulator/world/world.js';
import { ANY_WORLD } from '../../../../kit/worlds/any-world.js';

const DISK_MS = 250;
const conditions = {
  diskMs: DISK_MS,
  diskJitterMs: 0,
  delayMs: 1,
  jitterMs: 0,
  lossPerMille: 0,
  missing: 'nothing',
} as const;
const slowDisks = { conditions, loss: 'killServer', onsetMs: null } as const;

describe('a master that is lost during a persistent fault', () => {
  for (const onsetMs of [null, 500]) {
    it(`violates the recovery rule if no server replaces it, ${onsetMs ?? 'many'} ms after the fault began`, () => {
      const world = new World();
      world.run(3000);
      for (const server of world.servers.values()) server.failsToPromote = true;
      const persistentFault = { ...drawPersistentFault(new SeededRandom(1), 3), loss: 'killServer', onsetMs } as const;
      expect(() => runPersistentFault(world, persistentFault))
        .to.throw('no server is writable after')
        .with.property('rule', 'recovery');
    });
  }

  it('is replaced after two sequential disk writes in worlds with slow disks', () => {
    for (let seed = 1; seed <= 6; seed++) {
      const drawn = drawScenario(seed, { ...ANY_WORLD, monitors: 3 });
      const settings = { ...drawn.settings, maxLagBytes: 500 };
      const result = runSeed({ ...drawn, settings, faults: [], persistentFault: slowDisks });
      expect(result.violation, `seed ${seed}`).to.equal(null);
      expect(result.outageMs).to.be.within(2 * DISK_MS, 3 * DISK_MS);
    }
  });

  it('violates a rule if no successor is unfenced after three disk writes', () => {
    const slowDown = (world: World): void => {
      if (!world.server(5).isUp) for (const host of world.hosts.values()) host.diskMs = 1.5 * DISK_MS;
    };
    const world = new World({ afterEvent: slowDown });
    world.run(3000);
    expect(() => runPersistentFault(world, slowDisks))
      .to.throw('the time for 3 disk writes')
      .with.property('rule', 'two-disk-writes');
  });
});
