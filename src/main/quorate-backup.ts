// Entry point of `quorate-backup`: reads one job from the monitor, runs it, and reports its progress and result.

import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { progressReporter, type JobResponse } from '../engines/contract/jobs.js';
import { workerRequestSchema } from '../host/backups/worker-link.js';
import { runBackupJob } from '../host/backups/worker.js';
import { EXIT, errorMessage } from '../platform/errors.js';
import { systemTimers } from '../platform/timers.js';

/** How long a cancelled job may take to clean up. */
const CANCEL_TIMEOUT_MS = 10_000;

export async function serveBackupJob(): Promise<void> {
  const control = new AbortController();
  const cancel = (): void => {
    control.abort();
    systemTimers.after(CANCEL_TIMEOUT_MS, () => process.exit(EXIT.failed));
  };
  const lines = createInterface({ input: process.stdin }).on('close', cancel).on('error', cancel);
  process.on('SIGTERM', cancel).stdout.on('error', cancel);
  process.umask(0o077);
  const send = (response: JobResponse) =>
    new Promise((resolve) => void process.stdout.write(`${JSON.stringify(response)}\n`, resolve));
  try {
    const line: unknown = (await once(lines, 'line', control))[0];
    const request = workerRequestSchema.parse(JSON.parse(String(line)));
    const context = {
      ...request,
      signal: control.signal,
      onPercent: progressReporter(send),
      timers: systemTimers,
      searchPath: process.env['PATH'] ?? '',
    };
    await send({ kind: 'finished', result: await runBackupJob(context) });
  } catch (error) {
    await send({ kind: 'failed', reason: errorMessage(error) });
  }
  process.exit(EXIT.ok);
}
