// Entry point of `npm run demo`: connects the demo to this process and its signals.

import { tmpdir } from 'node:os';
import { AppError } from '../../src/platform/errors.js';
import { systemTimers } from '../../src/platform/timers.js';
import { runDemo } from './run.js';

const stop = new AbortController();
const abort = (why: string) => stop.abort(new AppError('E_TIMEOUT', why));
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => abort('interrupted'));
// With the reader of the output gone, nobody is left to stop the demo.
process.stdout.on('error', () => abort('standard output was closed'));

const exitCode = await runDemo({
  args: process.argv.slice(2),
  tempDir: tmpdir(),
  path: process.env['PATH'] ?? '',
  node: process.execPath,
  pid: process.pid,
  startDir: import.meta.dirname,
  timers: systemTimers,
  input: process.stdin,
  out: (text) => process.stdout.write(text),
  err: (text) => process.stderr.write(text),
  stop: stop.signal,
});
// Pending work and the open standard input would keep the process alive.
process.exit(exitCode);
