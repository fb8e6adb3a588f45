// A client that writes to one Redis server without retrying, so that a test sees every failed write.

import { Redis } from 'ioredis';
import { errorMessage } from '../../../src/platform/errors.js';
import { pause, systemTimers as timers } from '../../../src/platform/timers.js';
import { waitFor } from '../wait-for.js';

/** Writes every 5 ms from before `work` begins until after it has ended. @returns the errors of the failed writes */
export async function failedWritesDuring(
  server: { readonly host: string; readonly port: number; readonly password?: string },
  work: () => Promise<unknown>,
): Promise<readonly string[]> {
  const failures: string[] = [];
  const client = new Redis({
    host: server.host,
    port: server.port,
    password: server.password,
    retryStrategy: () => null,
    maxRetriesPerRequest: 0,
  });
  client.on('error', (error) => failures.push(errorMessage(error)));
  const progress = { attempts: 0, isOver: false };
  const writing = (async () => {
    for (; !progress.isOver; await pause(timers, 5)) {
      await client.incr('strict').catch((error: unknown) => failures.push(errorMessage(error)));
      progress.attempts += 1;
    }
  })();
  try {
    await waitFor('the first write', () => progress.attempts > 0);
    await work();
    const wanted = progress.attempts + 20;
    await waitFor('more writes', () => progress.attempts >= wanted);
  } finally {
    progress.isOver = true;
    await writing;
    client.disconnect();
  }
  return failures;
}
