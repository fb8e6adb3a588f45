// Runs batches of seeds in worker threads.

import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { build } from 'esbuild';
import { toError } from '../../src/platform/errors.js';
import type { SeedResult } from './run-seed.js';
import type { Runner, SeedBatch } from './runners.js';

/**
 * Starts worker threads, each of which runs batches.
 * @param entry the path of `seed-worker.ts`; that of another checkout runs the code of that checkout
 */
export async function startRunners(
  count: number,
  entry = join(import.meta.dirname, 'seed-worker.ts'),
): Promise<Runner[]> {
  // A thread cannot load TypeScript, and a bundle starts faster than the modules would.
  const { outputFiles } = await build({ entryPoints: [entry], bundle: true, platform: 'node', write: false });
  const program = outputFiles.map(({ text }) => text).join('');
  return Array.from({ length: count }, () => {
    const worker = new Worker(program, { eval: true, execArgv: [] });
    return { run: (batch) => answerOf(worker, batch), close: async () => void (await worker.terminate()) };
  });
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
