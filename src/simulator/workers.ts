import { Worker } from 'node:worker_threads';
import { toError } from '../platform/errors.js';
import type { SeedResult } from './run-seed.js';
import { playBatch, type SeedBatch } from './seed-batch.js';

export interface Runner {
  play(batch: SeedBatch): Promise<readonly SeedResult[]>;
  close(): Promise<void>;
}

/** Runs batches in the calling thread. */
export function ownRunner(): Runner {
  return {
    play: (batch) => Promise.resolve(playBatch(batch)),
    close: () => Promise.resolve(),
  };
}

/** Runs batches in a worker thread, which loads the compiled `program`. */
export function startRunner(program = new URL('./seed-worker.js', import.meta.url)): Runner {
  const worker = new Worker(program, { execArgv: [] });
  return {
    play: (batch) => answerOf(worker, batch),
    close: async () => {
      await worker.terminate();
    },
  };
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
    const onExit = (code: number): void => onError(new Error(`a thread of the simulator ended with ${code}`));
    worker.on('message', onMessage).on('error', onError).on('exit', onExit);
    worker.postMessage(batch);
  });
}
