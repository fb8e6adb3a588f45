// Redis hosts on loopback addresses, whose servers and monitors a test starts one by one. `Bed` starts them all.

import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { writeQuorateConfig, type QuorateSettings } from '../../../tools/local-hosts/monitor-process.js';
import { waitUntil } from '../../../tools/local-hosts/deadline.js';
import { replicationObstacle } from '../../../tools/local-hosts/redis-process.js';
import { startProcess, type ProcessHandle } from '../../../tools/local-hosts/process-handle.js';
import type { ConfigDocument } from '../../../src/api/config.js';
import type { GroupDocument } from '../../../src/api/group.js';
import { errorMessage } from '../../../src/platform/errors.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { ROOT } from '../../../tools/root.js';
import { readLogLines } from '../log-lines.js';
import { startRedis, type RedisProcess, type RedisStart } from '../servers/redis-server.js';
import { REQUEST_TIMEOUT_MS } from '../soon.js';
import { waitFor, waitOn } from '../wait-for.js';
import { ts } from './programs.js';

export const GROUP = 'telemetry';
/** The default, and also the lease. A fence must succeed within a tenth of it, although other tests share the processors. */
const DOWN_AFTER_MS = 5000;
/** Each request for a document takes processor time from the test and from the monitor. */
const pollMonitor = waitOn(timers, 50);

export class Site {
  readonly addresses: readonly string[];
  readonly dir = mkdtempSync(join(tmpdir(), 'quorate-site-'));
  readonly #servers = new Map<number, RedisProcess>();
  readonly #monitors = new Map<number, ProcessHandle>();
  readonly #programs: ProcessHandle[] = [];

  /** Hosts are 127.0.5.1, .2 and so on. A second site of the same test needs another `subnet`. */
  constructor({ hosts = 3, subnet = 5 } = {}) {
    this.addresses = Array.from({ length: hosts }, (_, n) => `127.0.${subnet}.${n + 1}`);
  }

  address(n: number): string {
    const address = this.addresses[n - 1];
    if (address === undefined) throw new Error(`no host ${n}`);
    return address;
  }

  /** Starts the server of host n; `follows` is the host of its master. */
  async startServer(n: number, given: Partial<RedisStart> & { follows?: number } = {}): Promise<RedisProcess> {
    const { follows, ...start } = given;
    const replicaOf = follows === undefined ? {} : { replicaOf: { host: this.address(follows), port: 6379 } };
    const server = await startRedis({ host: this.address(n), port: 6379, ...replicaOf, ...start });
    this.#servers.set(n, server);
    return server;
  }

  /** Makes host 1 the master of all others, and waits until they have its data. */
  async startServers(given: Partial<RedisStart> = {}): Promise<void> {
    await this.startServer(1, given);
    for (let n = 2; n <= this.addresses.length; n++) await this.startServer(n, { ...given, follows: 1 });
    const missing = () => replicationObstacle(this.server(1).cli('INFO', 'replication'), this.addresses.length - 1);
    await waitUntil({ what: 'replication between the servers', timeoutMs: 30_000, timers, missing });
  }

  server(n: number): RedisProcess {
    const server = this.#servers.get(n);
    if (server === undefined) throw new Error(`no server on host ${n}`);
    return server;
  }

  /** Writes the configuration of host n and starts its quorated. */
  async startMonitor(n: number, settings?: QuorateSettings, options: readonly string[] = []): Promise<ProcessHandle> {
    return await this.launch(n, 'quorated', ['--config', this.writeConfig(n, settings), ...options]);
  }

  async startMonitors(settings?: QuorateSettings, options?: readonly string[]): Promise<void> {
    for (let n = 1; n <= this.addresses.length; n++) await this.startMonitor(n, settings, options);
  }

  /**
   * Runs a program in bin/, or one with an absolute path, as the monitor of host n. It is executed directly, because its
   * shebang has Node options.
   */
  async launch(n: number, program: string, args: readonly string[]): Promise<ProcessHandle> {
    const command = resolve(ROOT, 'bin', program);
    const logFile = this.logFile(n);
    const launch = { name: `${program} ${n}`, command, args, cwd: this.dir, logFile };
    const handle = await startProcess({ launch, timers });
    this.#monitors.set(n, handle);
    return handle;
  }

  /** Starts another program, which is stopped when the site is closed. */
  async startProgram(name: string, command: string, args: readonly string[]): Promise<void> {
    const launch = { name, command, args, cwd: this.dir, logFile: join(this.dir, `${name}.log`) };
    this.#programs.push(await startProcess({ launch, timers }));
  }

  monitor(n: number): ProcessHandle {
    const monitor = this.#monitors.get(n);
    if (monitor === undefined) throw new Error(`no monitor on host ${n}`);
    return monitor;
  }

  /** @returns the path of the file */
  writeConfig(n: number, { monitor, ...others }: QuorateSettings = {}): string {
    const file = this.configFile(n);
    const hosts = { servers: this.addresses, monitors: this.addresses };
    const plan = { address: this.address(n), dir: this.dir, group: GROUP, ...hosts, downAfterMs: DOWN_AFTER_MS };
    writeQuorateConfig(file, plan, { monitor: { name: `m${n}`, data_dir: this.dataDir(n), ...monitor }, ...others });
    return file;
  }

  configFile(n: number): string {
    return join(this.dir, `quorate-${n}.yaml`);
  }

  dataDir(n: number): string {
    return join(this.dir, `data-${n}`);
  }

  logFile(n: number): string {
    return join(this.dir, `monitor-${n}.log`);
  }

  log(n: number): string {
    return readFileSync(this.logFile(n), 'utf8');
  }

  /** The group as monitor n reports it. */
  document(n: number): Promise<GroupDocument> {
    return this.#get(n, `groups/${GROUP}`);
  }

  configuration(n: number): Promise<ConfigDocument> {
    return this.#get(n, 'config');
  }

  async #get<T>(n: number, path: string): Promise<T> {
    const answer = await fetch(`http://${this.address(n)}:8379/api/v1/${path}`, {
      signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS),
    });
    if (!answer.ok) throw new Error(`monitor ${n} answers ${answer.status}: ${await answer.text()}`);
    return (await answer.json()) as T;
  }

  async status(server: number, seenBy: number): Promise<string> {
    const { servers } = await this.document(seenBy);
    return servers.find(({ host }) => host === this.address(server))?.status.text ?? 'missing';
  }

  /** Runs `ts` with monitor n. */
  ts(n: number, ...args: string[]) {
    return ts('--monitor', this.address(n), ...args);
  }

  /** Throws unless the command succeeds. @returns its output */
  async run(n: number, ...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.ts(n, ...args);
    if (code !== 0) throw new Error(`ts ${args.join(' ')} exited with ${code}: ${stdout}${stderr}`);
    return stdout;
  }

  /** Polls until monitor `seenBy` shows the wanted state. A timeout error includes the last state seen. */
  async waitFor(what: string, seenBy: number, isWanted: (group: GroupDocument) => boolean): Promise<void> {
    let shown = 'nothing';
    const look = async () => {
      const group = await this.document(seenBy);
      const statuses = group.servers.map(({ host, status }) => `${host} ${status.text}`);
      shown = [`master ${group.master} (${group.phase})`, ...statuses, ...group.notes.map(({ text }) => text)].join(
        '; ',
      );
      return isWanted(group);
    };
    await pollMonitor(what, look, 30_000).catch((cause: unknown) => {
      const logs = [...this.#monitors].map(
        ([n, monitor]) => `monitor ${n} ${monitor.isAlive() ? 'runs' : 'has ended'}:\n${monitor.logTail()}`,
      );
      throw new Error([`monitor ${seenBy} does not show ${what}, but: ${shown}`, ...logs].join('\n'), { cause });
    });
  }

  async waitForMaster(master: number, seenBy: number): Promise<void> {
    const wanted = this.address(master);
    await this.waitFor(
      `${wanted} as master`,
      seenBy,
      (group) => group.phase === 'stable' && group.master?.split(':')[0] === wanted,
    );
  }

  /**
   * Waits until these monitors agree on a master other than the server of host `former`. Among equal replicas the first
   * in the order is preferred, but it is passed over if it responds late, or if it has missed the master's last write.
   * @returns its host
   */
  async waitForSuccessor(former: number, [first, ...others]: readonly [number, ...number[]]): Promise<number> {
    let host = 0;
    await this.waitFor('another master', first, ({ master, phase }) => {
      host = this.addresses.indexOf(master?.split(':')[0] ?? '') + 1;
      return phase === 'stable' && host !== 0 && host !== former;
    });
    for (const n of others) await this.waitForMaster(host, n);
    return host;
  }

  /** Waits until these monitors (by default all) have the cluster configuration, and report no problem in the group. */
  async settle(monitors: readonly number[] = this.addresses.map((_, place) => place + 1)): Promise<void> {
    await Promise.all([...this.#servers.values()].map((server) => server.revive()));
    for (const n of monitors) {
      await this.waitFor('a healthy group', n, isHealthy).catch((cause: unknown) => {
        throw new Error([errorMessage(cause), ...this.#obituaries()].join('\n'), { cause });
      });
      await waitFor(`a revision on host ${n}`, async () => (await this.configuration(n)).revision > 0);
    }
  }

  /** Prepares a site that several tests share: restarts what has ended, and makes host 1 the master of a healthy group. */
  async recover(): Promise<void> {
    for (const server of this.#servers.values()) await (server.isAlive() ? server.kill('SIGCONT') : server.restart());
    for (const monitor of this.#monitors.values()) await monitor.restart();
    await this.settle();
    await waitFor('a switchover to host 1', () => this.run(1, 'add', 'server', ...this.addresses).then(() => true));
    for (const n of this.#monitors.keys()) await this.waitForMaster(1, n);
    await this.settle();
  }

  /** For each server that is not running: the end of its log, and the fences of its monitor. */
  #obituaries(): readonly string[] {
    return [...this.#servers].flatMap(([n, server]) => {
      if (server.isAlive()) return [];
      const own = readFileSync(join(server.dir, 'redis.log'), 'utf8').split('\n').slice(-40);
      const fences = this.#monitors.has(n) ? (this.log(n).match(/^.*"msg":"fence".*$/gm) ?? []) : [];
      return [`server ${n} is not running:`, ...own, ...fences];
    });
  }

  async close(): Promise<void> {
    await Promise.all([...this.#programs, ...this.#monitors.values()].map((each) => each.stop(3000)));
    await Promise.all([...this.#servers.values()].map((server) => server.stop()));
    const logs = [...this.#monitors.keys()].map((n) => this.log(n));
    rmSync(this.dir, { recursive: true, force: true });
    for (const log of logs) readLogLines(log);
  }
}

function isHealthy({ state, master, responder, servers }: GroupDocument): boolean {
  return (
    state === 'ok' &&
    servers.every(({ server, evidence }) => {
      const own = evidence.find(({ monitor }) => monitor === responder.monitor);
      return server === master || (own?.link === 'up' && !own.is_syncing);
    })
  );
}
