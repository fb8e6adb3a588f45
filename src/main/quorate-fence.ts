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
       quorate-fence --activated

Stops the writes of a Redis master whose monitor has died or hangs, where no packet filter does.
systemd starts it with --activated, and passes it the socket. Without that unit, quorated starts it with --transient.
In both cases it exits after the monitor. In a container, run it beside the monitor's container, and give the monitor
the same path in QUORATE_FENCE_SOCKET.
`;

/** The descriptor of the first socket that systemd passes (sd_listen_fds(3)). */
const ACTIVATION_FD = 3;

/** The monitor that started a transient guard may die before it connects. */
const FIRST_CONTACT_MS = 5000;

export async function runGuard(args: readonly string[]): Promise<void> {
  const isTransient = args[0] === '--transient';
  const [path, ...others] = args.slice(Number(isTransient));
  const isActivated = path === '--activated';
  if (path === undefined || (path.startsWith('-') && !isActivated) || others.length > 0) {
    (path === '--help' ? process.stdout : process.stderr).write(USAGE);
    process.exit(path === '--help' ? EXIT.ok : EXIT.usage);
  }
  await serve(isActivated ? null : path, isTransient || isActivated).catch((error: unknown) => {
    say(errorMessage(error));
    process.exit(EXIT.failed);
  });
}

/** `path` is null for the socket of systemd. */
async function serve(path: string | null, isTransient: boolean): Promise<void> {
  const name = path === null ? null : await claim(path);
  const inodeOf = (): number | undefined =>
    name === null ? undefined : statSync(name, { throwIfNoEntry: false })?.ino;
  let isStopping = false;
  const maybeExit = (): void => {
    if (!(isStopping || (isTransient && !guard.hasMonitor)) || guard.isArmed) return;
    if (name !== null && inodeOf() === inode) rmSync(name, { force: true });
    process.exit(EXIT.ok);
  };
  const launcher = launcherFor('quorate-process');
  const processes = openLineCoprocess({ launcher, timers, startTimeoutMs: START_TIMEOUT_MS });
  const guard = new GuardProcess({ timers, processes, say, onChange: maybeExit });
  await once(createServer((socket) => guard.serve(socket)).listen(name ?? { fd: ACTIVATION_FD }), 'listening');
  const inode = inodeOf();
  timers.after(FIRST_CONTACT_MS, maybeExit);
  process.stderr.on('error', () => undefined);
  for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP'] as const)
    process.on(signal, () => {
      isStopping = true;
      maybeExit();
    });
}

/** Returns the name of the socket in its directory, which becomes the current one: the whole path may be too long. */
async function claim(path: string): Promise<string> {
  process.chdir(dirname(path));
  process.umask(0o077);
  const name = `./${basename(path)}`;
  if (await isSocketInUse(name)) throw new Error(`another guard is listening on ${path}`);
  rmSync(name, { force: true });
  return name;
}

function say(text: string): void {
  process.stderr.write(`quorate-fence: ${text}\n`);
}
