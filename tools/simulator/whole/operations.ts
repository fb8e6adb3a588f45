// One seed of `npm run simulate -- --whole`: commands of `ts` overlap each other and faults. Then all faults end, and
// the cluster must become healthy with the commands that an operator would use.

import { errorMessage, EXIT } from '../../../src/platform/errors.js';
import { Ledger } from '../checkers/acknowledged-writes.js';
import { RevisionLedger, type ChangeOutcome } from '../checkers/revisions.js';
import type { SeededRandom } from '../model/seeded-random.js';
import { Violation } from '../model/violation.js';
import type { CommandResult } from './cluster.js';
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
const COMMANDS: readonly ((host: string) => string)[] = [
  (host) => `switchover ${host} --group telemetry`,
  () => 'pause --for 1m --reason maintenance',
  () => 'resume',
  () => 'rotate secret',
  (host) => `drain ${host}`,
  (host) => `undrain ${host}`,
  (host) => `reinit ${host} --group telemetry --yes --timeout 30`,
  () => 'restart --group telemetry --timeout 30',
  () => 'rebalance --masters',
];

/** With `--force`, the last two may stop writes, but never allow two masters. */
const SETTINGS: Readonly<Record<string, readonly string[]>> = {
  down_after: ['3s', '5s', '8s', 'invalid'],
  lease: ['3s', '5s', '8s'],
  replica_timeout: ['6s', '10s'],
  parallel_syncs: ['1', '2'],
  quorum: ['2', '3', '3 --force'],
  min_healthy_replicas: ['1', '2', '2 --force'],
};

/** Each returns the words of a command that changes the cluster configuration. */
const CHANGES: readonly ((random: SeededRandom, site: SimulatedSite) => string)[] = [
  ...Object.entries(SETTINGS).map(
    ([key, values]) =>
      (random: SeededRandom) =>
        `config set ${key} ${random.pick(values)} --yes --group ${random.pick(['telemetry', 'telemetry', 'cache'])}`,
  ),
  (random) => `config unset ${random.pick(Object.keys(SETTINGS))} --yes --group telemetry`,
  (random) => `config rollback ${random.between(1, 6)} --yes`,
  (_, site) => `add group cache --servers ${HOSTS.map((n) => site.server(n, CACHE_PORT).id).join(',')}`,
  () => 'remove group cache --yes',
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

function outcomeOf(command: string, { code, stdout, stderr }: CommandResult): ChangeOutcome {
  if (code === EXIT.ok) return stdout.includes('Nothing to change') ? 'not stored' : 'stored';
  // A removal is an operation, which can fail after it has stored its revision.
  const isUnfinished = command.startsWith('remove group') && !stderr.includes('Nothing was changed');
  return isUnfinished || stderr.includes('[E_TIMEOUT]') ? 'unknown' : 'not stored';
}

class OperationsRun {
  readonly counts = { commands: 0, succeeded: 0, faults: 0 };
  readonly #site: SimulatedSite;
  readonly #revisions = new RevisionLedger();

  constructor(site: SimulatedSite) {
    this.#site = site;
  }

  async perform(): Promise<void> {
    const site = this.#site;
    site.startServers(HOSTS, CACHE_PORT);
    await site.form();
    const ledgers = [PORT, CACHE_PORT].map((port) => this.#keepWriting(port));
    const operators = ['ann', 'bob'].flatMap((name) => [
      this.#operate((n) => this.#command(n)),
      this.#operate((n, step) => this.#change(n, `${name}-${step}`)),
    ]);
    await Promise.all([...operators, this.#injectFaults()]);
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

  /** One operator, who waits for each command, and gives the next on a random host. A refusal is no violation. */
  async #operate(act: (n: number, step: number) => Promise<CommandResult>): Promise<void> {
    const { clock, random } = this.#site.cluster;
    for (let step = 0; step < STEPS; step++) {
      await clock.sleep(random.roll(8000));
      const { code } = await act(random.pick(HOSTS), step);
      this.counts.commands += 1;
      if (code === EXIT.ok) this.counts.succeeded += 1;
    }
  }

  async #command(n: number): Promise<CommandResult> {
    const { random } = this.#site.cluster;
    const result = await this.#ts(n, random.pick(COMMANDS)(this.#site.address(random.pick(HOSTS))));
    // Such a command would never do anything, and nobody would notice.
    if (result.stderr.includes('[E_USAGE]')) throw new Error(`a command of the simulator is wrong: ${result.stderr}`);
    return result;
  }

  async #change(n: number, reason: string): Promise<CommandResult> {
    const site = this.#site;
    const { random } = site.cluster;
    const command = `${random.pick(CHANGES)(random, site)} --reason ${reason}`;
    const result = await this.#ts(n, command);
    this.#revisions.record(reason, outcomeOf(command, result));
    const shown = await site.configuration(random.pick(HOSTS)).catch(() => null);
    if (shown !== null) this.#revisions.observe(shown);
    return result;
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
      site.waitFor(`the success of ts ${command}`, async () => (await this.#ts(n, command)).code === EXIT.ok);
    await insist(1, 'resume');
    for (const n of HOSTS) await insist(n, `undrain ${site.address(n)}`);
    await insist(1, 'rotate secret');
    const { revision, configuration } = await site.configuration(1);
    for (const { name } of configuration.groups) await site.settle(HOSTS, name);
    for (const n of HOSTS) {
      await site.waitFor(
        `revision ${revision} on host ${n}`,
        async () => (await site.configuration(n)).revision === revision,
      );
      this.#revisions.check(await site.configuration(n));
    }
  }

  async #ts(n: number, command: string): Promise<CommandResult> {
    const { cluster } = this.#site;
    cluster.note(n, `ts ${command}`);
    const { code, stdout, stderr } = await cluster.ts(n, command.split(' '));
    cluster.note(n, `ts ${command} exits with ${code}`, { output: stdout + stderr });
    if (code === EXIT.bug || stderr.includes('E_INTERNAL')) throw new Violation('no-internal-error', stderr);
    return { code, stdout, stderr };
  }
}
