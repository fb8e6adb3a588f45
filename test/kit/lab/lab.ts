import { readFileSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { waitUntil } from '../../../tools/local-hosts/deadline.js';
import { PORTS, type Endpoint } from '../../../tools/local-hosts/free-ports.js';
import type { ProcessHandle } from '../../../tools/local-hosts/process-handle.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { sharedNowMs, type ClientPlan } from './clients/client-plan.js';
import { reachOf, type Way } from './hosts/cut.js';
import { keptWrites } from './writes/kept-writes.js';
import { startScript, type LabHost } from './hosts/lab-host.js';
import { LAB_GROUP, type MonitorProgram } from './hosts/monitor-program.js';
import type { Network } from './hosts/network.js';
import { setReport, type SetReport } from './writes/set-report.js';
import { obstacleOf } from './settling.js';
import { readHistory, type Write } from './writes/write-history.js';

interface Client {
  readonly name: string;
  /** The key of its values. It changes with every run of a client. */
  readonly key: string;
  readonly logFile: string;
  readonly process: ProcessHandle;
  /** When it was started. */
  readonly sinceUnixMs: number;
}

const SETTLE_TIMEOUT_MS = 30_000;
/** Interval between two writes of a client. */
const WRITE_EVERY_MS = 5;

/** What a lab consists of; `close` removes all of it. */
export interface LabParts {
  readonly program: MonitorProgram;
  readonly hosts: readonly LabHost[];
  readonly dir: string;
  readonly network: Network;
  readonly clientHost: number;
  readonly close: () => void;
}

/** Hosts with real servers and monitors, and the faults that can happen to them. */
export class Lab {
  readonly hosts: readonly LabHost[];
  /** A host without server and monitor. */
  readonly clientHost: number;
  readonly #parts: LabParts;
  readonly #clients: Client[] = [];
  /** The actions that end the present faults. */
  readonly #remedies: (() => Promise<void> | void)[] = [];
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

  /** All hosts but these, the host of clients included. */
  others(...hosts: readonly number[]): readonly number[] {
    const all = [...this.hosts.map(({ number }) => number), this.clientHost];
    return all.filter((host) => !hosts.includes(host));
  }

  /**
   * Stops all packets in these directions until the next cut, or `heal`. @returns the start, on the clock of the
   * clients
   */
  cut(ways: readonly Way[]): number {
    const fromMs = sharedNowMs();
    this.#endLapses(({ isByCut }) => isByCut);
    const all = this.hosts.map(({ number }) => number);
    for (const { number } of this.hosts) {
      if (reachOf(number, all, ways) <= all.length / 2) this.#note({ host: number, fromMs, isByCut: true });
    }
    this.network.cut(ways);
    return fromMs;
  }

  /** Ends only the cuts. */
  heal(): void {
    this.network.cut([]);
    this.#endLapses(({ isByCut }) => isByCut);
  }

  /** Writes that the server acknowledges from now on may be lost, until all faults are repaired. */
  noteLapse(host: number, fromMs = sharedNowMs()): void {
    this.#note({ host, fromMs, isByCut: false });
  }

  /** Sends a signal to the server of a host. @returns the time, on the clock of the clients */
  signalServer(host: number, signal: NodeJS.Signals): number {
    const atMs = sharedNowMs();
    if (signal !== 'SIGCONT') this.noteLapse(host, atMs);
    this.server(host).kill(signal);
    return atMs;
  }

  /** Ends all processes of the host, and its link until it is started again. */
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

  /** Adds an action that the next `repair` carries out. */
  untilRepaired(remedy: () => Promise<void> | void): void {
    this.#remedies.push(remedy);
  }

  /** Ends every fault: cuts, dead links, and processes that were stopped or ended. */
  async repair(): Promise<void> {
    for (const remedy of this.#remedies.splice(0)) await remedy();
    this.network.cut([]);
    for (const { number, monitor, server } of this.hosts) {
      this.network.setLink(number, 'up');
      for (const process of [server, monitor]) process?.kill('SIGCONT');
      await server?.restart();
      await monitor.restart();
    }
    this.#endLapses(() => true);
  }

  /** Ends every fault and every client, so that a test that failed does not fail the next. */
  async restore(): Promise<void> {
    await this.#stopClients();
    this.#clients.length = 0;
    await this.repair();
  }

  /** Waits until all running monitors find everything healthy and agree. */
  async settle(timeoutMs = SETTLE_TIMEOUT_MS): Promise<void> {
    const missing = async () => {
      await this.#restartServers();
      return await obstacleOf(this.hosts, this.#parts.program);
    };
    await this.waitFor('the group to be well', missing, timeoutMs);
  }

  /** Polls until nothing is missing. */
  async waitFor(
    what: string,
    missing: () => Promise<string | null> | string | null,
    timeoutMs = 20_000,
  ): Promise<void> {
    await waitUntil({ what, timeoutMs, timers, missing, everyMs: 20 });
  }

  /** Starts a client on a host. It sticks to the server of host `to`; without `to` it asks all monitors for the master. */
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

  /** Waits until a client has an acknowledgement of this server, or of any, that is later than the given moment. */
  async waitForAcknowledged(
    client: string,
    { by, sinceMs = 0 }: { by?: number; sinceMs?: number } = {},
    timeoutMs = 20_000,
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

  /**
   * Ends the clients, compares their logs with the data of the master, and removes these data. The group must be
   * healthy. Clients that are started later get a report of their own.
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

  /** The writes of each client in lost-and-found; null if the monitors keep nothing. */
  async #kept(): Promise<ReadonlyMap<string, ReadonlySet<number>> | null> {
    if (this.#parts.program.name !== 'quorate') return null;
    const kept = await keptWrites({
      hostDirs: this.hosts.map(({ dir }) => dir),
      keys: this.#clients.map(({ key }) => key),
      sinceUnixMs: Math.min(...this.#clients.map(({ sinceUnixMs }) => sinceUnixMs)),
    });
    return new Map(this.#clients.map(({ name, key }) => [name, kept.get(key) ?? new Set()]));
  }

  /** The host of the master, according to the first monitor that runs. */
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

  /** Starts ended servers again, as systemd does. A monitor ends a server that it cannot fence in another way. */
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
