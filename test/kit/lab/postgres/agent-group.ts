// Three PostgreSQL hosts with agents but no monitors, for tests of the agent.

import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { APP } from '../../../../tools/local-hosts/postgres/postgres-host.js';
import { runCommand } from '../../run-command.js';
import { freshHost } from '../../servers/loopback.js';
import { AgentHost, type HostOptions } from './agent-host.js';
import { logTails } from './log-tails.js';

/** The data directories start empty, and nothing is running. */
export class AgentGroup {
  readonly hosts: readonly [AgentHost, AgentHost, AgentHost];
  readonly #dir = mkdtempSync(join(tmpdir(), 'quorate-pg-'));

  constructor(options: HostOptions = {}, addresses = [freshHost(), freshHost(), freshHost()] as const) {
    chmodSync(this.#dir, 0o711);
    const at = (address: string) => new AgentHost({ address, addresses, dir: join(this.#dir, address) }, options);
    this.hosts = [at(addresses[0]), at(addresses[1]), at(addresses[2])];
  }

  /** Creates a database on the first host, runs `sql` in it, and unfences it through its agent. */
  async startMaster(sql = ''): Promise<AgentHost> {
    const [host] = this.hosts;
    await copyDatabase(host);
    await host.files.start();
    await host.files.sql(
      `create role ${APP} login; create table public.keys (key text); grant all on public.keys to ${APP}; ${sql}`,
    );
    await host.startAgent();
    await host.answers();
    await host.isPrepared();
    expect(await host.send({ kind: 'unfence' })).to.deep.equal({ kind: 'done' });
    return host;
  }

  /** Makes an empty host follow a master. Does not wait for the clone. */
  async beginClone(host: AgentHost, master: Pick<AgentHost, 'id'>): Promise<AgentHost> {
    await host.startAgent();
    expect(await host.send({ kind: 'follow', master: master.id, mayDiscard: false })).to.deep.equal({ kind: 'done' });
    return host;
  }

  /** The first host as a master, and the second as its standby. */
  async startPair(): Promise<readonly [AgentHost, AgentHost]> {
    const master = await this.startMaster();
    const standby = await this.beginClone(this.hosts[1], master);
    await standby.answers();
    return [master, standby];
  }

  async close(): Promise<void> {
    await Promise.all(this.hosts.map((host) => host.close()));
    rmSync(this.#dir, { recursive: true, force: true, maxRetries: 5 });
  }
}

/** Creates a database with small WAL segments. */
export async function initDatabase({ files }: AgentHost): Promise<void> {
  await files.run(['initdb', '--no-sync', '--no-locale', '--encoding=UTF8', '--wal-segsize=1', '-D', files.dataDir]);
}

let template: string | null = null;

/** Ten times faster than `initDatabase`, but the masters of all groups then share one system identifier. */
async function copyDatabase(host: AgentHost): Promise<void> {
  const { dataDir } = host.files;
  if (template !== null) return void (await runCommand('cp', ['-aT', template, dataDir]));
  await initDatabase(host);
  const dir = mkdtempSync(join(tmpdir(), 'quorate-pg-template-'));
  process.once('exit', () => rmSync(dir, { recursive: true, force: true }));
  await runCommand('cp', ['-aT', dataDir, dir]);
  template = dir;
}

/** Returns a factory for groups, which are closed after each test. */
export function useAgentGroups(): (...given: ConstructorParameters<typeof AgentGroup>) => AgentGroup {
  const groups: AgentGroup[] = [];
  afterEach(async function () {
    if (this.currentTest?.state === 'failed')
      process.stderr.write(logTails(groups.flatMap(({ hosts }) => hosts).map(({ files }) => files)));
    await Promise.all(groups.splice(0).map((group) => group.close()));
  });
  return (...given) => {
    const group = new AgentGroup(...given);
    groups.push(group);
    return group;
  };
}
