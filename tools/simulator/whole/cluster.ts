// Whole monitors in one process, on virtual time. They run the code of `quorated`, and `ts` reaches them over HTTP.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as z from 'zod/mini';
import { createAgent, exchange, type HttpResponse } from '../../../src/cli/client/http-exchange.js';
import { createMonitorClient } from '../../../src/cli/client/monitor-client.js';
import { runTs } from '../../../src/cli/main.js';
import { HTTP_PORT } from '../../../src/platform/endpoint/host-port.js';
import type { Tcp } from '../../../src/platform/endpoint/tcp.js';
import { pause } from '../../../src/platform/timers.js';
import { requireOneWriter } from '../checkers/one-writer.js';
import { Network } from '../model/network.js';
import { SeededRandom } from '../model/seeded-random.js';
import { SimulatedHost, type LogLine } from './host.js';
import { SimulatedProcess } from './process.js';
import { Servers } from './servers.js';
import { Sockets } from './sockets.js';
import { VirtualClock } from './virtual-clock.js';

export interface ClusterOptions {
  readonly seed: number;
  /** The hosts are 10.0.0.1, 10.0.0.2 and so on. */
  readonly hosts: number;
}

export interface CommandResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** These commands of `ts` reach servers, programs or the system directly, so they would leave the simulation. */
const UNMODELLED = /^(?:check (?!quorum)|setup|join|report|backup (?:verify|config)|run|print keepalived)/;

/** The exit code after SIGHUP. */
const KILLED = 129;

/** Time passes only while a method of the cluster, of a host or of the clock is awaited. */
export class SimulatedCluster {
  readonly clock = new VirtualClock(() => this.#check());
  readonly random: SeededRandom;
  readonly network: Network;
  readonly servers: Servers;
  readonly hosts: readonly SimulatedHost[];
  /** The logs of all monitors, in the order of time. */
  readonly log: LogLine[] = [];
  /** Called after a monitor has added a line to the log. */
  onLine: (line: LogLine) => void = () => undefined;
  readonly #directory = mkdtempSync(join(tmpdir(), 'quorate-simulation-'));
  readonly #sockets: Sockets;

  constructor({ seed, hosts }: ClusterOptions) {
    const numbers = Array.from({ length: hosts }, (_, index) => index + 1);
    this.random = new SeededRandom(seed);
    this.network = new Network(numbers, this.random);
    const { clock, network, random } = this;
    this.servers = new Servers({ clock, network });
    this.#sockets = new Sockets({ clock, network });
    const shared = {
      clock,
      network,
      random,
      servers: this.servers,
      sockets: this.#sockets,
      directory: this.#directory,
    };
    const onLine = (line: LogLine): void => {
      this.log.push(line);
      this.onLine(line);
    };
    this.hosts = numbers.map((n) => new SimulatedHost({ ...shared, n, onLine }));
  }

  host(n: number): SimulatedHost {
    const host = this.hosts[n - 1];
    if (host === undefined) throw new RangeError(`there is no host ${n}`);
    return host;
  }

  /**
   * Runs `ts` on host `n`, with that host's quorate.yaml. Throws for a command that has no model. `hangUp` kills it.
   * The command of `ts rolling` is `restart {host} [SECONDS]`, which restarts the servers there; any other fails.
   */
  async ts(
    n: number,
    words: readonly string[],
    env: Readonly<Record<string, string | undefined>> = {},
    hangUp?: AbortSignal,
  ): Promise<CommandResult> {
    if (UNMODELLED.test(words.join(' '))) throw new Error(`the simulator has no model of ts ${words.join(' ')}`);
    const output = { stdout: '', stderr: '' };
    const killed = new Promise<number>((resolve) => hangUp?.addEventListener('abort', () => resolve(KILLED)));
    const code = await this.runClient(n, (timers, tcp) =>
      Promise.race([
        killed,
        runTs(words, {
          stdout: { write: (text) => (output.stdout += text) },
          stderr: { write: (text) => (output.stderr += text) },
          env: { SUDO_USER: 'operator', ...env },
          configFile: this.host(n).configFile,
          nowUnixMs: () => this.clock.nowUnixMs(),
          timers,
          tcp,
          runProgram: (args) => pause(timers, 1000 * Number(args[2] ?? 1)).then(() => this.#runProgram(args)),
        }),
      ]),
    );
    return { code, ...output };
  }

  /** Reads a document of the HTTP API from the monitor of host `n`, without credentials. Rejects with an AppError. */
  get(n: number, path: string): Promise<unknown> {
    const monitor = { host: this.host(n).address, port: HTTP_PORT };
    const operator = { name: 'reader', key: null, secrets: [], tls: null };
    return this.runClient(n, (timers, tcp) =>
      createMonitorClient({ monitor, operator, timers, tcp }).get(path, z.unknown()),
    );
  }

  /** Sends a GET to the monitor of host `n`, and resolves with any status. */
  fetch(n: number, path: string, headers: Readonly<Record<string, string>> = {}): Promise<HttpResponse> {
    const monitor = { host: this.host(n).address, port: HTTP_PORT };
    const request = { monitor, method: 'GET', path, headers, payload: null, timeoutMs: null, tls: null } as const;
    return this.runClient(n, async (timers, tcp) =>
      exchange({ ...request, agent: await createAgent(null, 1, tcp), timers }),
    );
  }

  /** Runs a program in a process of its own on host `n`. Its connections are closed when it ends. */
  runClient<T>(n: number, program: (timers: SimulatedProcess, tcp: Tcp) => Promise<T>): Promise<T> {
    const owner = new SimulatedProcess(this.clock, n);
    return owner.begin(() => program(owner, this.#sockets.openedBy(owner)).finally(() => owner.kill()));
  }

  /** Adds a line about host `n` to the log. */
  note(n: number, message: string, fields: object = {}): void {
    this.log.push({ atMs: this.clock.nowMs(), n, level: 'info', message, fields });
  }

  /** The log as text, without the scratch directory and the random IDs, which differ from run to run. */
  trace(): readonly string[] {
    return this.log.map(({ atMs, n, level, message, fields }) =>
      `${atMs.toFixed(1)} host${n} ${level} ${message} ${JSON.stringify(fields)}`
        .replaceAll(this.#directory, '')
        .replace(/\b[\da-f]{40}\b|(?<=drain )[\da-f]{8}\b/g, 'ID'),
    );
  }

  /** Kills the monitors, and removes their files. */
  close(): void {
    for (const host of this.hosts) host.kill();
    this.clock.stop();
    rmSync(this.#directory, { recursive: true, force: true });
  }

  #runProgram([program, address]: readonly string[]): string | null {
    if (program !== 'restart') return `there is no program ${program}`;
    for (const server of this.servers.all()) if (server.id.startsWith(`${address}:`)) this.servers.restart(server);
    return null;
  }

  /** Has no excuses: no server may accept writes beside one that its monitor counts as a member of its group. */
  #check(): void {
    this.servers.replicate();
    for (const server of this.servers.all()) {
      if (!server.isWritable) continue;
      const others = (this.servers.members.get(server.id) ?? []).filter((id) => id !== server.id);
      requireOneWriter([server, ...others.flatMap((id) => this.servers.find(id) ?? [])]);
    }
  }
}
