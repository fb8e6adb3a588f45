// One seed of `npm run simulate -- --pairs`: an operation is interrupted at one of its steps, and a second command is given
// at that moment, and again afterwards. The seeds enumerate all operations, steps and second commands.

import { serverId } from '../../../sentinel/index.js';
import type { OperationDocument, OperationsDocument } from '../../../src/api/operation.js';
import { hasEnded } from '../../../src/api/operation.js';
import type { StatusDocument } from '../../../src/api/status.js';
import { errorMessage, EXIT } from '../../../src/platform/errors.js';
import { isoTime } from '../../../src/platform/values/times.js';
import { holds, type Mark } from '../model/lineage.js';
import type { ModelServer } from '../model/model-server.js';
import { Violation } from '../model/violation.js';
import type { CommandResult } from './cluster.js';
import { RESTORED } from './model-jobs.js';
import { CASES, type Command } from './pair-cases.js';
import { PORT, SimulatedSite } from './site.js';

export interface PairResult {
  /** How many commands were interrupted, and how many operations have ended in each way. */
  readonly interrupted: number;
  readonly done: number;
  readonly stopped: number;
  readonly violation: { readonly rule: string; readonly text: string } | null;
  readonly trace: readonly string[];
}

const HOSTS = [1, 2, 3];
const SPARE = 4;
const CACHE_PORT = 6380;

const INTERRUPTIONS = [
  'the terminal hangs up',
  'the coordinator is killed',
  'the coordinator is stopped',
  'the coordinator is cut off',
  'all hosts are killed',
  'the operation is cancelled',
] as const;
type Interruption = (typeof INTERRUPTIONS)[number];

/** A prime above the number of cases. It spreads a short range of seeds over all operations. */
const STRIDE = 7919;

/** The same seed gives the same result. An error that is no `Violation` is reported under the rule `recovery`. */
export async function runPair(seed: number): Promise<PairResult> {
  const run = new PairRun(new SimulatedSite({ seed, hosts: SPARE }));
  const [index, round] = [(seed * STRIDE) % CASES.length, Math.floor(seed / CASES.length)];
  const interruption = INTERRUPTIONS[(index + round) % INTERRUPTIONS.length] ?? INTERRUPTIONS[0];
  const violation = await run.perform(CASES[index], interruption).then(
    () => null,
    (error: unknown) => ({ rule: error instanceof Violation ? error.rule : 'recovery', text: errorMessage(error) }),
  );
  return { ...run.counts, violation, trace: run.close() };
}

/** Runs the command on a healthy cluster. Throws unless it succeeds. @returns how many steps the monitors have run */
export async function countSteps(command: Command): Promise<number> {
  const run = new PairRun(new SimulatedSite({ seed: 1, hosts: SPARE }));
  return run.performAlone(command).finally(() => run.close());
}

class PairRun {
  readonly counts = { interrupted: 0, done: 0, stopped: 0 };
  readonly #site: SimulatedSite;
  /** The acknowledged writes that must survive, by port. */
  readonly #writes = new Map([PORT, CACHE_PORT].map((port) => [port, [] as Mark[]]));
  /** While a fault can lose writes that were not replicated yet, only those that a replica has are recorded. */
  #isLossy = false;
  #stepsRun = 0;
  #onStep: (n: number) => void = () => undefined;

  constructor(site: SimulatedSite) {
    this.#site = site;
    site.cluster.onLine = ({ n, message }) => {
      if (message !== 'step') return;
      this.#stepsRun += 1;
      this.#onStep(n);
    };
  }

  async perform(chosen: (typeof CASES)[number] | undefined, interruption: Interruption): Promise<void> {
    if (chosen === undefined) throw new RangeError('there is no such case');
    const { first, step, second } = chosen;
    const { random } = this.#site.cluster;
    await this.#prepare(first);
    await this.#interrupted(first, { step, interruption, meanwhile: second });
    if (second.after !== undefined) await this.#ts(second.after);
    await this.#interrupted(second, {
      step: random.between(1, Math.max(1, second.steps)),
      interruption: random.pick(INTERRUPTIONS),
    });
    await this.#recover();
    await this.#proveGuarantees();
  }

  async performAlone(command: Command): Promise<number> {
    await this.#prepare(command);
    const before = this.#stepsRun;
    const { code, stdout, stderr } = await this.#give(command);
    if (code !== EXIT.ok) throw new Error(`ts ${command.line} has failed: ${stdout}${stderr}`);
    await this.#awaitOperations();
    const steps = this.#stepsRun - before;
    await this.#recover();
    if (this.counts.stopped > 0) throw new Error(`ts ${command.line} has not succeeded`);
    return steps;
  }

  close(): readonly string[] {
    this.#site.close();
    return this.#site.cluster.trace();
  }

  async #prepare({ after }: Command): Promise<void> {
    const site = this.#site;
    site.startServers(HOSTS, CACHE_PORT);
    await site.form(HOSTS);
    await site.run(1, 'add', 'group', 'cache', '--servers', HOSTS.map((n) => site.server(n, CACHE_PORT).id).join(','));
    await site.settle(HOSTS, 'cache');
    for (const port of this.#writes.keys()) site.startSpareServer(SPARE, port);
    await site.startMonitor(SPARE, [...HOSTS, SPARE]);
    this.#keepWriting();
    await site.run(1, 'backup', '--group', 'telemetry');
    if (after !== undefined) await site.run(1, ...after.split(' '));
  }

  #keepWriting(): void {
    const { clock, servers } = this.#site.cluster;
    for (const [port, marks] of this.#writes) {
      for (const server of this.#serversOn(port)) {
        const mark = servers.write(server);
        servers.replicate();
        if (mark !== null && (!this.#isLossy || this.#copiesOf(mark, port) > 1)) marks.push(mark);
      }
    }
    clock.after(100, () => this.#keepWriting());
  }

  /** Replication is asynchronous, so the loss of a master's host may lose what no replica has yet. */
  #acceptLoss(): void {
    this.#isLossy = true;
    this.#keepOnly((mark, port) => this.#copiesOf(mark, port) > 1);
  }

  #copiesOf(mark: Mark, port: number): number {
    return this.#serversOn(port).filter((server) => this.#site.cluster.servers.has(server, mark)).length;
  }

  #keepOnly(isKept: (mark: Mark, port: number) => boolean): void {
    for (const [port, marks] of this.#writes)
      this.#writes.set(
        port,
        marks.filter((mark) => isKept(mark, port)),
      );
  }

  /** Returns when the fault has ended, and so have all operations. */
  async #interrupted(
    command: Command,
    plan: { step: number; interruption: Interruption; meanwhile?: Command },
  ): Promise<void> {
    const { clock, random } = this.#site.cluster;
    const [terminal, due] = [new AbortController(), this.#stepsRun + plan.step];
    let interrupting: Promise<unknown> = Promise.resolve();
    this.#onStep = (n) => {
      if (this.#stepsRun !== due) return;
      this.counts.interrupted += 1;
      const delay = clock.sleep(random.pick([0, 5, 50, 400]));
      const second = async () => plan.meanwhile && (await this.#give(plan.meanwhile));
      interrupting = delay.then(async () => {
        const fault = this.#interrupt(plan.interruption, n, terminal);
        // A reset needs the other hosts for itself.
        if (plan.meanwhile?.line.startsWith('reset') === true) await fault;
        await Promise.all([fault, second()]);
      });
    };
    await this.#give(command, terminal.signal);
    // A scheduled operation begins after its command has ended.
    await clock.sleep(command.line.includes('TIME') ? 5000 : 500);
    await interrupting;
    await this.#awaitOperations();
    this.#onStep = () => undefined;
    await interrupting;
    // A monitor that has just woken up needs a moment to renew its lease.
    await clock.sleep(100);
  }

  async #interrupt(interruption: Interruption, n: number, terminal: AbortController): Promise<void> {
    const site = this.#site;
    const { clock, random, network } = site.cluster;
    const all = site.cluster.hosts.map((host) => host.n);
    site.cluster.note(n, `fault: ${interruption}`);
    const lasting = () => clock.sleep(random.pick([500, 6000, 15_000]));
    switch (interruption) {
      case 'the terminal hangs up':
        return terminal.abort();
      case 'the operation is cancelled':
        return void (await this.#ts(`operation cancel ${(await this.#operations()).at(-1)?.id}`));
      case 'the coordinator is killed':
        site.host(n).kill();
        return lasting().then(() => site.host(n).start());
      case 'the coordinator is stopped':
        site.host(n).suspend();
        return lasting().then(() => site.host(n).resume());
      case 'the coordinator is cut off':
        this.#acceptLoss();
        network.cut(n);
        return lasting().then(() => network.heal());
      case 'all hosts are killed':
        terminal.abort();
        this.#acceptLoss();
        site.killHosts(...all);
        return lasting().then(() => site.restartHosts(...all));
    }
  }

  async #give({ line }: Command, hangUp?: AbortSignal): Promise<CommandResult> {
    const { clock } = this.#site.cluster;
    if (line.startsWith('reset')) return this.#reset(line);
    return this.#ts(line.replace('TIME', isoTime(clock.nowUnixMs() + 3000)), hangUp);
  }

  /** Two hosts are lost, the third is reset and gets a new secret, and the old hosts return. */
  async #reset(line: string): Promise<CommandResult> {
    const site = this.#site;
    const members = await this.#members();
    const [survivor = 1] = members.toSorted((a, b) => site.server(b).position.offset - site.server(a).position.offset);
    const lost = members.filter((n) => n !== survivor);
    site.cluster.note(survivor, `fault: hosts ${lost.join(' and ')} are lost`);
    // The operator accepts the loss of what only those hosts have.
    this.#keepOnly((mark, port) => site.cluster.servers.has(site.server(survivor, port), mark));
    site.killHosts(...lost);
    await site.cluster.clock.sleep(8000);
    const result = await this.#ts(line, undefined, survivor);
    await this.#ts('rotate secret', undefined, survivor);
    await site.restartHosts(...lost);
    await site.cluster.clock.sleep(8000);
    return result;
  }

  /** An operator whose `ts rolling` was interrupted resumes it, rather than wait for its timeout. */
  async #awaitOperations(): Promise<void> {
    const { clock } = this.#site.cluster;
    for (const untilMs = clock.nowMs() + 300_000; ; await clock.sleep(1000)) {
      const pending = (await this.#operations()).find((operation) => !hasEnded(operation));
      if (pending === undefined) return;
      if (pending.command !== null) await this.#ts('rolling --resume --timeout 60 restart {host}');
      if (clock.nowMs() > untilMs)
        throw new Violation('operations-end', `this one goes on: ${JSON.stringify(pending)}`);
    }
  }

  /** Follows the advice of `ts status` until it has none. A pause or a restore that an operation has left is no advice. */
  async #recover(): Promise<void> {
    const site = this.#site;
    for (const operation of await this.#operations()) this.counts[operation.state === 'done' ? 'done' : 'stopped'] += 1;
    await this.#checkRestore();
    const advised = /ts (undrain \S+|rotate secret|resume)/;
    await site.waitFor(
      'a healthy cluster',
      async () => {
        const findings = (await this.#status()).findings.filter(({ severity }) => severity !== 'notice');
        const texts = findings.map(({ text, advice }) => `${text} ${advice ?? ''}`);
        if (texts.some((text) => text.includes('restart of the master')))
          throw new Violation('undone', texts.join(' '));
        const [, command] = advised.exec(texts.join(' ')) ?? [];
        if (command !== undefined) await this.#ts(command.startsWith('undrain') ? `${command} --force` : command);
        const [, left, master] = /(\S+) is left as it is, because (\S+) is a master too/.exec(texts.join(' ')) ?? [];
        if (left !== undefined && master !== undefined) site.cluster.servers.find(left)?.follow(serverId(master));
        if (texts.length > 0) throw new Error(texts.join(' '));
        return true;
      },
      120_000,
    );
    this.#checkWrites();
  }

  async #checkRestore(): Promise<void> {
    const latest = (await this.#operations()).findLast(({ kind }) => kind === 'restore' || kind === 'adopt');
    const [master] = this.#serversOn(PORT).filter(({ isWritable }) => isWritable);
    if (
      latest?.kind === 'restore' &&
      latest.state === 'done' &&
      master?.lineages[0]?.lineage.includes(RESTORED) === false
    )
      throw new Violation('restored', `operation ${latest.id} is done, but ${master.id} has the former data`);
  }

  /** Every acknowledged write is on the master, or in the data that a restore has saved. */
  #checkWrites(): void {
    const { servers } = this.#site.cluster;
    const saved = servers.backups.filter(({ backup }) => backup.type === 'saved').map(({ stream }) => stream);
    for (const [port, marks] of this.#writes) {
      const copies = [...this.#serversOn(port).flatMap((server) => (server.isWritable ? server.data : [])), ...saved];
      const lost = marks.filter((mark) => !copies.some(({ lineages, offset }) => holds(lineages, offset, mark)));
      if (lost.length > 0)
        throw new Violation(
          'acknowledged-writes',
          `port ${port} has lost ${lost.length}, first ${JSON.stringify(lost[0])}`,
        );
    }
  }

  /** A healthy cluster that claims to survive the loss of any host must survive that of its master's. */
  async #proveGuarantees(): Promise<void> {
    const site = this.#site;
    const { guarantees = [] } = (await this.#status()).groups.find(({ group }) => group === 'telemetry') ?? {};
    const isWritable = (): ModelServer | undefined => this.#serversOn(PORT).find((server) => server.isWritable);
    const master = isWritable();
    if (master === undefined) throw new Violation('healthy', 'the cluster is healthy, but no server accepts writes');
    if (guarantees.find(({ guarantee }) => guarantee === 'always-a-master')?.is_in_force !== true) return;
    site.cluster.note(master.n, 'fault: the host of the master is lost');
    site.killHosts(master.n);
    await site
      .waitFor('a new master', () => isWritable() !== undefined)
      .catch((error: unknown) => {
        throw new Violation('healthy', errorMessage(error));
      });
    this.#writes.delete(CACHE_PORT);
    this.#checkWrites();
  }

  #serversOn(port: number): readonly ModelServer[] {
    return this.#site.cluster.servers.all().filter(({ id }) => id.endsWith(`:${port}`));
  }

  /** The hosts of the cluster, according to the monitors that have a quorum. */
  async #members(): Promise<readonly number[]> {
    const { configuration } = await this.#site.configuration((await this.#informed()).n);
    return this.#site.cluster.hosts.flatMap(({ n, address }) =>
      configuration.hosts.some((each) => each.startsWith(`${address}:`)) ? n : [],
    );
  }

  /** A host with a quorum, and its operations. Waits for one. */
  async #informed(): Promise<{ n: number; operations: readonly OperationDocument[] }> {
    const { cluster } = this.#site;
    let found = { n: 1, operations: [] as readonly OperationDocument[] };
    await this.#site.waitFor('a host with a quorum', async () => {
      for (const { n } of cluster.hosts) {
        const list = (await cluster.get(n, '/api/v1/operations').catch(() => null)) as OperationsDocument | null;
        if (list?.has_quorum === true) return Boolean((found = { n, operations: list.operations }));
      }
      return false;
    });
    return found;
  }

  async #operations(): Promise<readonly OperationDocument[]> {
    return (await this.#informed()).operations;
  }

  async #status(): Promise<StatusDocument> {
    return (await this.#site.cluster.get((await this.#informed()).n, '/api/v1/status')) as StatusDocument;
  }

  /** By default on a random host of the cluster. A refusal is no violation. */
  async #ts(line: string, hangUp?: AbortSignal, given?: number): Promise<CommandResult> {
    const { cluster } = this.#site;
    const n = given ?? cluster.random.pick(await this.#members());
    cluster.note(n, `ts ${line}`);
    const result = await cluster.ts(n, line.split(' '), {}, hangUp);
    cluster.note(n, `ts ${line} exits with ${result.code}`, { output: result.stdout + result.stderr });
    if (result.code === EXIT.bug || result.stderr.includes('E_INTERNAL'))
      throw new Violation('no-internal-error', result.stderr);
    return result;
  }
}
