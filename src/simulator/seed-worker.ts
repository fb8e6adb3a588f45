import { parentPort } from 'node:worker_threads';
import { playBatch, type SeedBatch } from './seed-batch.js';

/** The program of a thread that plays scenarios for `ts simulate --jobs`. */
parentPort?.on('message', (batch: SeedBatch) => parentPort?.postMessage(playBatch(batch)));
