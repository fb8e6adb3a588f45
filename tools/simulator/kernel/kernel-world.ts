// Runs the kernel alone, under a random policy. The network loses, repeats and reorders messages; monitors crash, disks
// fail and clocks drift. No violation has an excuse.

import {
  InvariantError,
  monitorId,
  serverId,
  type Message,
  type MonitorId,
  type Rule,
} from '../../../sentinel/index.js';
import { kernel } from '../../../sentinel/kernel/index.js';
import { SeededRandom } from '../model/seeded-random.js';
import { Violation } from '../model/violation.js';
import { KernelHost, type Surroundings } from './host.js';
import { MOVES, receive, type Turn } from './random-policy.js';

export interface KernelRun {
  /** How often a server accepted writes after another one had. */
  readonly handovers: number;
  readonly violation: { readonly rule: string; readonly text: string } | null;
  /** A line for each change of a host's state; empty unless that was asked for. */
  readonly trace: readonly string[];
}

const STEPS = 20_000;
const HOSTS = 5;

/** `rules` are switched off, to test the checks. */
export function runKernel(seed: number, rules: ReadonlySet<Rule>, isTraced = false): KernelRun {
  const trace: string[] = [];
  const world = new KernelWorld(new SeededRandom(seed), rules);
  try {
    for (let count = 0; count < STEPS; count++) {
      world.advance();
      if (isTraced) trace.push(...world.describeChanges());
      world.check();
    }
    return { handovers: world.handovers, violation: null, trace };
  } catch (error) {
    if (!(error instanceof Violation || error instanceof InvariantError)) throw error;
    const rule = error instanceof Violation ? error.rule : 'invariant';
    return { handovers: world.handovers, violation: { rule, text: error.message }, trace };
  }
}

interface Envelope {
  readonly from: MonitorId;
  readonly to: KernelHost;
  readonly message: Message;
}

class KernelWorld implements Surroundings {
  now = 0;
  handovers = 0;
  readonly monitors = Array.from({ length: HOSTS }, (_, n) => monitorId(`10.0.0.${n + 1}:26379`));
  readonly #random: SeededRandom;
  readonly #rules: ReadonlySet<Rule>;
  readonly #hosts: readonly KernelHost[];
  readonly #founders: readonly KernelHost[];
  /** Each world has its own mix of moves, and its own rate of faults per mille. */
  readonly #moves: readonly ((turn: Turn) => unknown)[];
  readonly #faults: number;
  /** The chance that a disk write ends after a step, per mille. */
  readonly #haste: number;
  readonly #inFlight: Envelope[] = [];
  /** Messages that may arrive, or arrive again, at any later time. */
  readonly #delayed: Envelope[] = [];
  readonly #cut = new Set<string>();
  readonly #leaders = new Map<number, MonitorId>();
  readonly #described = new Map<MonitorId, string>();
  #writer: KernelHost | null = null;
  #eager: KernelHost | null = null;

  constructor(random: SeededRandom, rules: ReadonlySet<Rule>) {
    [this.#random, this.#rules] = [random, rules];
    this.#hosts = this.monitors.map((id, n) => {
      const rate = random.pick([0.955, 1, 1.045]);
      return new KernelHost(this, { id, server: serverId(`10.0.0.${n + 1}:6379`), rate });
    });
    this.#founders = this.#hosts.slice(0, random.pick([2, 3, 3, 3, 4, 5]));
    this.#moves = MOVES.flatMap(([weight, move]) =>
      Array.from({ length: weight * random.pick([weight < 10 ? 0 : 1, 1, 1, 3]) }, () => move),
    );
    this.#faults = random.pick([4, 12, 32]);
    this.#haste = random.pick([200, 800, 800]);
    for (const host of this.#hosts) this.#start(host);
  }

  send(from: MonitorId, id: MonitorId, message: Message): void {
    const to = this.#hosts.find((host) => host.id === id);
    if (to === undefined) return;
    const isLost = this.#cut.has(`${from} ${id}`) || this.#isFaulty();
    if (!isLost) this.#inFlight.push({ from, to, message });
    if (this.#random.chance(isLost ? 100 : this.#faults)) this.#delayed.push({ from, to, message });
    if (this.#delayed.length > 40) this.#delayed.shift();
  }

  advance(): void {
    const random = this.#random;
    if (this.#inFlight.length > 0 && random.chance(900)) return this.#deliver(this.#inFlight, 3);
    if (random.chance(50)) return this.#deliver(this.#delayed, this.#delayed.length);
    this.now += random.chance(this.#faults / 2) ? random.roll(1500) : random.roll(30);
    if (this.#eager === null || random.chance(15)) this.#eager = random.pick(this.#hosts);
    const master = this.#hosts.find(({ server }) => server === this.#eager?.view?.record.groupState?.master);
    const host = random.pick([this.#eager, master ?? this.#eager, random.pick(this.#hosts)]);
    if (this.#isFaulty()) this.#injectFault(host);
    if (host.view === null && random.chance(200)) this.#start(host);
    this.#step(host, random.pick(this.#moves));
  }

  /** Throws a `Violation`. */
  check(): void {
    const [writer, other] = this.#hosts.filter((host) => host.isWritable);
    if (other !== undefined)
      throw new Violation('one-writer', `${writer?.server} and ${other.server} accept writes at the same time`);
    if (writer !== undefined && writer !== (this.#writer ?? writer)) this.handovers += 1;
    this.#writer = writer ?? this.#writer;
    for (const { id, view } of this.#hosts) {
      if (view?.term?.isElected !== true) continue;
      const { epoch } = view.term;
      if (this.#leaders.get(epoch) === id) continue;
      if (this.#leaders.has(epoch)) throw new Violation('one-leader', `epoch ${epoch} has two leaders`);
      const holder = this.#hosts.find((host) => host.id !== id && host.leaseEpoch < epoch);
      if (holder !== undefined) throw new Violation('one-lease', `${id} is elected during the lease of ${holder.id}`);
      this.#leaders.set(epoch, id);
    }
  }

  describeChanges(): readonly string[] {
    return this.#hosts.flatMap((host) => {
      const [text, before] = [describe(host), this.#described.get(host.id)];
      this.#described.set(host.id, text);
      return text === before ? [] : `${this.now} ${host.id} ${text}`;
    });
  }

  #isFaulty(): boolean {
    return this.#random.chance(this.#faults);
  }

  #injectFault(host: KernelHost): void {
    const random = this.#random;
    const fault = random.pick(['crash', 'crash', 'exit', 'isolate', 'cut', 'heal', 'heal', 'heal'] as const);
    if (fault === 'crash') host.crash(random.chance(500));
    if (fault === 'exit') host.restartServer();
    if (fault === 'exit') this.#step(host, ({ view }) => kernel.onExited(view));
    if (fault === 'isolate') for (const id of this.monitors) this.#cut.add(`${id} ${host.id}`).add(`${host.id} ${id}`);
    if (fault === 'cut') this.#cut.add(`${host.id} ${random.pick(this.monitors)}`);
    if (fault === 'heal') this.#cut.clear();
  }

  /** Each run has settings of its own, apart from the founders. */
  #start(host: KernelHost): void {
    const lease = { lengthMs: this.#random.pick([200, 500, 500]), marginMs: 0 };
    const members = { voters: this.#founders.map(({ id }) => id), servers: this.#founders.map(({ server }) => server) };
    host.start({ group: 'g', self: host.id, ...members, quorum: null, lease, sabotage: this.#rules });
  }

  /** Delivers one of the first `among` messages. */
  #deliver(envelopes: Envelope[], among: number): void {
    const [envelope] = envelopes.splice(this.#random.roll(Math.min(among, envelopes.length)), 1);
    if (envelope !== undefined) this.#step(envelope.to, (turn) => receive(turn, envelope.from, envelope.message));
  }

  #step(host: KernelHost, act: (turn: Turn) => void): void {
    const random = this.#random;
    const isSound = (): boolean => !random.chance(this.#faults / 4);
    host.step((view) => act({ random, view, host, hosts: this.#hosts, isEager: host === this.#eager }), isSound());
    host.step((view) => {
      if (random.chance(this.#haste)) host.endWriting(view, { isStored: isSound(), isReported: isSound() });
      if (random.chance(this.#haste / 2)) host.endAction(view, { isExecuted: isSound(), isReported: isSound() });
      if (view.muted !== null && view.writing === null) kernel.persist(view);
    }, isSound());
  }
}

function describe({ view, isWritable }: KernelHost): string {
  const server = isWritable ? 'WRITABLE' : 'closed';
  if (view === null) return `${server}, monitor dead`;
  const { record, durable, fence, lease, promises, now, term } = view;
  const { epoch, version, phase, master, target, voters, next, soleVoter, isDisarmed } = record.groupState ?? {};
  const groupState = JSON.stringify({ phase, master, target, voters, next: next?.voters, soleVoter, isDisarmed });
  return [
    `${server}, ${fence.state}, watchdog ${fence.watchdog}${now < lease.heldUntilMs ? ', lease' : ''}`,
    `promised ${record.promised}${term?.isElected === true ? `, led ${term.epoch}` : ''}`,
    `bound to ${now < (promises.given?.untilMs ?? 0) ? promises.given?.localMonitor : 'nobody'}`,
    `${epoch}/${version}${durable.groupState === record.groupState ? '' : ' (not on disk)'} ${groupState}`,
  ].join('; ');
}
