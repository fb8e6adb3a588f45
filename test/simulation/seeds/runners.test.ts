import { expect } from 'chai';
import { inlineRunner, type Runner } from '../../../tools/simulator/runners.js';
import { startRunners } from '../../../tools/simulator/threads.js';
import { BATCH_SEEDS, simulate, type Totals } from '../../../tools/simulator/simulate.js';
import { ANY_WORLD } from '../../kit/worlds/any-world.js';

describe('several runners', () => {
  it('give the same results as one, in the same order', async () => {
    const alone = await run([inlineRunner()]);
    const together = await run(await startRunners(2));
    expect(together).to.deep.equal(alone);
    expect(alone.length).to.equal(3 * BATCH_SEEDS);
  });

  it('stop when one of them fails', async () => {
    const failing: Runner = { run: () => Promise.reject(new Error('out of memory')), close: () => Promise.resolve() };
    const error: unknown = await run([failing]).catch((reason: unknown) => reason);
    expect(String(error)).to.include('out of memory');
  });
});

async function run(runners: readonly Runner[]): Promise<readonly Totals[]> {
  const seen: Totals[] = [];
  const rules = new Set(['persist-before-send'] as const);
  const onSeed = (totals: Totals): void => void seen.push(totals);
  try {
    await simulate({
      from: 1,
      seeds: 3 * BATCH_SEEDS,
      scenario: { ...ANY_WORLD, monitors: 3 },
      rules,
      runners,
      stopsAtViolation: false,
      nowMs: () => 0,
      onSeed,
    });
  } finally {
    await Promise.all(runners.map((runner) => runner.close()));
  }
  return seen;
}
