// A simulated cluster as its operator sees it: Redis groups with the default settings, and waits that explain a timeout.

import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import type { ConfigDocument } from '../../../src/api/config.js';
import type { GroupDocument } from '../../../src/api/group.js';
import { encodeCommand } from '../../../src/net/resp-codec/request-encoder.js';
import { waitUntil } from '../../local-hosts/deadline.js';
import type { QuorateSettings } from '../../local-hosts/monitor-process.js';
import type { ModelServer } from '../model/model-server.js';
import { SimulatedCluster, type ClusterOptions, type CommandResult } from './cluster.js';

const GROUP = 'telemetry';
export const PORT = 6379;
const WAIT_MS = 60_000;

export class SimulatedSite {
  readonly cluster: SimulatedCluster;

  /** Starts nothing. */
  constructor(options: ClusterOptions) {
    this.cluster = new SimulatedCluster(options);
  }

  /** Starts a group on these hosts, whose first one is the master, and waits until it is healthy. */
  async form(members: readonly number[] = this.cluster.hosts.map(({ n }) => n), settings?: QuorateSettings) {
    this.startServers(members);
    await Promise.all(members.map((n) => this.startMonitor(n, members, settings)));
    await this.settle(members);
  }

  /** The first server is the master of the others. They restart fenced, as with conf/redis-managed.conf. */
  startServers([first = 1, ...others]: readonly number[], port = PORT): void {
    const follows = this.cluster.servers.start(first, { port });
    for (const server of [follows, ...others.map((n) => this.cluster.servers.start(n, { port, follows }))])
      server.startsFenced = true;
  }

  /** Starts a master without data that is fenced by conf/redis-managed.conf, as on a host that is about to be added. */
  startSpareServer(n: number, port = PORT): void {
    Object.assign(this.cluster.servers.start(n, { port }), { startsFenced: true, isFenced: true });
  }

  /** Writes the file that an operator would write on a host with these members, and a secret unless there is one, and starts the monitor. */
  startMonitor(n: number, members: readonly number[], { monitor, group }: QuorateSettings = {}): Promise<void> {
    const host = this.host(n);
    const servers = this.addresses(...members);
    const own = { name: `m${n}`, address: host.address, data_dir: host.dataDir };
    if (!existsSync(join(host.directory, 'secret'))) host.writeFile('secret', 'the secret of the simulated cluster\n');
    const file = {
      monitor: { ...own, peers: servers, secret_file: 'secret', ...monitor },
      groups: [{ name: GROUP, engine: 'redis', servers, ...group }],
    };
    host.writeFile('quorate.yaml', stringify(file));
    return host.start();
  }

  host(n: number) {
    return this.cluster.host(n);
  }

  address(n: number): string {
    return this.host(n).address;
  }

  addresses(...hosts: readonly number[]): string[] {
    return hosts.map((n) => this.address(n));
  }

  server(n: number, port = PORT): ModelServer {
    const server = this.cluster.servers.find(`${this.address(n)}:${port}`);
    if (server === undefined) throw new Error(`no server on host ${n}, port ${port}`);
    return server;
  }

  /** Kills the monitors and the servers of these hosts. */
  killHosts(...hosts: readonly number[]): void {
    for (const n of hosts) this.host(n).kill();
    for (const server of this.cluster.servers.all()) if (hosts.includes(server.n)) this.cluster.servers.kill(server);
  }

  async restartHosts(...hosts: readonly number[]): Promise<void> {
    for (const server of this.cluster.servers.all()) if (hosts.includes(server.n)) this.cluster.servers.restart(server);
    await Promise.all(hosts.map((n) => this.host(n).start()));
  }

  /** Runs `ts` on host n, and lets it ask only the monitor there. */
  ts(n: number, ...words: readonly string[]): Promise<CommandResult> {
    return this.cluster.ts(n, words, { QUORATE_MONITOR: this.address(n) });
  }

  /** Throws unless the command succeeds. @returns its output */
  async run(n: number, ...words: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await this.ts(n, ...words);
    if (code !== 0) throw new Error(`ts ${words.join(' ')} exited with ${code}: ${stdout}${stderr}`);
    return stdout;
  }

  /** The group as monitor n reports it. */
  document(n: number, group = GROUP): Promise<GroupDocument> {
    return this.#get(n, `groups/${group}`);
  }

  configuration(n: number): Promise<ConfigDocument> {
    return this.#get(n, 'config');
  }

  async #get<T>(n: number, path: string): Promise<T> {
    return (await this.cluster.get(n, `/api/v1/${path}`)) as T;
  }

  /** Sends one command to the Sentinel port of monitor n, after an AUTH if there is a password. @returns the raw reply */
  sentinel(n: number, words: readonly string[], password?: string): Promise<string> {
    const commands = [...(password === undefined ? [] : [['AUTH', password]]), words];
    return this.cluster.runClient(n, async (_timers, tcp) => {
      const socket = tcp.connect({ host: this.address(n), port: 26_379 });
      await once(socket, 'connect');
      let reply = '';
      for (const command of commands) {
        socket.write(encodeCommand(command));
        reply = String(await once(socket, 'data'));
      }
      return reply;
    });
  }

  /** Waits until these monitors agree on this master. */
  async waitForMaster(master: number, seenBy: readonly number[], group = GROUP): Promise<void> {
    for (const n of seenBy)
      await this.waitFor(
        `host ${master} as master on host ${n}`,
        async () => (await this.masterOf(n, group)) === master,
      );
  }

  /** Waits until monitor n has a note with this text. @returns the whole note */
  async waitForNote(n: number, part: string, group = GROUP): Promise<string> {
    let note: string | undefined;
    await this.waitFor(`a note with "${part}" on host ${n}`, async () => {
      note = (await this.document(n, group)).notes.find(({ text }) => text.includes(part))?.text;
      return note !== undefined;
    });
    return note ?? '';
  }

  /** Waits until `ts status` on host n prints this text. */
  waitForStatus(n: number, text: string): Promise<void> {
    return this.waitFor(`"${text}" in the status`, async () => (await this.ts(n, 'status')).stdout.includes(text));
  }

  /** The host of the master according to monitor n; null during a change of master. */
  async masterOf(n: number, group = GROUP): Promise<number | null> {
    const { master, phase } = await this.document(n, group);
    return this.cluster.hosts.find(({ address }) => phase === 'stable' && master?.split(':')[0] === address)?.n ?? null;
  }

  /** How many lines of the log of host n contain this text. */
  countInLog(n: number, text: string): number {
    return this.cluster.trace().filter((line) => line.includes(` host${n} `) && line.includes(text)).length;
  }

  /** Polls on virtual time. A timeout error includes the last error of the condition. */
  async waitFor(what: string, condition: () => Promise<boolean> | boolean, timeoutMs = WAIT_MS): Promise<void> {
    const { clock } = this.cluster;
    const missing = () =>
      Promise.resolve()
        .then(condition)
        .then((isMet) => (isMet ? null : 'the condition is still false'), String);
    await clock.run(waitUntil({ what, timeoutMs, timers: clock, missing, everyMs: 250 }));
  }

  /** Waits until these monitors (by default all) have the cluster configuration, and report no problem in the group. */
  async settle(monitors: readonly number[] = this.cluster.hosts.map(({ n }) => n), group = GROUP): Promise<void> {
    for (const n of monitors) {
      await this.waitFor(`a healthy ${group} on host ${n}`, async () => {
        const { state, servers, notes } = await this.document(n, group);
        const shown = [
          ...servers.map(({ host, status }) => `${host} ${status.text}`),
          ...notes.map(({ text }) => text),
        ];
        if (state !== 'ok') throw new Error(shown.join('; '));
        return (await this.configuration(n)).revision > 0;
      });
    }
  }

  /** Writes to the server every 5 ms, until 100 ms after `work` has ended. @returns the times of the refused writes */
  async refusedWritesDuring(server: ModelServer, work: () => Promise<unknown>): Promise<readonly number[]> {
    const { clock, servers } = this.cluster;
    const refused: number[] = [];
    const write = (): void => {
      if (servers.write(server) === null) refused.push(clock.nowMs());
      cancel = clock.after(5, write);
    };
    let cancel = clock.after(0, write);
    await work()
      .then(() => clock.sleep(100))
      .finally(() => cancel());
    return refused;
  }

  close(): void {
    this.cluster.close();
  }
}
