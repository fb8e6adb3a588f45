// PostgreSQL hosts in namespaces, on which `ts setup` and `ts join` run as they do without systemd.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { firstValue } from '../../../src/engines/postgres/sql/session.js';
import { pause, systemTimers as timers } from '../../../src/platform/timers.js';
import { findPostgres, PostgresHost } from '../../../tools/local-hosts/postgres/postgres-host.js';
import { Writers } from '../lab/postgres/writers.js';
import { tsCommand, BIN } from '../lab/hosts/ts-command.js';
import { waitFor } from '../wait-for.js';
import { Fleet, HOSTS } from './fleet.js';

export class PostgresSetup {
  readonly fleet = new Fleet('namespaces');
  readonly writers: Writers;
  readonly #servers: readonly PostgresHost[];
  #isClosed = false;

  /** `lines` are for postgresql.conf. No server is created yet. */
  constructor(lines: readonly string[]) {
    const { fleet } = this;
    if (fleet.network === null) throw new Error('the fleet has no network');
    const binDir = process.env['POSTGRES_BIN'] ?? findPostgres();
    this.#servers = HOSTS.map(
      (n) => new PostgresHost({ dir: fleet.home(n), binDir, lines: ['fsync = off', ...lines] }),
    );
    this.writers = new Writers(fleet.dir, fleet.network);
  }

  server(n: number): PostgresHost {
    return this.#servers[n - 1] as PostgresHost;
  }

  async value(n: number, query: string): Promise<string | null> {
    return firstValue(await this.server(n).sql(query));
  }

  async awaitValue(n: number, query: string, wanted: string): Promise<void> {
    const isWanted = async (): Promise<boolean> => {
      const value = await this.value(n, query);
      if (value === wanted) return true;
      throw new Error(`it is ${value}`);
    };
    await waitFor(`${wanted} from ${query} on host ${n}`, isWanted, 60_000);
  }

  /** Runs `ts setup` or `ts join`, and starts the monitor and the agent when it asks. */
  async run(n: number, ...words: readonly string[]): Promise<{ code: number | null; said: string }> {
    const { fleet } = this;
    const host = [
      '--address',
      fleet.address(n),
      '--data-dir',
      this.#stateDir(n),
      '--server-config',
      this.server(n).configFile,
    ];
    const [command, ...args] = tsCommand({ inside: fleet.inside(n), dir: fleet.home(n) }, [
      ...words,
      ...host,
      '--yes',
      '--timeout',
      '60',
    ]);
    const child = spawn(command, args);
    let said = '';
    const read = (bytes: Buffer): void => {
      said += String(bytes);
      if (String(bytes).includes('Start the monitor now')) void this.#serve(n);
    };
    for (const stream of [child.stdout, child.stderr]) stream.on('data', read);
    await once(child, 'close');
    return { code: child.exitCode, said };
  }

  /** Rejects unless the command succeeds. Resolves with its output. */
  async succeed(n: number, ...words: readonly string[]): Promise<string> {
    const { code, said } = await this.run(n, ...words);
    if (code !== 0) throw new Error(`ts ${words[0]} on host ${n} exited with ${code}:\n${said}`);
    return said;
  }

  async joinWords(): Promise<readonly string[]> {
    const { token } = JSON.parse(await this.fleet.order(1, 'invite', '--json')) as { token: string };
    const file = join(this.fleet.dir, `token-${token.slice(0, 8)}`);
    writeFileSync(file, token, { mode: 0o600 });
    return ['join', this.fleet.address(1), '--token-file', file];
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.writers.stop();
    await this.fleet.stop();
    for (const server of this.#servers) server.signal('SIGQUIT');
    await waitFor('the exit of the servers', () => this.#servers.every((server) => server.pids().length === 0));
    await this.fleet.close();
  }

  #stateDir(n: number): string {
    return join(this.fleet.home(n), 'quorate');
  }

  /** Does what quorated.service and quorate-members.path would. */
  async #serve(n: number): Promise<void> {
    const { fleet } = this;
    const start = (name: string) => fleet.start(n, name, [join(BIN, name), '--config', fleet.configFile(n)]);
    const monitor = await start('quorated');
    fleet.monitors.set(n, monitor);
    await start('quorate-postgres');
    for (const marker = join(this.#stateDir(n), 'members-changed'); !this.#isClosed; await pause(timers, 100)) {
      if (!existsSync(marker)) continue;
      rmSync(marker);
      while (!this.#isClosed && (await fleet.ts(n, 'config', 'pull')).code !== 0) await pause(timers, 500);
      monitor.kill('SIGHUP');
    }
  }
}
