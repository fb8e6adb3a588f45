// Three real MariaDB nodes in one Galera cluster, for a fleet in namespaces.

import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { waitUntil } from '../../../tools/local-hosts/deadline.js';
import type { ProcessHandle } from '../../../tools/local-hosts/process-handle.js';
import { ROOT } from '../../../tools/root.js';
import type { Certificates } from '../certificates.js';
import { runCommand } from '../run-command.js';
import { HOSTS, type Fleet } from './fleet.js';

export const GALERA_LOGIN = { user: 'quorate', password: 'the secret of the fleet' };

const TIMEOUT_MS = 180_000;
const AS_MYSQL = ['setpriv', '--reuid=mysql', '--regid=mysql', '--clear-groups'];

export class GaleraCluster {
  readonly nodes = new Map<number, ProcessHandle>();
  readonly #fleet: Fleet;

  constructor(fleet: Fleet) {
    this.#fleet = fleet;
  }

  /** With certificates, the monitors' user must present one. */
  async start(certificates?: Certificates, hosts: readonly number[] = HOSTS): Promise<void> {
    for (const n of hosts) await this.#configure(n, certificates);
    await this.#asMysql('mariadb-install-db', this.#defaults(1), '--skip-test-db');
    await this.launch(1, '--wsrep-new-cluster');
    await this.synced(1);
    const { user, password } = GALERA_LOGIN;
    const tls = certificates === undefined ? 'NONE' : 'X509';
    await this.sql(1, `GRANT SUPER ON *.* TO ${user} IDENTIFIED BY '${password}' REQUIRE ${tls}`);
    for (const n of hosts.slice(1)) {
      await this.launch(n);
      await this.synced(n);
    }
  }

  async launch(n: number, ...options: readonly string[]): Promise<void> {
    rmSync(this.path(n, 'position'), { force: true });
    const command = [...AS_MYSQL, '/usr/sbin/mariadbd', this.#defaults(n), ...options];
    this.nodes.set(n, await this.#fleet.start(n, 'mariadb', command));
  }

  async synced(n: number): Promise<void> {
    const state = () => this.sql(n, "SHOW STATUS LIKE 'wsrep_local_state_comment'").catch(() => '');
    const missing = async (): Promise<string | null> => {
      if (this.nodes.get(n)?.isAlive() !== true) throw new Error(this.#fleet.log(n, 'mariadb').slice(-6000));
      const found = await state();
      return found.includes('Synced') ? null : found;
    };
    await waitUntil({ what: `node ${n} to be synced`, timeoutMs: TIMEOUT_MS, timers, missing, everyMs: 500 });
  }

  /** Does what the drop-in for MariaDB's unit does after the server has stopped. */
  async record(n: number): Promise<void> {
    await this.nodes.get(n)?.ended();
    const program = join(ROOT, 'bin/quorate-galera-position');
    await runCommand(program, [this.path(n, 'position'), this.#defaults(n)], TIMEOUT_MS);
  }

  sql(n: number, statements: string): Promise<string> {
    return runCommand('mariadb', ['--no-defaults', '-S', this.path(n, 'socket'), '-NBe', statements], TIMEOUT_MS);
  }

  path(n: number, name: string): string {
    return join(this.#fleet.home(n), 'galera', name);
  }

  async #configure(n: number, certificates: Certificates | undefined): Promise<void> {
    mkdirSync(this.path(n, 'data'), { recursive: true });
    const tls = (['ca', 'cert', 'key'] as const).flatMap((name) => {
      if (certificates === undefined) return [];
      writeFileSync(this.path(n, name), certificates[name]);
      return `ssl_${name} = ${this.path(n, name)}`;
    });
    const lines = [
      '[mysqld]',
      `datadir = ${this.path(n, 'data')}`,
      `socket = ${this.path(n, 'socket')}`,
      'skip_name_resolve',
      'binlog_format = ROW',
      'innodb_log_file_size = 8M',
      'wsrep_on = ON',
      'wsrep_provider = /usr/lib/galera/libgalera_smm.so',
      'wsrep_provider_options = "gcache.size=8M"',
      'wsrep_cluster_name = accounts',
      `wsrep_cluster_address = gcomm://${this.#fleet.addresses.join()}`,
      `wsrep_node_address = ${this.#fleet.address(n)}`,
      `wsrep_node_name = node${n}`,
      ...tls,
      '[sst]',
      'ssl-mode = DISABLED',
    ];
    writeFileSync(this.path(n, 'my.cnf'), `${lines.join('\n')}\n`);
    await runCommand('chown', ['-R', 'mysql:', this.path(n, '')]);
  }

  #defaults(n: number): string {
    return `--defaults-file=${this.path(n, 'my.cnf')}`;
  }

  #asMysql(...words: readonly string[]): Promise<string> {
    return runCommand('env', [...AS_MYSQL, ...words], TIMEOUT_MS);
  }
}
