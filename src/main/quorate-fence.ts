// Entry point of `quorate-fence`: listens on its socket, and exits only while no lease is left to enforce.

import { once } from 'node:events';
import { rmSync, statSync } from 'node:fs';
import { createServer } from 'node:net';
import { basename, dirname } from 'node:path';
import { GuardProcess } from '../host/fence/guard/guard-process.js';
import { isSocketInUse } from '../platform/endpoint/unix-socket.js';
import { EXIT, errorMessage } from '../platform/errors.js';
import { openLineCoprocess, START_TIMEOUT_MS } from '../platform/processes/coprocess.js';
import { launcherFor } from '../platform/processes/launcher.js';
import { systemTimers as timers } from '../platform/timers.js';

const USAGE = `Usage: quorate-fence [--transient] SOCKET

Stops the writes of a Redis master whose monitor has died or hangs, where there is no packet filter.
quorated starts it with --transient, and it then exits after the monitor. In a container, run it beside the
monitor's container, and give the monitor the same path in QUORATE_FENCE_SOCKET.
`;

/** The monitor that started a transient guard may die before it connects. */
const FIRST_CONTACT_MS = 5000;

export async function runGuard(args: readonly string[]): Promise<void> {
  const isTransient = args[0] === '--transient';
  const [path, ...others] = args.slice(Number(isTransient));
  if (path === undefined || path.startsWith('-') || others.length > 0) {
    (path === '--help' ? process.stdout : process.stderr).write(USAGE);
    process.exit(path === '--help' ? EXIT.ok : EXIT.usage);
  }
  await serve(path, isTransient).catch((error: unknown) => {
    say(errorMessage(error));
    process.exit(EXIT.failed);
  });
}

async function serve(path: string, isTransient: boolean): Promise<void> {
  // The whole path may be too long for a socket.
  process.chdir(dirname(path));
  process.umask(0o077);
  const name = `./${basename(path)}`;
  if (await isSocketInUse(name)) throw new Error(`another guard is listening on ${path}`);
  rmSync(name, { force: true });
  let isStopping = false;
  const maybeExit = (): void => {
    if (!(isStopping || (isTransient && !guard.hasMonitor)) || guard.isArmed) return;
    if (statSync(name, { throwIfNoEntry: false })?.ino === inode) rmSync(name, { force: true });
    process.exit(EXIT.ok);
  };
  const launcher = launcherFor('quorate-process');
  const processes = openLineCoprocess({ launcher, timers, startTimeoutMs: START_TIMEOUT_MS });
  const guard = new GuardProcess({ timers, processes, say, onChange: maybeExit });
  await once(createServer((socket) => guard.serve(socket)).listen(name), 'listening');
  const inode = statSync(name).ino;
  timers.after(FIRST_CONTACT_MS, maybeExit);
  process.stderr.on('error', () => undefined);
  for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP'] as const)
    process.on(signal, () => {
      isStopping = true;
      maybeExit();
    });
}

function say(text: string): void {
  process.stderr.write(`quorate-fence: ${text}\n`);
}
