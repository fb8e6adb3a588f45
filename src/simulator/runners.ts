// Runs batches of seeds, in the calling thread or in worker threads.

import { Worker } from 'node:worker_threads';
import { toError } from '../platform/errors.js';
import { runSeed, type SeedResult } from './run-seed.js';
import { drawScenario, type ScenarioOptions } from './scenario/scenario.js';
import type { BreakableRule } from './model/cluster.js';

export interface Runner {
  run(batch: SeedBatch): Promise<readonly SeedResult[]>;
  close(): Promise<void>;
}

/** Runs batches in the calling thread. */
export function inlineRunner(): Runner {
  return {
    run: (batch) => Promise.resolve(runBatch(batch)),
    close: () => Promise.resolve(),
  };
}

/** Runs batches in a worker thread, which loads the compiled `program`. */
export function startRunner(program = new URL('./seed-worker.js', import.meta.url)): Runner {
  const worker = new Worker(program, { execArgv: [] });
  return {
    run: (batch) => answerOf(worker, batch),
    close: async () => {
      await worker.terminate();
    },
  };
}

/** Consecutive seeds for one runner. Plain data, so that it can be sent to another thread. */
export interface SeedBatch {
  readonly from: number;
  readonly seeds: number;
  readonly scenario: ScenarioOptions;
  /** The disabled rules. */
  readonly rules: ReadonlySet<BreakableRule>;
}

export function runBatch({ from, seeds, scenario, rules }: SeedBatch): readonly SeedResult[] {
  return Array.from({ length: seeds }, (_, index) =>
    runSeed(drawScenario(from + index, scenario), { sabotage: rules }),
  );
}

function answerOf(worker: Worker, batch: SeedBatch): Promise<readonly SeedResult[]> {
  return new Promise((resolve, reject) => {
    const end = (): void => void worker.off('message', onMessage).off('error', onError).off('exit', onExit);
    const onMessage = (results: readonly SeedResult[]): void => {
      end();
      resolve(results);
    };
    const onError = (error: unknown): void => {
      end();
      reject(toError(error));
    };
    const onExit = (code: number): void => onError(new Error(`a simulator thread exited with code ${code}`));
    worker.on('message', onMessage).on('error', onError).on('exit', onExit);
    worker.postMessage(batch);
  });
}
