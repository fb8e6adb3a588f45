// The entry point of a worker thread for `npm run simulate -- --jobs`.

import { parentPort } from 'node:worker_threads';
import { runBatch, type SeedBatch } from './runners.js';

parentPort?.on('message', (batch: SeedBatch) => parentPort?.postMessage(runBatch(batch)));
