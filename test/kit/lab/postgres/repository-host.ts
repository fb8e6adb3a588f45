// A dedicated, encrypted pgBackRest repository on the client's host of the PostgreSQL lab.

import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { runCommand } from '../../run-command.js';
import { waitFor } from '../../wait-for.js';
import { startOn } from '../hosts/lab-host.js';
import type { Network } from '../hosts/network.js';
import { runTool } from '../hosts/system-tool.js';
import type { Files } from './host-files.js';
import { commandOf } from './pgbackrest.js';
import { CLIENT_HOST } from './postgres-lab.js';

type Protocol = 'ssh' | 'tls';
interface Place {
  readonly number: number;
  readonly address: string;
  readonly home: string;
}

const SSH_PORT = 2222;
const AS_OWNER = ['--reuid=postgres', '--regid=postgres', '--init-groups'];

export class RepositoryHost {
  readonly #place: Place;
  readonly #network: Network;
  readonly #protocol: Protocol;

  private constructor(home: string, network: Network, protocol: Protocol) {
    this.#place = { number: CLIENT_HOST, address: network.address(CLIENT_HOST), home };
    this.#network = network;
    this.#protocol = protocol;
  }

  /** The first host's server must be running, with `archive_mode = on`. The repository host has an sshd in any case. */
  static async create(hosts: readonly Files[], network: Network, protocol: Protocol): Promise<RepositoryHost> {
    const [first] = hosts as readonly [Files];
    const host = new RepositoryHost(join(dirname(first.dir), 'repository-host'), network, protocol);
    host.#createKeys();
    host.list(hosts);
    for (const each of hosts) host.#configure(each);
    const places = hosts.map(({ number, address, server }) => ({ number, address, home: server.home }));
    for (const place of [host.#place, ...(protocol === 'ssh' ? places : [])]) await host.#startSshd(place);
    if (protocol === 'tls') for (const place of [host.#place, ...places]) await host.#startTlsServer(place);
    await waitFor('the stanza', () => host.run('stanza-create').then(() => true));
    await first.server.sql('select pg_reload_conf()');
    return host;
  }

  /** A value for `postgres.pgbackrest.repository_shell`. */
  get shell(): readonly string[] {
    return [this.#file('ssh'), '-p', String(SSH_PORT), `postgres@${this.#place.address}`];
  }

  /** Runs pgBackRest there, as a timer would. */
  run(...args: readonly string[]): Promise<string> {
    const command = ['/usr/bin/pgbackrest', `--config=${this.#file('pgbackrest.conf')}`, '--stanza=main', ...args];
    return runCommand('ip', [...this.#network.inside(CLIENT_HOST), 'setpriv', ...AS_OWNER, ...command], 90_000);
  }

  /** Writes its configuration with these servers. It has a wrong port for the `unreachable` one. */
  list(hosts: readonly Files[], unreachable?: Files): void {
    const servers = hosts.flatMap(({ number, address, server: { dataDir, home } }, index) => [
      ...this.#login(`pg${index + 1}`, { number, address, home }, number === unreachable?.number),
      `pg${index + 1}-path=${dataDir}`,
      `pg${index + 1}-socket-path=${home}`,
    ]);
    const repository = [`path=${this.#file('repository')}`, 'retention-full=9', 'bundle=y'];
    const cipher = ['cipher-type=aes-256-cbc', 'cipher-pass=of the lab'];
    const lines = [...repository, ...cipher].map((line) => `repo1-${line}`);
    this.#write(this.#place, lines, servers);
  }

  #configure({ number, address, server }: Files): void {
    const { home, dataDir, configFile } = server;
    const stanza = [`pg1-path=${dataDir}`, `pg1-socket-path=${home}`];
    this.#write({ number, address, home }, this.#login('repo1', this.#place), stanza);
    appendFileSync(configFile, `archive_command = '${commandOf(server).join(' ')} archive-push %p'\n`);
  }

  #write({ address, home }: Place, global: readonly string[], stanza: readonly string[]): void {
    const local = ['compress-type=lz4', 'log-level-file=off', `lock-path=${home}/lock`, `spool-path=${home}/spool`];
    const server = [`address=${address}`, 'auth=lab=main', ...this.#tlsFiles()].map((line) => `tls-server-${line}`);
    const lines = ['[global]', ...global, ...local, `cmd-ssh=${this.#file('ssh')}`, ...server, '[main]', ...stanza];
    writeFileSync(join(home, 'pgbackrest.conf'), `${lines.join('\n')}\n`);
  }

  #login(prefix: string, { address, home }: Place, isWrong = false): readonly string[] {
    const [port, ...more] =
      this.#protocol === 'ssh' ? [SSH_PORT, 'user=postgres'] : [8432, 'type=tls', ...this.#tlsFiles()];
    const lines = [`port=${isWrong ? 1 : port}`, `config=${join(home, 'pgbackrest.conf')}`, ...more];
    return [`${prefix}-host=${address}`, ...lines.map((line) => `${prefix}-host-${line}`)];
  }

  #tlsFiles(): readonly string[] {
    const [certificate, key] = [this.#file('tls.crt'), this.#file('tls.key')];
    return [`ca-file=${certificate}`, `cert-file=${certificate}`, `key-file=${key}`];
  }

  #createKeys(): void {
    mkdirSync(this.#place.home);
    mkdirSync('/run/sshd', { recursive: true });
    const key = this.#file('key');
    runTool('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', key]);
    const options = `-F none -i ${key} -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=error`;
    // The default key exchange takes most of a login's processor time.
    const script = `#!/bin/sh\nexec ssh ${options} -o KexAlgorithms=curve25519-sha256 "$@"\n`;
    writeFileSync(this.#file('ssh'), script, { mode: 0o755 });
    // Version 2.45 compares the host with DNS names only.
    const names = [1, 2, 3, CLIENT_HOST].map((n) => `DNS:${this.#network.address(n)},IP:${this.#network.address(n)}`);
    const request = [
      'req',
      '-x509',
      '-newkey',
      'ec',
      '-pkeyopt',
      'ec_paramgen_curve:P-256',
      '-nodes',
      '-subj',
      '/CN=lab',
    ];
    const files = ['-keyout', this.#file('tls.key'), '-out', this.#file('tls.crt')];
    runTool('openssl', [...request, '-addext', `subjectAltName=${names.join()}`, ...files]);
    runTool('chown', ['-R', 'postgres:', this.#place.home]);
  }

  /** It runs only pgBackRest, as that program's guide recommends. */
  #startSshd(place: Place): Promise<unknown> {
    const options = [
      `Port=${SSH_PORT}`,
      `HostKey=${this.#file('key')}`,
      `AuthorizedKeysFile=${this.#file('key.pub')}`,
      // oxlint-disable-next-line no-template-curly-in-string
      'ForceCommand=/usr/bin/pgbackrest ${SSH_ORIGINAL_COMMAND#* }',
      'StrictModes=no',
      'UsePAM=yes',
      'PidFile=none',
    ];
    const args = ['-D', '-e', '-f', '/dev/null', ...options.flatMap((each) => ['-o', each])];
    return this.#start(place, 'sshd', ['/usr/sbin/sshd', ...args]);
  }

  #startTlsServer(place: Place): Promise<unknown> {
    const server = ['/usr/bin/pgbackrest', `--config=${join(place.home, 'pgbackrest.conf')}`, 'server'];
    return this.#start(place, 'pgbackrest', ['setpriv', ...AS_OWNER, ...server]);
  }

  #start({ number, home }: Place, name: string, [command = '', ...args]: readonly string[]): Promise<unknown> {
    return startOn(this.#network, number, { name, command, args, cwd: home, logFile: join(home, `${name}.log`) });
  }

  #file(name: string): string {
    return join(this.#place.home, name);
  }
}
