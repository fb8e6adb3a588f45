// Three hosts with arbitrary groups, on loopback addresses or in network namespaces.

import { execFile } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import type { GroupDocument } from '../../../src/api/group.js';
import { renderServerTable } from '../../../src/cli/tables/server-table.js';
import { waitUntil } from '../../../tools/local-hosts/deadline.js';
import { startProcess, type ProcessHandle } from '../../../tools/local-hosts/process-handle.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { ROOT } from '../../../tools/root.js';
import { expectLastingAlerts } from '../monitor/alert-trial.js';
import { beginLab } from '../lab/hosts/lifecycle.js';
import { createNetwork, type Network } from '../lab/hosts/network.js';
import { ts } from '../process/programs.js';
import { exitStatusOf } from '../run-command.js';
import { waitFor } from '../wait-for.js';

export const HOSTS = [1, 2, 3] as const;

/** The keys of one group in quorate.yaml. */
export type GroupKeys = Record<string, unknown> & { name: string };

/** After each test that has failed, prints the end of each log. */
export function explainFailures(fleet: () => Fleet | undefined): void {
  afterEach(function () {
    fleet()?.explain(this.currentTest);
  });
}

export class Fleet {
  readonly dir: string;
  /** Null on loopback. Its fourth host is for clients. */
  readonly network: Network | null;
  readonly monitors = new Map<number, ProcessHandle>();
  /** Further keys of the section `monitor`. */
  monitorKeys: Readonly<Record<string, unknown>> = {};
  readonly #subnet: string;
  readonly #processes: ProcessHandle[] = [];
  readonly #remove: () => void;

  /** Hosts are 127.0.5.5, .6 and .7, or 10.0.0.5, .6 and .7 as in the documentation. */
  constructor(place: 'loopback' | 'namespaces' = 'loopback') {
    this.#subnet = place === 'namespaces' ? '10.0.0' : '127.0.5';
    const lab = place === 'namespaces' ? beginLab() : null;
    this.dir = lab?.dir ?? mkdtempSync(join(tmpdir(), 'quorate-fleet-'));
    this.#remove = lab?.close ?? (() => rmSync(this.dir, { recursive: true, force: true, maxRetries: 5 }));
    this.network = lab && createNetwork(4, (n) => this.address(n));
    chmodSync(this.dir, 0o711);
    writeFileSync(join(this.dir, 'secret'), 'the secret of the fleet\n', { mode: 0o600 });
    for (const n of [...HOSTS, 4]) mkdirSync(this.home(n));
  }

  get addresses(): readonly string[] {
    return HOSTS.map((n) => this.address(n));
  }

  address(n: number): string {
    return `${this.#subnet}.${n + 4}`;
  }

  home(n: number): string {
    return join(this.dir, `host-${n}`);
  }

  configFile(n: number): string {
    return join(this.home(n), 'quorate.yaml');
  }

  /** The argument prefix that runs a command on the host. */
  inside(n: number): readonly string[] {
    return this.network === null ? [] : ['ip', ...this.network.inside(n)];
  }

  /** The groups of a file in conf/profiles, with the addresses and the paths of this fleet. */
  profile(name: string): GroupKeys[] {
    const text = readFileSync(join(ROOT, 'conf/profiles', `${name}.yaml`), 'utf8')
      .replaceAll('10.0.0.', this.address(1).replace(/5$/, ''))
      .replaceAll(/\/etc\/quorate\/[\w-]+/g, join(this.dir, 'secret'));
    return parse(text).groups;
  }

  async startMonitors(
    groups: readonly GroupKeys[] | ((n: number) => readonly GroupKeys[]),
    hosts: readonly number[] = HOSTS,
  ): Promise<void> {
    for (const n of hosts) {
      const peers = hosts.map((each) => this.address(each));
      const monitor = {
        address: this.address(n),
        peers,
        data_dir: join(this.home(n), 'quorate'),
        secret_file: join(this.dir, 'secret'),
        ...this.monitorKeys,
      };
      writeFileSync(
        this.configFile(n),
        stringify({ monitor, groups: typeof groups === 'function' ? groups(n) : groups }),
        { mode: 0o600 },
      );
      await this.monitors.get(n)?.stop(3000);
      const home = `HOME=${this.home(n)}`;
      this.monitors.set(
        n,
        await this.start(n, 'quorated', ['env', home, join(ROOT, 'bin/quorated'), '--config', this.configFile(n)]),
      );
    }
  }

  /** Starts the monitor of host 1 as a new cluster of its own, so that these groups replace the stored ones. */
  async startAlone(groups: readonly GroupKeys[]): Promise<void> {
    await this.monitors.get(1)?.stop(3000);
    rmSync(join(this.home(1), 'quorate', 'state.json'), { force: true });
    await this.startMonitors(groups, [1]);
  }

  /** Starts a program on a host. It is stopped with the fleet. */
  async start(n: number, name: string, words: readonly string[]): Promise<ProcessHandle> {
    const [command = '', ...args] = [...this.inside(n), ...words];
    const launch = { name, command, args, cwd: this.home(n), logFile: join(this.home(n), `${name}.log`) };
    const handle = await startProcess({ launch, timers });
    this.#processes.push(handle);
    return handle;
  }

  /** Starts `ts run` for a group. */
  run(n: number, group: string, ...words: readonly string[]): Promise<ProcessHandle> {
    const options = ['--config', this.configFile(n), '--group', group];
    return this.start(n, group, [join(ROOT, 'bin/ts'), 'run', ...options, ...words]);
  }

  log(n: number, name: string): string {
    const file = join(this.home(n), `${name}.log`);
    return existsSync(file) ? readFileSync(file, 'utf8') : '';
  }

  /** Runs a command on a host to completion. `said` combines stdout and stderr. */
  exec(n: number, words: readonly string[]): Promise<{ code: number; said: string }> {
    const [command = '', ...args] = [...this.inside(n), ...words];
    return new Promise((resolve) => {
      execFile(command, args, (error, stdout, stderr) => resolve({ code: exitStatusOf(error), said: stdout + stderr }));
    });
  }

  /** Runs `ts` in this process, which is much faster, unless the command needs a namespace or starts programs. */
  async ts(n: number, ...words: readonly string[]): ReturnType<Fleet['exec']> {
    const args = ['--config', this.configFile(n), ...words];
    if (this.network !== null || words.includes('--')) return this.exec(n, [join(ROOT, 'bin/ts'), ...args]);
    const { code, stdout, stderr } = await ts(...args);
    return { code, said: stdout + stderr };
  }

  /** The status and body of the monitor's response. */
  async get(n: number, path: string): Promise<string> {
    if (this.network === null) {
      const asked = fetch(`http://${this.address(n)}:8379${path}`, { signal: AbortSignal.timeout(5000) });
      return asked.then(async (answer) => `${await answer.text()} ${answer.status}`).catch(() => ' 000');
    }
    return await this.curl(n, '-m5', '-w', ' %{http_code}', `http://${this.address(n)}:8379${path}`);
  }

  /** What curl prints on a host. */
  async curl(n: number, ...args: readonly string[]): Promise<string> {
    return (await this.exec(n, ['curl', '-s', '--noproxy', '*', ...args])).said;
  }

  /** The response of each monitor to a scrape; null if there is none. */
  scrape(): Promise<readonly (string | null)[]> {
    const responses = [...this.monitors.keys()].map((n) => this.get(n, '/metrics'));
    return Promise.all(
      responses.map(async (each) => ((await each).endsWith(' 200') ? (await each).slice(0, -4) : null)),
    );
  }

  /** Waits for a state in which exactly these shipped alerts fire, if it lasts. */
  async alerts(expected: readonly string[]): Promise<void> {
    const missing = async () => expectLastingAlerts(await this.scrape(), expected).then(() => null, String);
    // Scrapes within half a second share a response.
    await waitUntil({ what: `the alerts [${expected.join()}]`, timeoutMs: 15_000, timers, missing, everyMs: 600 });
  }

  async group(n: number, name: string): Promise<GroupDocument> {
    return JSON.parse((await this.get(n, `/api/v1/groups/${name}`)).slice(0, -4));
  }

  /** The group's notes as host `n` shows them, with one on each line. */
  async notes(n: number, name: string): Promise<string> {
    return (await this.group(n, name)).notes.map(({ text }) => text).join('\n');
  }

  /** Waits until the group's health and table match. Columns are separated by one space, and hosts appear as `.5`. */
  async shows(n: number, name: string, pattern: RegExp, timeoutMs = 30_000): Promise<void> {
    const missing = async (): Promise<string | null> => {
      const text = await this.table(n, name).catch(String);
      return pattern.test(text) ? null : `\n${text}`;
    };
    await waitUntil({ what: `a table of ${name} with ${pattern}`, timeoutMs, timers, missing, everyMs: 100 });
  }

  async table(n: number, name: string): Promise<string> {
    const group = await this.group(n, name);
    return `${group.state}\n${renderServerTable(group)}`
      .replaceAll(this.address(1).replace(/\.5$/, ''), '')
      .replace(/ +/g, ' ');
  }

  /**
   * Waits until all monitors have the cluster configuration, and report the group healthy.
   * @returns the master's host, or 0 if there is none
   */
  async settle(name: string, timeoutMs?: number): Promise<number> {
    for (const n of this.monitors.keys()) {
      const isStored = async () => JSON.parse((await this.get(n, '/api/v1/config')).slice(0, -4)).revision > 0;
      await waitFor(`a revision on host ${n}`, isStored, timeoutMs);
      await this.shows(n, name, /^ok\n/, timeoutMs);
    }
    return this.masterOf(name, 1);
  }

  async masterOf(name: string, asked: number): Promise<number> {
    return this.addresses.indexOf((await this.group(asked, name)).master ?? '') + 1;
  }

  /** Runs `ts` and returns its output; throws if it fails. */
  async order(n: number, ...words: readonly string[]): Promise<string> {
    const { code, said } = await this.ts(n, ...words);
    if (code !== 0) throw new Error(`ts ${words.join(' ')} exited with ${code}:\n${said}`);
    return said;
  }

  /** For an `afterEach`: prints the end of each log if the test has failed. */
  explain(test: Mocha.Test | undefined): void {
    if (test?.state !== 'failed') return;
    for (const each of this.#processes.filter((one) => one.logTail() !== '').slice(-12))
      process.stderr.write(
        `--- ${each.name}\n${each.logTail().replace(/"(?:pid|monitor|id|atUnixMs)":[^,]*,/g, '')}\n`,
      );
  }

  /** Stops the programs, and keeps their files. */
  async stop(): Promise<void> {
    await Promise.all(this.#processes.map((each) => each.stop(3000)));
  }

  async close(): Promise<void> {
    await this.stop();
    this.#remove();
  }
}
