// One seed of `npm run simulate -- --whole`: commands of `ts` overlap each other and faults. Then all faults end, and
// the cluster must become healthy with the commands that an operator would use.

import { errorMessage, EXIT } from '../../../src/platform/errors.js';
import { Ledger } from '../checkers/acknowledged-writes.js';
import { Violation } from '../model/violation.js';
import { PORT, SimulatedSite } from './site.js';

export interface OperationsResult {
  /** The commands that were run, and how many of them succeeded. */
  readonly commands: number;
  readonly succeeded: number;
  readonly faults: number;
  readonly violation: { readonly rule: string; readonly text: string } | null;
  /** The logs of the monitors, with the commands and the faults. */
  readonly trace: readonly string[];
}

const HOSTS = [1, 2, 3];
const STEPS = 12;
const CACHE_PORT = 6380;
const WRITE_EVERY_MS = 50;

/** Each returns the words of a command. `host` is an address that the seed has chosen. */
const COMMANDS: readonly ((host: string, site: SimulatedSite) => string)[] = [
  (host) => `switchover ${host} --group telemetry`,
  () => 'pause --for 20s --reason maintenance',
  () => 'resume',
  (_, { cluster }) => `config set down_after ${cluster.random.between(3, 8)}s --group telemetry`,
  (_, { cluster }) => `config set lease ${cluster.random.between(3, 8)}s --group telemetry`,
  () => 'rotate secret',
  (host) => `drain ${host}`,
  (host) => `undrain ${host}`,
  (_, site) => `add group cache --servers ${HOSTS.map((n) => site.server(n, CACHE_PORT).id).join(',')}`,
  () => 'remove group cache',
];

/** Each begins a fault on host `n`, and returns what ends it. */
const FAULTS: Readonly<Record<string, (site: SimulatedSite, n: number) => () => unknown>> = {
  'the monitor is killed': (site, n) => {
    site.host(n).kill();
    return () => site.host(n).start();
  },
  'the monitor is stopped': (site, n) => {
    site.host(n).suspend();
    return () => site.host(n).resume();
  },
  'the monitor and its servers are killed': (site, n) => {
    site.killHosts(n);
    return () => site.restartHosts(n);
  },
  'the host is cut off': ({ cluster }, n) => {
    cluster.network.cut(n);
    return () => cluster.network.heal();
  },
  'the disk is full': (site, n) => {
    site.host(n).disk.isFull = true;
    return () => (site.host(n).disk.isFull = false);
  },
  'the server is killed': (site, n) => {
    site.cluster.servers.kill(site.server(n));
    return () => site.cluster.servers.restart(site.server(n));
  },
  'the server hangs': (site, n) => {
    site.server(n).isHung = true;
    return () => site.server(n).wake();
  },
};

/** The same seed gives the same result. An error that is no `Violation` is reported under the rule `recovery`. */
export async function runOperations(seed: number): Promise<OperationsResult> {
  const run = new OperationsRun(new SimulatedSite({ seed, hosts: HOSTS.length }));
  const violation = await run.perform().then(
    () => null,
    (error: unknown) => ({ rule: error instanceof Violation ? error.rule : 'recovery', text: errorMessage(error) }),
  );
  return { ...run.counts, violation, trace: run.close() };
}

function refuseExcuse(excuse: string): never {
  throw new Violation('acknowledged-writes', `whole monitors have no excuse ${excuse}`);
}

class OperationsRun {
  readonly counts = { commands: 0, succeeded: 0, faults: 0 };
  readonly #site: SimulatedSite;

  constructor(site: SimulatedSite) {
    this.#site = site;
  }

  async perform(): Promise<void> {
    const site = this.#site;
    site.startServers(HOSTS, CACHE_PORT);
    await site.form();
    const ledgers = [PORT, CACHE_PORT].map((port) => this.#keepWriting(port));
    await Promise.all([this.#issueCommands(), this.#issueCommands(), this.#injectFaults()]);
    await this.#recover();
    for (const checkMaster of ledgers) checkMaster();
  }

  close(): readonly string[] {
    this.#site.close();
    return this.#site.cluster.trace();
  }

  /** @returns a function that throws if the master on this port lacks a write that all its servers once had */
  #keepWriting(port: number): () => void {
    const { clock, servers } = this.#site.cluster;
    const group = HOSTS.map((n) => this.#site.server(n, port));
    const ledger = new Ledger({ servers: new Map(group.map((each) => [each.id, each])), excuse: refuseExcuse });
    const write = (): void => {
      for (const server of group) if (servers.write(server) !== null) ledger.record(server);
      clock.after(WRITE_EVERY_MS, write);
    };
    write();
    return () => group.filter(({ isWritable }) => isWritable).forEach((master) => ledger.check(master));
  }

  /** One operator, who waits for each command. A refusal is no violation. */
  async #issueCommands(): Promise<void> {
    const site = this.#site;
    const { clock, random } = site.cluster;
    for (let step = 0; step < STEPS; step++) {
      await clock.sleep(random.roll(8000));
      const command = random.pick(COMMANDS)(site.address(random.pick(HOSTS)), site);
      const code = await this.#ts(random.pick(HOSTS), command);
      this.counts.commands += 1;
      if (code === EXIT.ok) this.counts.succeeded += 1;
    }
  }

  async #injectFaults(): Promise<void> {
    const { cluster } = this.#site;
    const { clock, random } = cluster;
    for (let step = 0; step < STEPS / 3; step++) {
      await clock.sleep(random.roll(8000));
      const [n, [name, begin]] = [random.pick(HOSTS), random.pick(Object.entries(FAULTS))];
      cluster.note(n, `fault: ${name}`);
      this.counts.faults += 1;
      const end = begin(this.#site, n);
      await clock.sleep(random.roll(20_000));
      cluster.note(n, 'the fault ends');
      await end();
    }
  }

  async #recover(): Promise<void> {
    const site = this.#site;
    const insist = (n: number, command: string) =>
      site.waitFor(`the success of ts ${command}`, async () => (await this.#ts(n, command)) === EXIT.ok);
    await insist(1, 'resume');
    for (const n of HOSTS) await insist(n, `undrain ${site.address(n)}`);
    await insist(1, 'rotate secret');
    const { revision, configuration } = await site.configuration(1);
    for (const { name } of configuration.groups) await site.settle(HOSTS, name);
    for (const n of HOSTS)
      await site.waitFor(
        `revision ${revision} on host ${n}`,
        async () => (await site.configuration(n)).revision === revision,
      );
  }

  /** @returns the exit code */
  async #ts(n: number, command: string): Promise<number> {
    const { cluster } = this.#site;
    cluster.note(n, `ts ${command}`);
    const { code, stdout, stderr } = await cluster.ts(n, command.split(' '));
    cluster.note(n, `ts ${command} exits with ${code}`, { output: stdout + stderr });
    if (code === EXIT.bug || stderr.includes('E_INTERNAL')) throw new Violation('no-internal-error', stderr);
    return code;
  }
}
