// A simulated host: its files, its disk, and the process of its monitor.

import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readHostFile } from '../../../src/config/read.js';
import type { Environment } from '../../../src/monitor/host/environment.js';
import type { Stop } from '../../../src/monitor/groups/group.js';
import { TrackedFile } from '../../../src/monitor/cluster/host-file.js';
import { openMonitor, type Monitor } from '../../../src/monitor/monitor.js';
import type { Log } from '../../../src/platform/log.js';
import { loggedError } from '../../../src/platform/logged-error.js';
import type { SeededRandom } from '../model/seeded-random.js';
import { addressOf } from './addresses.js';
import { Disk } from './disk.js';
import { modelEngineOf } from './model-engine.js';
import { openPrograms } from './packet-filter.js';
import { SimulatedProcess } from './process.js';
import type { Servers } from './servers.js';
import { startModelTls } from './tls.js';
import type { Medium, Sockets } from './sockets.js';

export interface HostOptions extends Medium {
  readonly n: number;
  /** The scratch directory of the cluster. */
  readonly directory: string;
  readonly random: SeededRandom;
  readonly sockets: Sockets;
  readonly servers: Servers;
  readonly onLine: (line: LogLine) => void;
}

export interface LogLine {
  readonly atMs: number;
  readonly n: number;
  readonly level: keyof Log;
  readonly message: string;
  readonly fields: object;
}

const RANDOM_STEPS = 2 ** 32;

export class SimulatedHost {
  readonly n: number;
  readonly address: string;
  readonly disk = new Disk();
  readonly directory: string;
  readonly configFile: string;
  readonly dataDir: string;
  readonly #options: HostOptions;
  #process: SimulatedProcess | null = null;
  #monitor: Monitor | null = null;
  #lockFile: string | null = null;

  constructor(options: HostOptions) {
    this.#options = options;
    this.n = options.n;
    this.address = addressOf(this.n);
    this.directory = join(options.directory, this.address);
    this.configFile = join(this.directory, 'quorate.yaml');
    this.dataDir = join(this.directory, 'data');
    mkdirSync(this.dataDir, { recursive: true });
  }

  get isRunning(): boolean {
    return this.#process?.isAlive === true;
  }

  /** Writes a file beside quorate.yaml, which only its owner can read. @returns its path */
  writeFile(name: string, text: string): string {
    const file = join(this.directory, name);
    writeFileSync(file, text, { mode: 0o600 });
    return file;
  }

  /** Starts the monitor from `configFile`, and rejects as `quorated` would fail. */
  async start(): Promise<void> {
    if (this.isRunning) throw new Error(`the monitor of ${this.address} is already running`);
    const owner = (this.#process = new SimulatedProcess(this.#options.clock, this.n));
    const starting = async (): Promise<void> => {
      const read = () => readHostFile(this.configFile, { hostName: `host${this.n}` });
      const file = new TrackedFile({ initial: read(), read, timers: owner });
      this.#lockFile = file.started.config.lockFile;
      this.#monitor = await openMonitor({ ...this.#environmentOf(owner), file, allowsSimulatedFailures: true });
      await this.#monitor.start();
    };
    await owner.begin(starting).catch((error: unknown) => {
      this.kill();
      throw error;
    });
  }

  /** Like SIGTERM, or with `isRestart` like `systemctl restart`. */
  async stop(stop?: Stop): Promise<void> {
    await this.#options.clock.run(this.#running().stop(stop));
    this.kill();
  }

  /** Like SIGKILL. */
  kill(): void {
    this.#process?.kill();
    this.#monitor = null;
    // The lock names the real process, which all simulated ones share, so it would never look stale.
    if (this.#lockFile !== null) rmSync(this.#lockFile, { force: true });
  }

  /** Like SIGSTOP. */
  suspend(): void {
    this.#process?.suspend();
  }

  /** Like SIGCONT. */
  resume(): void {
    this.#process?.resume();
  }

  /** Like SIGHUP. */
  reload(): void {
    const { daemon } = this.#running();
    this.#process?.deliver(() => void daemon.reload());
  }

  #running(): Monitor {
    if (this.#monitor === null) throw new Error(`the monitor of ${this.address} is not running`);
    return this.#monitor;
  }

  #environmentOf(owner: SimulatedProcess): Environment {
    const { clock, random, servers, sockets } = this.#options;
    return {
      timers: owner,
      nowUnixMs: () => clock.nowUnixMs(),
      processorMs: () => 0,
      uptimeAfter: (afterMs) => ((clock.nowMs() + afterMs) / 1000).toFixed(3),
      random: () => random.roll(RANDOM_STEPS) / RANDOM_STEPS,
      tcp: sockets.openedBy(owner),
      startTls: startModelTls,
      fs: this.disk.openedBy(owner),
      hasInterface: () => true,
      engineOf: (name) => modelEngineOf(name, { ...this.#options, owner }),
      openPrograms: () => openPrograms(owner, servers),
      openChannels: (receivers) => {
        if (receivers.length > 0) throw new Error('the simulator has no model of notification receivers');
        return [];
      },
      log: this.#logOf(owner),
      lastLines: () => [],
      crash: () => this.kill(),
    };
  }

  #logOf(owner: SimulatedProcess): Log {
    const writer = (level: keyof Log) => (given: object, message: string) => {
      const fields = 'err' in given ? { ...given, err: loggedError(given.err) } : given;
      if (owner.isAlive) this.#options.onLine({ atMs: owner.nowMs(), n: this.n, level, message, fields });
    };
    return { debug: () => undefined, info: writer('info'), warn: writer('warn'), error: writer('error') };
  }
}
