import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { runTool } from '../kit/lab/hosts/system-tool.js';
import { waitFor } from '../kit/wait-for.js';

/** A whole host: Debian with systemd, its own network and its own files. */
export interface DebianHost {
  readonly address: string;
  /** The path of its root directory, as seen from this machine. */
  files(): string;
  /** Runs shell lines as root after a login. Throws at the first line that fails. @returns all output */
  run(script: string): Promise<string>;
  /** Like `run`, for lines that may fail. */
  attempt(script: string): Promise<{ readonly code: number | null; readonly output: string }>;
  /** Repeats shell lines until they succeed. @returns their output */
  until(script: string, timeoutMs?: number): Promise<string>;
  /** Cuts the power of the host. Its address stops responding. */
  powerOff(): Promise<void>;
  /** Shuts the host down cleanly, and leaves it off. */
  shutDown(): Promise<void>;
  /** Boots a host that is off. Resolves when it is up. */
  powerOn(): Promise<void>;
  /** Cuts the power of the host, and restores it. Resolves when the host is up again. */
  cutPower(): Promise<void>;
  /** Shuts the host down cleanly, and boots it. Resolves when it is up again. */
  reboot(): Promise<void>;
  /** Cuts the power of the host, and boots it with a new disk. Resolves when it is up. */
  reinstall(): Promise<void>;
}

export interface DebianHostOptions {
  readonly name: string;
  readonly address: string;
  /** The directory for the files of the host. `bootHost` creates it. */
  readonly directory: string;
  readonly base: string;
  /** The network namespace that it is in. */
  readonly namespace: string;
}

/** A host is up only when its Redis has loaded its data, which may be gigabytes. */
const BOOT_TIMEOUT_MS = 240_000;
const UNTIL_TIMEOUT_MS = 90_000;
/** Each attempt starts several processes, which compete with the hosts for the processor. */
const UNTIL_PAUSE_MS = 500;
/** Three hosts that install PostgreSQL at once take over two minutes on a busy machine. */
const RUN_TIMEOUT_MS = 280_000;

/** Boots a host, and waits until all its services have started. */
export async function bootHost(options: DebianHostOptions): Promise<DebianHost> {
  const { name, address, directory } = options;
  install(options);
  let running = await boot(options);
  const attempt = (script: string) => runInside(running.init, script);
  const ip = (...lines: string[]) => runTool('ip', ['-n', options.namespace, '-batch', '-'], `${lines.join('\n')}\n`);
  const host: DebianHost = {
    address,
    files: () => `/proc/${running.init}/root`,
    attempt,
    run: async (script) => {
      const { code, output } = await attempt(script);
      if (code !== 0) throw new Error(`on ${name}, exit status ${code}:\n${script}\n${output}`);
      return output;
    },
    until: (script, timeoutMs = UNTIL_TIMEOUT_MS) => repeat(`on ${name}:\n${script}`, () => attempt(script), timeoutMs),
    powerOff: async () => {
      ip('link set eth0 down');
      process.kill(running.init, 'SIGKILL');
      await running.ended;
    },
    shutDown: async () => {
      await attempt('systemctl poweroff');
      await running.ended;
      ip('link set eth0 down');
    },
    powerOn: async () => {
      // The network namespace outlives the host, whose kernel would have forgotten its rules and virtual addresses.
      runTool('ip', ['netns', 'exec', options.namespace, 'nft', 'flush', 'ruleset']);
      ip('addr flush dev eth0', `addr add ${address}/24 dev eth0`, 'link set eth0 up');
      running = await boot(options);
    },
    cutPower: async () => {
      process.kill(running.init, 'SIGKILL');
      await running.ended;
      running = await boot(options);
    },
    reboot: async () => {
      await attempt('systemctl poweroff');
      await running.ended;
      running = await boot(options);
    },
    reinstall: async () => {
      await host.powerOff();
      for (const part of ['over', 'work']) rmSync(join(directory, part), { recursive: true });
      install(options);
      await host.powerOn();
    },
  };
  return host;
}

function install({ name, directory }: DebianHostOptions): void {
  mkdirSync(join(directory, 'over/etc'), { recursive: true });
  writeFileSync(join(directory, 'over/etc/hostname'), `${name}\n`);
  writeFileSync(join(directory, 'over/etc/machine-id'), '');
}

async function repeat(what: string, attempt: () => ReturnType<typeof runInside>, timeoutMs: number): Promise<string> {
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    const { code, output } = await attempt();
    if (code === 0) return output;
    if (performance.now() > deadline) throw new Error(`no success within ${timeoutMs} ms ${what}\n${output}`);
    await sleep(UNTIL_PAUSE_MS);
  }
}

interface Running {
  /** The first process of the host. */
  readonly init: number;
  readonly ended: Promise<unknown>;
}

async function boot({ name, directory, base, namespace }: DebianHostOptions): Promise<Running> {
  const console = openSync(join(directory, 'console'), 'a');
  const words = [join(import.meta.dirname, 'boot-host.sh'), directory, base];
  const inside = [`--net=/run/netns/${namespace}`, 'unshare', '--mount', 'sh', ...words];
  const container = spawn('nsenter', inside, { stdio: ['ignore', console, console], detached: true });
  closeSync(console);
  const ended = once(container, 'exit');
  let init = 0;
  await waitFor(`${name} to begin`, () => (init = initOf(container.pid ?? 0)) > 0, BOOT_TIMEOUT_MS);
  // A service of the system itself may fail in a container. These tests ignore that.
  const isUp = async () => /^(?:running|degraded)$/m.test((await runInside(init, IS_UP)).output);
  await waitFor(`${name} to be up`, isUp, BOOT_TIMEOUT_MS).catch(async (cause: unknown) => {
    const { output } = await runInside(init, 'timeout 5 systemctl --failed; timeout 5 systemctl list-jobs');
    const said = readFileSync(join(directory, 'console'), 'latin1').slice(-2000);
    throw new Error(`${name} does not come up:\n${said}\n${output}`, { cause });
  });
  return { init, ended };
}

/** The command has a timeout, because systemd may never answer it if it comes too early. */
const IS_UP = 'timeout 2 systemctl is-system-running';
const PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/** The first process of a container: the child of the program that created it. 0 while there is none. */
function initOf(pid: number): number {
  const child = readFileSync(`/proc/${pid}/task/${pid}/children`, 'latin1').split(' ')[0] ?? '';
  return child !== '' && readFileSync(`/proc/${child}/comm`, 'latin1') === 'systemd\n' ? Number(child) : 0;
}

function runInside(init: number, script: string) {
  const clean = ['env', '-i', `PATH=${PATH}`, 'HOME=/root', 'DEBIAN_FRONTEND=noninteractive'];
  const words = ['-t', String(init), '-m', '-u', '-i', '-n', '-p', '-C', '-r', ...clean, 'bash', '-c'];
  const login = `cd && set -e\n${script}`;
  const child = spawn('nsenter', [...words, login], { stdio: ['ignore', 'pipe', 'pipe'], timeout: RUN_TIMEOUT_MS });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (bytes: Buffer) => (output += String(bytes)));
  return new Promise<{ readonly code: number | null; readonly output: string }>((resolve) => {
    child.once('close', (code) => resolve({ code, output }));
  });
}
