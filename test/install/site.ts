import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { copyFile, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { ProcessHandle } from '../../tools/local-hosts/process-handle.js';
import { tokenIn } from '../kit/process/programs.js';
import { waitFor } from '../kit/wait-for.js';
import type { ClientPlan } from '../kit/lab/clients/client-plan.js';
import { between } from '../kit/lab/hosts/cut.js';
import { beginLab, namespaceName, type LabLife } from '../kit/lab/hosts/lifecycle.js';
import { startScript } from '../kit/lab/hosts/lab-host.js';
import { createNetwork, type Network } from '../kit/lab/hosts/network.js';
import { readHistory, type Write } from '../kit/lab/writes/write-history.js';
import { builtPackage } from './built-package.js';
import { stockDebian } from './stock-debian.js';
import { bootHost, type DebianHost } from './debian-host.js';
import { guideSteps } from './guide-steps.js';

/** The addresses in the guides. */
const ADDRESSES = ['10.0.0.5', '10.0.0.6', '10.0.0.7'];
const HOME = 'root';
export const WRITE_EVERY_MS = 5;
/** For `InstallSite.open`. */
export const POSTGRES_PACKAGES = ['postgresql', 'pgbouncer', 'pgbackrest', 'nftables'];

const DIAGNOSIS = `set +e
journalctl -u 'quorate*' -u 'postgresql*' -o short-precise -n 60 | cut -c1-400
tail -n 30 /var/log/postgresql/*.log /var/log/redis/*.log 2> /dev/null
systemctl list-jobs; nft list ruleset; ps -ef`;

export interface SiteOptions {
  /** The number of hosts, with addresses from 10.0.0.5 and names from ts01. The guides use the first three. */
  readonly hosts?: number;
  /** Adds the host 10.0.0.9, which is not among the `hosts`, because it gets no Quorate. */
  readonly hasOutsider?: boolean;
  /** Packages that the hosts have from their first boot. */
  readonly installed?: readonly string[];
  /** Units that must not start before the test has configured and unmasked them. */
  readonly masked?: readonly string[];
}

export interface ProfileOptions {
  /** Default: all hosts. */
  readonly hosts?: readonly DebianHost[];
  /** Adapts the profile's text. */
  readonly edit?: (text: string) => string;
  /** Further files for /etc/quorate by name, such as passwords. */
  readonly files?: Readonly<Record<string, string>>;
}

/** A client that adds unique values to a set on the master. */
export interface Writer {
  /** The key of the set. */
  readonly key: string;
  readonly writes: () => readonly Write[];
  stop(): Promise<void>;
}

/** Stock hosts that are installed by the guides, and a client that writes all the time. */
export class InstallSite {
  readonly hosts: readonly DebianHost[];
  readonly #all: readonly DebianHost[];
  readonly #life: LabLife;
  readonly #network: Network;
  readonly #secret = randomBytes(32).toString('base64');
  #clients = 0;
  #writer: Writer | null = null;

  private constructor(life: LabLife, network: Network, hosts: readonly DebianHost[], count: number) {
    this.#life = life;
    this.#network = network;
    this.#all = hosts;
    this.hosts = hosts.slice(0, count);
  }

  /** `packages`: those that the guide installs, if they are not those for Redis. */
  static async open(packages?: readonly string[], options: SiteOptions = {}): Promise<InstallSite> {
    const { hosts = ADDRESSES.length, installed } = options;
    const base = await stockDebian(packages, installed);
    const life = beginLab();
    try {
      // The next host of the network is for the clients.
      const outsiders = options.hasOutsider === true ? [hosts + 1] : [];
      const network = createNetwork(hosts + 1 + outsiders.length, (n) => `10.0.0.${n + 4}`);
      const boots = [...Array(hosts).keys(), ...outsiders].map((place) => {
        const address = network.address(place + 1);
        const name = `ts0${place + 1}`;
        const units = join(life.dir, name, 'over/etc/systemd/system');
        mkdirSync(units, { recursive: true });
        for (const unit of options.masked ?? []) symlinkSync('/dev/null', join(units, unit));
        return bootHost({ name, address, directory: join(life.dir, name), base, namespace: namespaceName(place + 1) });
      });
      return new InstallSite(life, network, await Promise.all(boots), hosts);
    } catch (error) {
      life.close();
      throw error;
    }
  }

  host(address: string): DebianHost {
    const host = this.#all.find((each) => each.address === address);
    if (host === undefined) throw new Error(`no host ${address}`);
    return host;
  }

  /** One of the guides' hosts, other than this one and the first. */
  other({ address }: DebianHost): DebianHost {
    return this.host(address === '10.0.0.7' ? '10.0.0.6' : '10.0.0.7');
  }

  /** Builds Quorate's package, and installs it on every host. */
  async installQuorate(): Promise<void> {
    await this.deliver(await builtPackage(), 'quorate.deb');
    await Promise.all(this.hosts.map((host) => host.run('apt-get install -y ./quorate.deb')));
  }

  /** Deploys one of the package's profiles with a secret, as configuration management would, and starts the monitors. */
  async applyProfile(
    name: string,
    { hosts = this.hosts, edit = (text) => text, files }: ProfileOptions = {},
  ): Promise<void> {
    const deploy = async (host: DebianHost): Promise<void> => {
      const profile = edit(await host.run(`cat /usr/lib/quorate/conf/profiles/${name}.yaml`));
      for (const [file, text] of Object.entries({ 'quorate.yaml': profile, secret: this.#secret, ...files })) {
        await writeFile(join(host.files(), HOME, file), text);
        await host.run(`install -m 640 -g quorate ${file} /etc/quorate/`);
      }
      await host.run('systemctl enable --now quorated');
    };
    await Promise.all(hosts.map(deploy));
  }

  /** Runs `ts invite` on the member, and the command that it prints on the newcomer. */
  async join(newcomer: DebianHost, member: DebianHost): Promise<void> {
    await newcomer.run(asTyped(`ts join ${member.address}`, [await member.run('ts invite')]));
  }

  /** Drops all packets between the two sets of hosts, replacing any earlier partition. */
  partition(some: readonly DebianHost[], others: readonly DebianHost[]): void {
    const numberOf = (host: DebianHost) => this.hosts.indexOf(host) + 1;
    this.#network.cut(between(some.map(numberOf), others.map(numberOf)));
  }

  heal(): void {
    this.#network.cut([]);
  }

  /** Runs the commands of a page, in order. @returns their output */
  async follow(page: string, edit = (script: string) => script, { hasDowntime = false } = {}): Promise<string> {
    const outputs: string[] = [];
    for (const { on, script, isInTurn } of guideSteps(page, ADDRESSES)) {
      const run = (address: string) => this.host(address).run(asTyped(edit(script), outputs));
      if (on === 'checkout') await this.deliver(await builtPackage(script));
      else if (on === 'master') outputs.push(await run((await this.shownMaster()).address));
      else if (isInTurn) for (const address of on) outputs.push(await run(address));
      else outputs.push(...(await Promise.all(on.map(run))));
      if (!hasDowntime && /\b(?:enable --now|restart|start) .*quorated|^ts join/.test(script)) await this.settle();
    }
    return outputs.join('');
  }

  /** Waits until `ts show server` finds nothing wrong, on every host. */
  async settle(timeoutMs = 90_000): Promise<void> {
    for (const host of this.hosts) {
      let last = '';
      const isWell = async (): Promise<boolean> => {
        const { code, output } = await host.attempt('ts show server');
        last = output;
        return code === 0;
      };
      await waitFor('a table without a fault', isWell, timeoutMs).catch(async (cause: unknown) => {
        for (const each of this.hosts)
          process.stderr.write(`--- ${each.address}\n${(await each.attempt(DIAGNOSIS)).output}`);
        throw new Error(`on ${host.address}:\n${last}`, { cause });
      });
    }
  }

  /** The host of the master, as the monitors report it to clients. */
  async master(): Promise<DebianHost> {
    const ask = 'redis-cli -h $(hostname -I | cut -d" " -f1) -p 26379 SENTINEL GET-MASTER-ADDR-BY-NAME telemetry';
    const [address = ''] = (await this.host('10.0.0.7').run(ask)).split('\n');
    return this.host(address);
  }

  /** The host of the master, as `ts show server` shows it. */
  async shownMaster(asked = this.host('10.0.0.7'), group?: string): Promise<DebianHost> {
    const { output } = await asked.attempt(`ts show server${group === undefined ? '' : ` --group ${group}`}`);
    return this.host(/^(\S+) +master /m.exec(output)?.[1] ?? output);
  }

  /**
   * Starts a client that writes to the master every 5 ms. It replaces the previous one, lest the load grow with each test.
   * @returns a function that reads the outcome of its writes
   */
  async write(): Promise<() => readonly Write[]> {
    await this.#writer?.stop();
    const password = await this.host('10.0.0.5').run('cat /etc/quorate/redis-password');
    this.#writer = await this.startWriter(ADDRESSES, password.trim());
    return this.#writer.writes;
  }

  /** Starts a client that finds the master through the monitors at these addresses, and waits for its first write. */
  async startWriter(addresses: readonly string[], password: string): Promise<Writer> {
    const key = `client-${++this.#clients}`;
    const logFile = this.logFileOf(key);
    const monitors = addresses.map((address) => ({ address, port: 26_379 }));
    const plan: ClientPlan = {
      key,
      everyMs: WRITE_EVERY_MS,
      logFile,
      group: 'telemetry',
      monitors,
      server: null,
      password,
    };
    const client = await this.startClient('clients/client.ts', key, plan);
    const writes = () => readHistory(key, readFileSync(logFile, 'utf8'));
    await waitFor('a first write', () => writes().some(({ outcome }) => outcome === 'acknowledged'));
    return { key, writes, stop: () => client.stop(2000) };
  }

  /** Where the client with this key records its writes. */
  logFileOf(key: string): string {
    return join(this.#life.dir, `${key}.writes`);
  }

  /** Starts a script of test/kit/lab on the clients' host. */
  startClient(script: string, name: string, argument: unknown): Promise<ProcessHandle> {
    const place = { host: this.hosts.length + 1, dir: this.#life.dir, network: this.#network };
    return startScript({ script, name, argument, ...place });
  }

  close(): void {
    this.#life.close();
  }

  /** Copies a file to root's home directory on each host. */
  async deliver(file: string, name = basename(file)): Promise<void> {
    for (const host of this.hosts) await copyFile(file, join(host.files(), HOME, name));
  }
}

/** A command that fails, or has nothing to change, ends without the question. */
const AWAIT_QUESTION = "until grep -qE 'Continue[?]|^Script done' $typed; do sleep 0.1; done";

/**
 * Copies the token from the earlier output, and answers the questions of `ts setup` and `ts join` on a terminal. Waits for
 * a table to be healthy, because one late response of a server makes `ts show` exit with 1.
 */
export function asTyped(script: string, outputs: readonly string[]): string {
  const token = tokenIn(outputs.join('')) ?? '';
  return script
    .replace(/^ts setup.*/gm, "echo y | script -qec '$&' /dev/null")
    .replace(
      /^ts join.*/gm,
      (command) => `typed=$(mktemp); { echo ${token}; ${AWAIT_QUESTION}; echo y; } | script -qefc '${command}' $typed`,
    )
    .replace(/^ts show \w+$/gm, 'until $&; do sleep 0.2; done');
}
