// The PostgreSQL lab: hosts with a server, an agent and a monitor, their faults, and the final accounting of rows.

import { chmodSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { GroupDocument } from '../../../../src/api/group.js';
import type { Address } from '../../../../src/platform/endpoint/host-port.js';
import { waitUntil } from '../../../../tools/local-hosts/deadline.js';
import { APP, POSTGRES_PORT } from '../../../../tools/local-hosts/postgres/postgres-host.js';
import type { ProcessHandle } from '../../../../tools/local-hosts/process-handle.js';
import { systemTimers as timers } from '../../../../src/platform/timers.js';
import { sharedNowMs } from '../clients/client-plan.js';
import { between } from '../hosts/cut.js';
import { getDocument, getText } from '../hosts/host-sockets.js';
import { startOn, startRelay } from '../hosts/lab-host.js';
import { beginLab } from '../hosts/lifecycle.js';
import { LAB_GROUP } from '../hosts/monitor-program.js';
import { createNetwork, type Network } from '../hosts/network.js';
import { BIN } from '../hosts/ts-command.js';
import { filesOf, writeConfig, type Files } from './host-files.js';
import { logTails } from './log-tails.js';
import { rowReport, type RowReport } from './row-report.js';
import type { Lapse } from '../writes/set-report.js';
import { Writers } from './writers.js';
import { signal } from '../../../../src/engines/postgres/agent/server/processes.js';
import { runTool } from '../hosts/system-tool.js';

export type { Files };

/** The servers are on hosts 1 to 3. */
export const CLIENT_HOST = 4;

export interface PostgresLabOptions {
  /** Extra keys for the group, and under `postgres`. */
  readonly group?: Readonly<Record<string, unknown>>;
  readonly postgres?: Readonly<Record<string, unknown>>;
  /** Keys under `postgres.pgbackrest`, for a `Repository` that `prepare` creates. */
  readonly pgbackrest?: Readonly<Record<string, unknown>>;
  /** Extra postgresql.conf lines. */
  readonly lines?: readonly string[];
  /** Selects a PostgreSQL version. */
  readonly binDir?: string;
  /** Changes the network before anything is started, as to give the hosts names. */
  readonly adapt?: (network: Network, dir: string) => Promise<Network>;
  /** Runs when host 1 has its database, before any monitor or agent is started. */
  readonly prepare?: (hosts: readonly Files[], network: Network) => Promise<void>;
}

export interface PostgresLabHost extends Files {
  readonly monitor: ProcessHandle;
  readonly agent: ProcessHandle;
}

/** Starts from what an operator has: one PostgreSQL server with stock settings and data, and two empty directories. */
export async function openPostgresLab(options: PostgresLabOptions = {}): Promise<PostgresLab> {
  const { dir, close } = beginLab();
  try {
    chmodSync(dir, 0o711);
    const created = createNetwork(CLIENT_HOST);
    const network = (await options.adapt?.(created, dir)) ?? created;
    const files = [1, 2, 3].map((number) => filesOf(network, { ...options, number, dir }));
    const launches = files.map((each) => writeConfig(each, files, options));
    await files[0]?.server.create(files[0].inside);
    await options.prepare?.(files, network);
    const hosts = files.map(async (each, index) => {
      await startRelay(network, each, ['http']);
      const agent = await startOn(network, each.number, each.server.agentLaunch(join(BIN, 'quorate-postgres')));
      const monitor = await startOn(network, each.number, launches[index] as ReturnType<typeof writeConfig>);
      return { ...each, agent, monitor };
    });
    return new PostgresLab({ hosts: await Promise.all(hosts), network, dir, close });
  } catch (error) {
    close();
    throw error;
  }
}

export class PostgresLab {
  readonly hosts: readonly PostgresLabHost[];
  readonly network: Network;
  readonly dir: string;
  readonly writers: Writers;
  readonly close: () => void;
  readonly #repairs: (() => Promise<unknown> | void)[] = [];
  #lapses: Lapse[] = [];

  constructor({ hosts, network, dir, close }: Pick<PostgresLab, 'hosts' | 'network' | 'dir' | 'close'>) {
    this.hosts = hosts;
    this.network = network;
    this.dir = dir;
    this.close = () => {
      // A killed postmaster would leak its shared memory.
      for (const { agent, server } of hosts) {
        agent.kill('SIGKILL');
        signal(server.pids()[0] ?? 0, 'SIGQUIT');
      }
      runTool('sleep', ['0.2']);
      close();
    };
    this.writers = new Writers(dir, network);
  }

  /** The addresses of the servers, for a client that finds the master by itself. */
  get servers(): readonly Address[] {
    return this.hosts.map(({ address }) => ({ host: address, port: POSTGRES_PORT }));
  }

  host(number: number): PostgresLabHost {
    return this.hosts[number - 1] as PostgresLabHost;
  }

  /** The other two hosts. */
  others({ number }: Files): readonly [PostgresLabHost, PostgresLabHost] {
    return this.hosts.filter((each) => each.number !== number) as [PostgresLabHost, PostgresLabHost];
  }

  /** The group as the monitor of this host shows it. */
  async table({ dir }: Files): Promise<GroupDocument> {
    return (await getDocument(join(dir, 'http.sock'), `/api/v1/groups/${LAB_GROUP}`)) as GroupDocument;
  }

  metrics({ dir }: Files): Promise<string> {
    return getText(join(dir, 'http.sock'), '/metrics');
  }

  async master(observer: Files = this.host(1)): Promise<PostgresLabHost> {
    const { master } = await this.table(observer);
    const found = this.hosts.find(({ address }) => address === master);
    if (found === undefined) throw new Error(`no host is the master ${master}`);
    return found;
  }

  /** Waits until the table of a monitor, with its notes, matches. */
  async shows(observer: Files, pattern: RegExp, timeoutMs = 30_000): Promise<void> {
    const missing = () =>
      this.table(observer)
        .then(textOf, String)
        .then((text) => (pattern.test(text) ? null : text));
    await waitUntil({ what: `a table with ${pattern}`, timeoutMs, timers, missing });
  }

  /** Waits until all monitors report `ok`, agree on the master, and vote: one that has restarted abstains for a lease. */
  async settle(timeoutMs = 60_000): Promise<PostgresLabHost> {
    const missing = async (): Promise<string | null> => {
      const tables = await Promise.all(this.hosts.map((host) => this.table(host)));
      const unhealthy = tables.find(
        ({ state, master, epoch }) => state !== 'ok' || master !== tables[0]?.master || epoch !== tables[0].epoch,
      );
      if (unhealthy !== undefined) return textOf(unhealthy);
      return tables.some(({ lease }) => lease.abstains_ms > 0) ? 'a monitor abstains' : null;
    };
    await waitUntil({
      what: 'the group to be healthy',
      timeoutMs,
      timers,
      missing: () => missing().catch(String),
      everyMs: 50,
    });
    return this.master();
  }

  /** Starts a writer that finds the master by itself, and one on the host of the master that stays with it. */
  async startWriters(master: Files, { isHostile }: { isHostile: boolean }): Promise<void> {
    await this.writers.start('following', { on: CLIENT_HOST, servers: this.servers });
    await this.writers.start('beside', {
      on: master.number,
      servers: [{ host: master.address, port: POSTGRES_PORT }],
      isHostile,
    });
    for (const name of ['following', 'beside']) await this.writers.acknowledged(name);
  }

  /** Asynchronous writes that this server acknowledges from now on may be lost, until `endLapses`. @returns the time */
  noteLapse({ name }: Files, lagMs = 200): number {
    const fromMs = sharedNowMs();
    // On a busy machine, a commit may take a while to reach the standbys.
    this.#lapses.push({ server: name, fromMs: fromMs - lagMs, toMs: Number.POSITIVE_INFINITY });
    return fromMs;
  }

  /** Partitions a host from all others, and returns the time. */
  cutOff(host: Files): number {
    const fromMs = this.noteLapse(host);
    this.network.cut(between([host.number], [...this.others(host).map(({ number }) => number), CLIENT_HOST]));
    return fromMs;
  }

  /** Kills all processes of a host, and takes its link down. */
  async crash(host: PostgresLabHost): Promise<void> {
    this.noteLapse(host);
    this.network.setLink(host.number, 'down');
    for (const each of [host.monitor, host.agent]) each.kill('SIGKILL');
    host.server.signal('SIGKILL');
    await Promise.all([host.monitor.ended(), host.agent.ended()]);
    host.server.signal('SIGKILL');
  }

  untilRepaired(undo: () => Promise<unknown> | void): void {
    this.#repairs.push(undo);
  }

  /** Clears every fault. The agents restart their servers. */
  async repair(): Promise<void> {
    for (const undo of this.#repairs.splice(0)) await undo();
    this.network.cut([]);
    for (const { number, server, monitor, agent } of this.hosts) {
      this.network.setLink(number, 'up');
      server.signal('SIGCONT');
      for (const each of [agent, monitor]) each.kill('SIGCONT');
      await Promise.all([agent.restart(), monitor.restart()]);
    }
  }

  /** From now on no acknowledged write may be lost. */
  endLapses(): void {
    this.#lapses = this.#lapses.map((lapse) => ({ ...lapse, toMs: Math.min(lapse.toMs, sharedNowMs()) }));
  }

  /** Stops the writers, and compares their logs with all servers and lost and found. The group must be healthy. */
  async report(): Promise<RowReport> {
    await this.writers.stop();
    const master = await this.settle();
    await this.awaitSameRows(master);
    const report = await rowReport(this, master, this.#lapses);
    await master.server.sql('truncate public.writes', APP);
    this.writers.forget();
    this.#lapses = [];
    return report;
  }

  /** Waits until each standby has exactly the rows of the master. */
  async awaitSameRows(master: Files): Promise<void> {
    const sumOf = ({ server }: Files) =>
      server
        .sql('select count(*), sum(hashtext(client || value)) from public.writes', APP)
        .then(JSON.stringify, String);
    const missing = async (): Promise<string | null> => {
      const sums = await Promise.all([master, ...this.others(master)].map(sumOf));
      return new Set(sums).size === 1 ? null : sums.join(' ');
    };
    await waitUntil({ what: 'the same rows on all servers', timeoutMs: 30_000, timers, missing, everyMs: 100 });
  }

  /** The end of each log, to explain a failure. */
  logTail(count?: number): string {
    return logTails(
      this.hosts.map(({ server }) => server),
      count,
    );
  }

  /** Deletes the server's data, as if its disk had been replaced. */
  async wipe({ agent, server }: PostgresLabHost): Promise<void> {
    await agent.stop(3000);
    server.signal('SIGKILL');
    for (const name of readdirSync(server.dataDir))
      rmSync(join(server.dataDir, name), { recursive: true, force: true, maxRetries: 3 });
  }
}

function textOf({ state, master, servers, notes }: GroupDocument): string {
  return [
    `${state}, master ${master}`,
    ...servers.map(({ host, status }) => `${host} ${status.text}`),
    ...notes.map(({ text }) => text),
  ].join('; ');
}
