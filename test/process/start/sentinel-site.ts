import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { askRedis } from '../../../tools/local-hosts/redis-client.js';
import { MANAGED } from '../../kit/servers/redis-server.js';
import { waitFor } from '../../kit/wait-for.js';
import { ts } from '../../kit/process/programs.js';
import { GROUP, Site } from '../../kit/process/site.js';

export const PASSWORD = 'for-operators';
export const ALL = [1, 2, 3];

/** The address and port of one monitor. */
interface Endpoint {
  readonly address: string;
  readonly port: number;
}

/** Servers that move from redis-sentinel to quorated. */
export class SentinelSite extends Site {
  readonly #endpoints = new Map<number, Endpoint>();

  /** Writes the file that a redis-sentinel on this host would have. @returns its path */
  writeConf(n: number, endpoint: Endpoint): string {
    this.#endpoints.set(n, endpoint);
    const dir = join(this.dir, `sentinel-${n}`);
    mkdirSync(dir, { recursive: true });
    const file = join(dir, 'sentinel.conf');
    const text = [
      `port ${endpoint.port}`,
      `bind ${endpoint.address}`,
      `dir ${dir}`,
      'protected-mode no',
      `sentinel monitor ${GROUP} ${this.address(1)} 6379 2`,
      `sentinel down-after-milliseconds ${GROUP} 5000`,
      `sentinel failover-timeout ${GROUP} 10000`,
      `sentinel announce-ip ${endpoint.address}`,
    ];
    writeFileSync(file, `${text.join('\n')}\n`);
    return file;
  }

  /** Follows the migration guide: runs three Sentinels, converts their files, stops them all, and starts quorated. */
  async migrate(endpointOf = (n: number): Endpoint => ({ address: this.address(n), port: 26379 })): Promise<void> {
    await this.replaceSentinels(endpointOf);
    await this.waitFor('a master that accepts writes', 1, ({ state }) => state === 'ok');
  }

  async replaceSentinels(endpointOf: (n: number) => Endpoint): Promise<void> {
    const hosts = ALL.map((n) => ({ n, conf: this.writeConf(n, endpointOf(n)) }));
    await this.startServers();
    for (const { n, conf } of hosts) await this.launch(n, '/usr/bin/env', ['redis-sentinel', conf]);
    await this.waitForAcquaintance();
    for (const n of ALL) await this.monitor(n).stop(3000);
    writeFileSync(join(this.dir, 'secret'), 'sixteen characters and more', { mode: 0o600 });
    for (const { n, conf } of hosts) {
      appendFileSync(join(this.server(n).dir, 'redis.conf'), `${MANAGED}\n`);
      const file = this.configFile(n);
      const { stdout } = await ts('print', 'config', conf);
      // Monitors that share an address need their own HTTP ports.
      const httpPort = 8379 + endpointOf(n).port - 26379;
      const own = `  data_dir: ${this.dataDir(n)}\n  http_port: ${httpPort}\n  password: ${PASSWORD}\n`;
      writeFileSync(file, stdout.replace('monitor:\n', `monitor:\n${own}`), { mode: 0o600 });
      await this.launch(n, 'quorated', ['--config', file]);
    }
    await this.waitForAcquaintance();
    // A monitor is listed as soon as it responds, but votes only once it has the state of the group.
    for (const n of ALL) {
      const countsAll = async () => String(await this.ask(n, 'SENTINEL', 'CKQUORUM', GROUP)).startsWith('OK 3 ');
      await waitFor(`three voters, by monitor ${n}`, countsAll);
    }
  }

  async ask(n: number, ...command: [string, ...string[]]): Promise<unknown> {
    const endpoint = this.#endpoints.get(n);
    if (endpoint === undefined) throw new Error(`no monitor ${n}`);
    return await askRedis({ ...endpoint, command, timeoutMs: 15_000 });
  }

  /** The reply to SENTINEL MASTER, REPLICAS or SENTINELS, as objects. */
  async records(n: number, subcommand: string): Promise<Readonly<Record<string, string>>[]> {
    const answer = await this.ask(n, 'SENTINEL', subcommand, GROUP);
    const instances = (subcommand === 'MASTER' ? [answer] : answer) as string[][];
    return instances.map((flat) => {
      const names = flat.filter((_, place) => place % 2 === 0);
      return Object.fromEntries(names.map((name, place) => [name, flat[2 * place + 1] ?? '']));
    });
  }

  async master(n: number): Promise<string> {
    const address = await this.ask(n, 'SENTINEL', 'GET-MASTER-ADDR-BY-NAME', GROUP);
    return Array.isArray(address) ? address.join(':') : 'none';
  }

  /** Waits until each monitor names this server as the master. */
  async waitForAddress(server: string): Promise<void> {
    for (const n of ALL) {
      await waitFor(`${server} as master, by monitor ${n}`, async () => (await this.master(n)) === server);
    }
  }

  /** Waits until each monitor knows both other monitors and both replicas without a problem. */
  async waitForAcquaintance(): Promise<void> {
    for (const n of ALL) {
      let shown = '';
      const isKnown = async () => {
        const [found, following] = await Promise.all([this.records(n, 'SENTINELS'), this.records(n, 'REPLICAS')]);
        shown = [...found, ...following].map(({ ip, port, flags }) => `${ip}:${port} ${flags}`).join(', ');
        const isWell = following.every(({ flags, 'master-link-status': link }) => flags === 'slave' && link === 'ok');
        const areLive = found.every(({ flags }) => flags === 'sentinel');
        return isWell && areLive && found.length === 2 && following.length === 2;
      };
      await waitFor('acquaintance', isKnown).catch((cause: unknown) => {
        throw new Error(`monitor ${n} does not know both monitors and both replicas, but: ${shown}`, { cause });
      });
    }
  }
}
