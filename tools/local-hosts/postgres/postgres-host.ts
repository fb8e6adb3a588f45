// One PostgreSQL server for tests and tools. As on Debian, its configuration is outside the data directory.

import { execFile } from 'node:child_process';
import { chmodSync, chownSync, existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Owner } from '../../../src/engines/postgres/host/owner.js';
import { readOrEmpty } from '../../../src/platform/files/optional-file.js';
import { asUser, userNamed } from '../../../src/platform/users.js';
import { using } from '../../../src/engines/postgres/host/connect.js';
import { openSession, type Row, type Session, type SessionOptions } from '../../../src/engines/postgres/sql/session.js';
import { AppError } from '../../../src/platform/errors.js';
import { SERVER_PROGRAMS, processesIn, signal } from '../../../src/engines/postgres/agent/server/processes.js';
import type { Launch } from '../process-handle.js';

export const POSTGRES_PORT = 5432;
/** The clients' role and database. They log in without a password. */
export const APP = 'app';
export const GROUP_PASSWORD = 'of this machine only';

/** The bin directory of the newest installed Debian package. Throws `E_UNREACHABLE` if there is none. */
export function findPostgres(): string {
  const top = '/usr/lib/postgresql';
  const versions = existsSync(top) ? readdirSync(top).toSorted((a, b) => Number(b) - Number(a)) : [];
  const found = versions.map((version) => join(top, version, 'bin')).find((dir) => existsSync(join(dir, 'postgres')));
  if (found !== undefined) return found;
  throw new AppError('E_UNREACHABLE', 'PostgreSQL is not installed', {
    hint: 'Install it with: node bin/setup postgres',
  });
}

export interface PostgresHostOptions {
  /** The host's directory. The data owner must be able to traverse all its parents. */
  readonly dir: string;
  readonly binDir: string;
  /** Extra postgresql.conf lines. */
  readonly lines: readonly string[];
}

export class PostgresHost {
  /** PostgreSQL refuses to run as root. */
  readonly owner: Owner =
    process.getuid?.() === 0 ? userNamed('postgres') : { ...userInfo(), name: userInfo().username };
  readonly home: string;
  readonly dataDir: string;
  readonly configFile: string;
  readonly hbaFile: string;
  readonly logFile: string;
  readonly #options: PostgresHostOptions;

  /** Writes the configuration, and leaves the data directory empty. */
  constructor(options: PostgresHostOptions) {
    this.#options = options;
    this.home = join(options.dir, 'pg');
    this.dataDir = join(this.home, 'data');
    this.configFile = join(this.home, 'postgresql.conf');
    this.hbaFile = join(this.home, 'pg_hba.conf');
    this.logFile = `${this.dataDir}.quorate/server.log`;
    for (const dir of [this.dataDir, `${this.dataDir}.quorate`]) mkdirSync(dir, { recursive: true, mode: 0o700 });
    chmodSync(options.dir, 0o711);
    const places = [`hba_file = '${this.hbaFile}'`, `unix_socket_directories = '${this.home}'`];
    writeFileSync(
      this.configFile,
      `${[...places, 'shared_buffers = 32MB', 'dynamic_shared_memory_type = mmap', ...options.lines].join('\n')}\n`,
    );
    writeFileSync(this.hbaFile, `local all all peer\nhost ${APP} ${APP} all trust\n`);
    for (const path of [this.home, this.dataDir, `${this.dataDir}.quorate`, this.configFile, this.hbaFile]) {
      chownSync(path, this.owner.uid, this.owner.gid);
    }
  }

  /** The group's keys in quorate.yaml. */
  groupKeys(more: Readonly<Record<string, unknown>> = {}): Readonly<Record<string, unknown>> {
    const postgres = {
      data_dir: this.dataDir,
      bin_dir: this.#options.binDir,
      config_file: this.configFile,
      allow_restart: true,
      ...more,
    };
    return { engine: 'postgres', auth: { password: GROUP_PASSWORD }, postgres };
  }

  /**
   * Runs initdb, starts the server and calls `addApp`. `inside` is a command prefix that enters the host's namespace.
   */
  async create(inside: readonly string[] = []): Promise<void> {
    await this.run(['initdb', '--no-sync', '--no-locale', '--encoding=UTF8', '--auth=peer', '-D', this.dataDir]);
    await this.start(inside);
    await this.addApp();
  }

  /** Creates the clients' role, database and table. */
  async addApp(): Promise<void> {
    await this.sql(`create role ${APP} login`);
    await this.sql(`create database ${APP} owner ${APP}`);
    await this.sql(
      `create table public.writes (client text, value bigint, primary key (client, value)); alter table public.writes owner to ${APP}`,
      APP,
    );
  }

  /** Starts the server as an operator would. */
  async start(inside: readonly string[] = []): Promise<void> {
    await this.run(
      ['pg_ctl', 'start', '-s', '-D', this.dataDir, '-l', this.logFile, '-o', `--config-file=${this.configFile}`],
      inside,
    );
  }

  /** Runs a PostgreSQL program as the data owner. */
  async run([name = '', ...args]: readonly string[], inside: readonly string[] = []): Promise<string> {
    const { uid, gid } = this.owner;
    const asOwner = process.getuid?.() === 0 ? ['setpriv', `--reuid=${uid}`, `--regid=${gid}`, '--init-groups'] : [];
    const [command = '', ...words] = [...inside, ...asOwner, join(this.#options.binDir, name), ...args];
    return (await promisify(execFile)(command, words, { cwd: '/' })).stdout;
  }

  /** Runs statements as the superuser, over the Unix socket. */
  sql(text: string, database = 'postgres'): Promise<readonly Row[]> {
    return using(this.connect({ database }), (session) => session.query(text));
  }

  /** Opens a superuser session over the Unix socket. */
  connect(more: Pick<SessionOptions, 'database' | 'isReplication'>): Session {
    const { owner } = this;
    const login = {
      user: owner.name,
      password: '',
      tls: null,
      asUser: (connect: () => void) => asUser(owner, connect),
    };
    return openSession({ host: this.home, port: POSTGRES_PORT, ...login, name: 'operator', ...more });
  }

  /** All processes of the server, the postmaster first. */
  pids(): readonly number[] {
    const isPostmaster = (pid: number): number => Number(pid === postmasterIn(this.dataDir));
    return processesIn(this.dataDir, SERVER_PROGRAMS).toSorted((a, b) => isPostmaster(b) - isPostmaster(a));
  }

  signal(name: NodeJS.Signals): void {
    for (const pid of this.pids()) signal(pid, name);
  }

  /** The agent reads the quorate.yaml in the host's directory. */
  agentLaunch(program: string): Launch {
    const { dir } = this.#options;
    return {
      name: 'quorate-postgres',
      command: program,
      args: ['--config', join(dir, 'quorate.yaml')],
      cwd: dir,
      logFile: join(dir, 'agent.log'),
    };
  }
}

function postmasterIn(dataDir: string): number {
  return Number.parseInt(readOrEmpty(join(dataDir, 'postmaster.pid')), 10);
}
