import { parentPort } from 'node:worker_threads';
import { playBatch, type SeedBatch } from './seed-batch.js';

parentPort?.on('message', (batch: SeedBatch) => parentPort?.postMessage(playBatch(batch)));
