// PostgreSQL and its agent on a loopback address. There is no monitor: the test sends the commands.

import { mkdirSync, readFileSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { serverId, type ServerId, type ServerReport } from '../../../../sentinel/index.js';
import { readConfig } from '../../../../src/config/read.js';
import type { EngineServer, GroupNote } from '../../../../src/engines/contract/engine.js';
import { sendCommand } from '../../../../src/engines/postgres/agent-link/client.js';
import { agentSocket, type AgentCommand } from '../../../../src/engines/postgres/agent-link/protocol.js';
import { ROOT } from '../../../../tools/root.js';
import { listLog } from '../../list-log.js';
import { using } from '../../../../src/engines/postgres/host/connect.js';
import { postgresKind } from '../../../../src/engines/postgres/postgres-kind.js';
import { isPostgresGroup } from '../../../../src/engines/postgres/host/keys.js';
import { firstValue, openSession, type Session } from '../../../../src/engines/postgres/sql/session.js';
import { writeQuorateConfig } from '../../../../tools/local-hosts/monitor-process.js';
import {
  APP,
  POSTGRES_PORT,
  PostgresHost,
  findPostgres,
} from '../../../../tools/local-hosts/postgres/postgres-host.js';
import { startProcess, type ProcessHandle } from '../../../../tools/local-hosts/process-handle.js';
import { systemTimers as timers } from '../../../../src/platform/timers.js';
import { signal } from '../../../../src/engines/postgres/agent/server/processes.js';
import { nodeFileSystem } from '../../../../src/platform/files/file-system.js';
import type { ContractServer } from '../../contract/engine-contract.js';
import { waitFor } from '../../wait-for.js';
import { warningsOn } from '../hosts/ts-command.js';

const GROUP = 'main';

/** Applied to all hosts. */
export interface HostOptions {
  /** Extra keys for the group, and under `postgres`. */
  readonly group?: Readonly<Record<string, unknown>>;
  readonly postgres?: Readonly<Record<string, unknown>>;
  /** Extra postgresql.conf lines. */
  readonly lines?: readonly string[];
  /** Shell code to run before the named PostgreSQL program. It can change the arguments. */
  readonly before?: Readonly<Record<string, string>>;
  /** The directory in which Quorate is installed. */
  readonly root?: string;
}

export interface HostLocation {
  readonly address: string;
  readonly dir: string;
  readonly addresses: readonly string[];
}

export class AgentHost implements ContractServer {
  readonly id: ServerId;
  readonly files: PostgresHost;
  readonly byHand = {
    stopMonitor: async () => {
      clearInterval(this.#pulse);
      await this.send({ kind: 'status', group: null });
    },
    restart: async () => {
      await this.files.run(['pg_ctl', 'stop', '-s', '-D', this.files.dataDir]);
      await this.files.start();
    },
    promote: async () => void (await this.files.sql('select pg_promote()')),
  };
  readonly #location: HostLocation;
  readonly #program: string;
  #note: GroupNote;
  #agent: ProcessHandle | null = null;
  #pulse: NodeJS.Timeout | undefined;

  /** Writes the configuration, and leaves the data directory empty. */
  constructor(location: HostLocation, options: HostOptions) {
    const { lines = [], before = {}, root = ROOT } = options;
    const { address, dir, addresses } = location;
    this.#location = location;
    this.#program = join(root, 'bin/quorate-postgres');
    this.id = idOf(address);
    this.#note = { servers: addresses.map(idOf), voters: [], master: null };
    mkdirSync(join(dir, 'quorate'), { recursive: true });
    const binDir = wrapPrograms(join(dir, 'bin'), { pg_basebackup: NO_SYNC, pg_rewind: NO_SYNC, ...before });
    this.files = new PostgresHost({ dir, binDir, lines: [`listen_addresses = '${address}'`, ...LINES, ...lines] });
    writeFileSync(this.files.hbaFile, 'local all all peer\nhost all all all trust\n');
    this.#configure(options);
  }

  /** Starts the agent, and sends it the group as a monitor would. */
  async startAgent(): Promise<void> {
    this.#agent = await startProcess({ launch: this.files.agentLaunch(this.#program), timers });
    const updateGroup = () => this.send({ kind: 'status', group: this.#note });
    this.#pulse = setInterval(() => void updateGroup(), 500);
    await waitFor('the agent', async () => (await updateGroup()).kind === 'status');
  }

  async updateGroup(change: Partial<GroupNote>): Promise<void> {
    this.#note = { ...this.#note, ...change };
    await this.send({ kind: 'status', group: this.#note });
  }

  /** Waits for a report that satisfies the condition. */
  async reports(what: string, isWanted: (report: ServerReport) => boolean, timeoutMs?: number): Promise<ServerReport> {
    const server = this.attach();
    const seen: ServerReport[] = [];
    const isReported = async (): Promise<boolean> => {
      const result = await server.probe(1000);
      if (result.kind === 'answered' && isWanted(result)) return seen.push(result) > 0;
      throw new Error(JSON.stringify(result));
    };
    await waitFor(`${this.id} to report ${what}`, isReported, timeoutMs).finally(() => void server.close());
    return seen[0] as ServerReport;
  }

  async restartAgent(options: HostOptions): Promise<void> {
    await this.killAgent();
    this.#configure(options);
    await this.startAgent();
    await this.isPrepared();
  }

  signalAgent(name: NodeJS.Signals): void {
    this.#agent?.kill(name);
  }

  async killAgent(): Promise<void> {
    clearInterval(this.#pulse);
    this.#agent?.kill('SIGKILL');
    await this.#agent?.ended();
  }

  send(command: AgentCommand, timeoutMs = 5000): ReturnType<typeof sendCommand> {
    return sendCommand({ socket: agentSocket(this.#home()), timers }, command, timeoutMs);
  }

  /** A server as the monitor on this host would see it. The caller closes it. */
  attach(server = this.id): EngineServer {
    const [group] = readConfig(join(this.#location.dir, 'quorate.yaml'), { hostName: 'test' }).groups;
    if (group === undefined || !isPostgresGroup(group)) throw new Error('this is not a PostgreSQL group');
    return postgresKind.open(group, { clientName: 'quorate-test', timers, home: this.#home() }).attach(server);
  }

  /** Waits until a probe finds the server with its data, and linked if it follows a master. */
  async answers(): Promise<void> {
    // The server may have to be cloned first.
    await this.reports('its data', ({ hasData, upstream }) => hasData === true && upstream?.isLinked !== false, 90_000);
  }

  /** Waits until the agent has nothing left to prepare. */
  async isPrepared(): Promise<void> {
    await waitFor(`${this.id} to be prepared`, async () => {
      const status = await this.send({ kind: 'status', group: this.#note });
      return status.kind === 'status' && status.problem === null;
    });
  }

  async kill(name: NodeJS.Signals): Promise<void> {
    this.files.signal(name);
    if (name === 'SIGKILL') await waitFor('the end', () => (this.files.signal(name), this.files.pids().length === 0));
  }

  /** Relies on the agent to restart the crashed server. */
  async restart(): Promise<void> {
    await this.kill('SIGKILL');
    await this.answers();
  }

  /** The session of a client. The caller closes it. */
  connect(user = APP, database = 'postgres'): Session {
    const login = { user, password: '', tls: null, settings: '-c synchronous_commit=on' };
    return openSession({ host: this.#location.address, port: POSTGRES_PORT, ...login, name: 'client', database });
  }

  write(key: string): Promise<boolean> {
    return using(this.connect(), (session) => session.query(`insert into public.keys values ('${key}')`)).then(
      () => true,
      () => false,
    );
  }

  /** Queries as the superuser, because a held or fenced server rejects even readers. */
  async has(key: string): Promise<boolean> {
    return (await this.files.sql(`select from public.keys where key = '${key}'`)).length > 0;
  }

  /** The warnings of `ts check config`. */
  checkConfig(): Promise<string> {
    return warningsOn({ inside: [], dir: this.#location.dir });
  }

  /** Waits until this standby has received all that the master has flushed. */
  async receivesAllOf(master: AgentHost): Promise<void> {
    const end = firstValue(await master.files.sql('select pg_current_wal_flush_lsn()'));
    const query = `select where pg_last_wal_receive_lsn() >= '${end}'`;
    await waitFor('the WAL', async () => (await this.files.sql(query)).length > 0);
  }

  /** A path in the agent's working directory. */
  inWorkDir(name: string): string {
    return join(`${this.files.dataDir}.quorate`, name);
  }

  agentLog(): string {
    return readFileSync(join(this.#location.dir, 'agent.log'), 'utf8');
  }

  async close(): Promise<void> {
    await this.killAgent();
    this.files.signal('SIGCONT');
    // A killed postmaster would leak its shared memory.
    signal(this.files.pids()[0] ?? 0, 'SIGQUIT');
    await waitFor('the end', () => this.files.pids().length === 0, 2000).catch(() => this.kill('SIGKILL'));
  }

  #configure({ group, postgres }: HostOptions): void {
    const { address, dir, addresses } = this.#location;
    const plan = { address, dir, group: GROUP, servers: addresses, monitors: addresses, downAfterMs: 1000 };
    const settings = { group: { ...this.files.groupKeys(postgres), ...group } };
    writeQuorateConfig(join(dir, 'quorate.yaml'), plan, settings);
  }

  #home() {
    return {
      address: this.#location.address,
      directory: join(this.#location.dir, 'quorate'),
      fs: nodeFileSystem,
      group: GROUP,
      log: listLog([]),
    };
  }
}

/** These settings spare the agent a restart. The lab uses the stock settings instead. */
const LINES = ['wal_log_hints = on', 'max_wal_senders = 15', 'fsync = off'];
const NO_SYNC = 'set -- --no-sync "$@"';

function idOf(address: string): ServerId {
  return serverId(`${address}:${POSTGRES_PORT}`);
}

function wrapPrograms(dir: string, before: Readonly<Record<string, string>>): string {
  const real = process.env['POSTGRES_BIN'] ?? findPostgres();
  mkdirSync(dir);
  for (const name of readdirSync(real)) {
    const script = `#!/bin/sh\n${before[name]}\nexec ${join(real, name)} "$@"\n`;
    if (name in before) writeFileSync(join(dir, name), script, { mode: 0o755 });
    else symlinkSync(join(real, name), join(dir, name));
  }
  return dir;
}
