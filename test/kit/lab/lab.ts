// A running Redis lab: its hosts and clients, the faults that can be injected, and the final accounting of writes.

import { readFileSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { waitUntil } from '../../../tools/local-hosts/deadline.js';
import { PORTS, type Endpoint } from '../../../tools/local-hosts/free-ports.js';
import type { ProcessHandle } from '../../../tools/local-hosts/process-handle.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { sharedNowMs, type ClientPlan } from './clients/client-plan.js';
import { reachOf, type Direction } from './hosts/cut.js';
import { savedWrites } from './writes/saved-writes.js';
import { startScript, type LabHost } from './hosts/lab-host.js';
import { LAB_GROUP, type MonitorProgram } from './hosts/monitor-program.js';
import type { Network } from './hosts/network.js';
import { setReport, type SetReport } from './writes/set-report.js';
import { obstacleOf } from './settling.js';
import { readHistory, type Write } from './writes/write-history.js';

interface Client {
  readonly name: string;
  /** The key of its set, unique to each start of a client. */
  readonly key: string;
  readonly logFile: string;
  readonly process: ProcessHandle;
  readonly sinceUnixMs: number;
}

/** A monitor abstains for a lease after its start, and some tests have a lease of a minute. */
const SETTLE_TIMEOUT_MS = 90_000;
const WRITE_EVERY_MS = 5;

export interface LabParts {
  readonly program: MonitorProgram;
  readonly hosts: readonly LabHost[];
  readonly dir: string;
  readonly network: Network;
  readonly clientHost: number;
  readonly close: () => void;
}

export class Lab {
  readonly hosts: readonly LabHost[];
  /** Runs neither a server nor a monitor. */
  readonly clientHost: number;
  readonly #parts: LabParts;
  readonly #clients: Client[] = [];
  /** Functions that undo the current faults. */
  readonly #repairs: (() => Promise<void> | void)[] = [];
  #started = 0;
  readonly #lapses: { server: string; fromMs: number; toMs: number; isByCut: boolean }[] = [];

  constructor(parts: LabParts) {
    this.#parts = parts;
    this.hosts = parts.hosts;
    this.clientHost = parts.clientHost;
  }

  host(n: number): LabHost {
    const host = this.hosts[n - 1];
    if (host === undefined) throw new Error(`no host ${n}`);
    return host;
  }

  server(n: number): ProcessHandle {
    const { server } = this.host(n);
    if (server === null) throw new Error(`no server on host ${n}`);
    return server;
  }

  get network(): Network {
    return this.#parts.network;
  }

  /** All other hosts, including the client host. */
  others(...hosts: readonly number[]): readonly number[] {
    const all = [...this.hosts.map(({ number }) => number), this.clientHost];
    return all.filter((host) => !hosts.includes(host));
  }

  /** Drops all packets in these directions until the next `cut` or `heal`. @returns the start, on the shared clock */
  cut(directions: readonly Direction[]): number {
    const fromMs = sharedNowMs();
    this.#endLapses(({ isByCut }) => isByCut);
    const all = this.hosts.map(({ number }) => number);
    for (const { number } of this.hosts) {
      if (reachOf(number, all, directions) <= all.length / 2) this.#note({ host: number, fromMs, isByCut: true });
    }
    this.network.cut(directions);
    return fromMs;
  }

  /** Ends partitions, but no other faults. */
  heal(): void {
    this.network.cut([]);
    this.#endLapses(({ isByCut }) => isByCut);
  }

  /** Writes that the server acknowledges from now on may be lost, until all faults are repaired. */
  noteLapse(host: number, fromMs = sharedNowMs()): void {
    this.#note({ host, fromMs, isByCut: false });
  }

  /** @returns the time, on the shared clock */
  signalServer(host: number, signal: NodeJS.Signals): number {
    const atMs = sharedNowMs();
    if (signal !== 'SIGCONT') this.noteLapse(host, atMs);
    this.server(host).kill(signal);
    return atMs;
  }

  /** Kills the host's processes and takes its link down, until `boot` or `repair`. */
  async crash(host: number): Promise<void> {
    const { monitor, server } = this.host(host);
    if (server !== null) this.noteLapse(host);
    this.network.setLink(host, 'down');
    for (const process of [monitor, server]) process?.kill('SIGKILL');
    await Promise.all([monitor.ended(), server?.ended()]);
  }

  async boot(host: number): Promise<void> {
    this.network.setLink(host, 'up');
    await this.host(host).server?.restart();
    await this.host(host).monitor.restart();
  }

  /** Registers a function for the next `repair` to call. */
  untilRepaired(undo: () => Promise<void> | void): void {
    this.#repairs.push(undo);
  }

  /** Repairs every fault: partitions, downed links, and stopped or killed processes. */
  async repair(): Promise<void> {
    for (const undo of this.#repairs.splice(0)) await undo();
    this.network.cut([]);
    for (const { number, monitor, server } of this.hosts) {
      this.network.setLink(number, 'up');
      for (const process of [server, monitor]) process?.kill('SIGCONT');
      await server?.restart();
      await monitor.restart();
    }
    this.#endLapses(() => true);
  }

  /** Also stops the clients, so that a failed test does not affect the next. */
  async restore(): Promise<void> {
    await this.#stopClients();
    this.#clients.length = 0;
    await this.repair();
  }

  /** Waits until all running monitors agree that the group is healthy. */
  async settle(timeoutMs = SETTLE_TIMEOUT_MS): Promise<void> {
    const missing = async () => {
      await this.#restartServers();
      return await obstacleOf(this.hosts, this.#parts.program);
    };
    await this.waitFor('the group to be healthy', missing, timeoutMs);
  }

  async waitFor(
    what: string,
    missing: () => Promise<string | null> | string | null,
    timeoutMs = 30_000,
  ): Promise<void> {
    await waitUntil({ what, timeoutMs, timers, missing, everyMs: 20 });
  }

  /** Starts a client on host `on`. It stays with the server on host `to`, or by default asks the monitors. */
  async startClient(name: string, { on, to }: { on: number; to?: number }): Promise<void> {
    const { dir, network } = this.#parts;
    const key = `${name}-${++this.#started}`;
    const logFile = join(dir, `${key}.writes`);
    const monitors: readonly Endpoint[] = this.hosts.map(({ address }) => ({ address, port: PORTS.resp }));
    const argument: ClientPlan = {
      key,
      everyMs: WRITE_EVERY_MS,
      logFile,
      group: LAB_GROUP,
      monitors,
      server: to === undefined ? null : { address: this.host(to).address, port: PORTS.redis },
    };
    const sinceUnixMs = Date.now();
    const process = await startScript({ script: 'clients/client.ts', name, argument, host: on, dir, network });
    this.#clients.push({ name, key, logFile, process, sinceUnixMs });
  }

  /** What the clients have logged so far. */
  writes(client?: string): readonly Write[] {
    return this.#clients.flatMap(({ name, logFile }) =>
      (client === undefined || client === name) && existsSync(logFile)
        ? readHistory(name, readFileSync(logFile, 'utf8'))
        : [],
    );
  }

  /** Waits for a write that was acknowledged after `sinceMs`, by the server on host `by` if given. */
  async waitForAcknowledged(
    client: string,
    { by, sinceMs = 0 }: { by?: number; sinceMs?: number } = {},
    timeoutMs = 30_000,
  ) {
    const isWanted = ({ outcome, endedMs, server }: Write) =>
      outcome === 'acknowledged' && endedMs > sinceMs && (by === undefined || server === this.serverName(by));
    const missing = () => {
      const writes = this.writes(client);
      const last = writes.at(-1);
      return writes.some(isWanted) ? null : `the last was ${last?.outcome} by ${last?.server} ${last?.code}`;
    };
    await this.waitFor(`an acknowledged write of ${client}${by === undefined ? '' : ` by ${by}`}`, missing, timeoutMs);
  }

  /** Waits until a server other than that of host `former` has acknowledged a write of the client `following`. */
  async waitForSuccessor(former: number, { sinceMs = 0, timeoutMs = 30_000 } = {}): Promise<void> {
    const isWanted = ({ outcome, endedMs, server }: Write) =>
      outcome === 'acknowledged' && endedMs > sinceMs && server !== this.serverName(former);
    const missing = () => (this.writes('following').some(isWanted) ? null : 'there is none');
    await this.waitFor('a write on a new master', missing, timeoutMs);
  }

  /**
   * Stops the clients, compares their logs with the master's data, and deletes that data, so that later clients get a
   * fresh report. The group must be healthy.
   */
  async report(): Promise<SetReport> {
    await this.#stopClients();
    const master = await this.master();
    const survivors = new Map<string, ReadonlySet<number>>();
    for (const { name, key } of this.#clients) {
      const values = await master.ask('redis', 'SMEMBERS', key);
      survivors.set(name, new Set((values as string[]).map(Number)));
      await master.ask('redis', 'UNLINK', key);
    }
    const report = setReport({ writes: this.writes(), survivors, kept: await this.#kept(), lapses: this.#lapses });
    this.#clients.length = 0;
    return report;
  }

  /** Each client's writes in lost and found; null if the monitors do not save any. */
  async #kept(): Promise<ReadonlyMap<string, ReadonlySet<number>> | null> {
    if (this.#parts.program.name !== 'quorate') return null;
    const kept = await savedWrites({
      hostDirs: this.hosts.map(({ dir }) => dir),
      keys: this.#clients.map(({ key }) => key),
      sinceUnixMs: Math.min(...this.#clients.map(({ sinceUnixMs }) => sinceUnixMs)),
    });
    return new Map(this.#clients.map(({ name, key }) => [name, kept.get(key) ?? new Set()]));
  }

  /** According to the first running monitor. */
  async master(): Promise<LabHost> {
    const asked = this.hosts.find(({ monitor }) => monitor.isAlive());
    const answer = await asked?.ask('resp', 'SENTINEL', 'GET-MASTER-ADDR-BY-NAME', LAB_GROUP);
    const found = this.hosts.find(({ address }) => Array.isArray(answer) && address === answer[0]);
    if (found === undefined) throw new Error(`no host is the master ${String(answer)}`);
    return found;
  }

  serverName(host: number): string {
    return `${this.host(host).address}:${PORTS.redis}`;
  }

  close(): void {
    this.#parts.close();
  }

  /** Does what systemd would. A monitor kills a server that it cannot fence in any other way. */
  async #restartServers(): Promise<void> {
    for (const { server } of this.hosts) await server?.restart();
  }

  async #stopClients(): Promise<void> {
    await Promise.all(this.#clients.map(({ process }) => process.stop(2000)));
  }

  #note({ host, fromMs, isByCut }: { host: number; fromMs: number; isByCut: boolean }): void {
    this.#lapses.push({ server: this.serverName(host), fromMs, toMs: Number.POSITIVE_INFINITY, isByCut });
  }

  #endLapses(isOver: (lapse: { isByCut: boolean }) => boolean): void {
    const nowMs = sharedNowMs();
    for (const lapse of this.#lapses.filter(isOver)) lapse.toMs = Math.min(lapse.toMs, nowMs);
  }
}

/** Starts two writers: `beside` stays with the master on its host, and `following` asks the monitors. */
export async function startBothClients(lab: Lab, master: number): Promise<void> {
  await lab.startClient('beside', { on: master, to: master });
  await lab.startClient('following', { on: lab.clientHost });
  await lab.waitForAcknowledged('beside');
  await lab.waitForAcknowledged('following', { by: master });
}
