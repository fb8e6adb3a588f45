// A pgBackRest repository that all hosts of the PostgreSQL lab archive to.

import { appendFileSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Row } from '../../../../src/engines/postgres/sql/session.js';
import { APP, PostgresHost, findPostgres } from '../../../../tools/local-hosts/postgres/postgres-host.js';
import { runCommand } from '../../run-command.js';
import { waitFor } from '../../wait-for.js';
import type { Files } from './host-files.js';

export class Repository {
  /** Backups are restored here, and the repository is in its home. */
  readonly #scratch: PostgresHost;
  readonly #outageFile: string;

  private constructor(dir: string) {
    mkdirSync(dir);
    const binDir = process.env['POSTGRES_BIN'] ?? findPostgres();
    this.#scratch = new PostgresHost({ dir, binDir, lines: [] });
    this.#outageFile = join(dir, 'outage');
  }

  /** The first host's server must be running, with `archive_mode = on`. */
  static async create(hosts: readonly Files[]): Promise<Repository> {
    const first = hosts[0] as Files;
    const repository = new Repository(join(dirname(first.dir), 'backup'));
    for (const server of [...hosts.map((host) => host.server), repository.#scratch]) repository.#configure(server);
    await pgbackrest(first.server, 'stanza-create');
    await first.server.sql('select pg_reload_conf()');
    return repository;
  }

  get path(): string {
    return join(this.#scratch.home, 'repository');
  }

  backUp({ server }: Files): Promise<string> {
    return pgbackrest(server, 'backup', '--type=full', '--start-fast');
  }

  setAvailable(isAvailable: boolean): void {
    if (isAvailable) rmSync(this.#outageFile, { force: true });
    else writeFileSync(this.#outageFile, '');
  }

  /** Runs a query on the last backup, recovered to the end of the archive, or to a time. */
  async restored(query: string, time?: string): Promise<readonly Row[]> {
    const server = this.#scratch;
    const target = time === undefined ? [] : ['--type=time', `--target=${time}`, '--target-action=promote'];
    rmSync(server.dataDir, { recursive: true });
    await pgbackrest(server, 'restore', '--archive-mode=off', ...target);
    appendFileSync(join(server.dataDir, 'postgresql.auto.conf'), "listen_addresses = ''\nfsync = off\n");
    await server.start();
    try {
      await waitFor(
        'the end of recovery',
        async () => (await server.sql('select where pg_is_in_recovery()')).length === 0,
      );
      return await server.sql(query, APP);
    } finally {
      await server.run(['pg_ctl', 'stop', '-s', '-m', 'immediate', '-D', server.dataDir]);
    }
  }

  #configure(server: PostgresHost): void {
    const { home, dataDir, configFile } = server;
    const repository = [`repo1-path=${this.path}`, 'repo1-retention-full=9', 'repo1-bundle=y'];
    const local = ['compress-type=lz4', 'log-level-file=off', `lock-path=${home}/lock`, `spool-path=${home}/spool`];
    const stanza = ['[main]', `pg1-path=${dataDir}`, `pg1-socket-path=${home}`];
    writeFileSync(join(home, 'pgbackrest.conf'), ['[global]', ...repository, ...local, ...stanza, ''].join('\n'));
    const push = [...commandOf(server), 'archive-push', '%p'].join(' ');
    appendFileSync(configFile, `archive_command = 'test ! -e ${this.#outageFile} && ${push}'\n`);
  }
}

/** Ends a primary's current segment, and waits until nothing is left to archive. */
export async function archiveAll(server: PostgresHost): Promise<void> {
  await server.sql('select pg_switch_wal(), pg_reload_conf()');
  const isDone = (): boolean => {
    const waiting = readdirSync(join(server.dataDir, 'pg_wal/archive_status')).filter(
      (name) => !name.endsWith('.done'),
    );
    if (waiting.length > 0) throw new Error(waiting.join(' '));
    return true;
  };
  await waitFor('the archiver', isDone, 50_000);
}

export function pgbackrest(server: PostgresHost, ...args: readonly string[]): Promise<string> {
  const { uid, gid } = server.owner;
  return runCommand(
    'setpriv',
    [`--reuid=${uid}`, `--regid=${gid}`, '--init-groups', ...commandOf(server), ...args],
    90_000,
  );
}

export function commandOf({ home }: PostgresHost): readonly string[] {
  return ['/usr/bin/pgbackrest', `--config=${join(home, 'pgbackrest.conf')}`, '--stanza=main'];
}
