// Runs the kernel alone, under a random policy. The network loses, repeats and reorders messages; monitors crash, disks
// fail and clocks drift. No violation has an excuse.

import {
  InvariantError,
  monitorId,
  serverId,
  type GroupState,
  type Message,
  type MonitorId,
} from '../../../sentinel/index.js';
import { isCommitted, isMember, kernel } from '../../../sentinel/kernel/index.js';
import { SeededRandom } from '../model/seeded-random.js';
import { Violation } from '../model/violation.js';
import { isNewer } from '../model/voters.js';
import { KernelHost, type Surroundings } from './host.js';
import { drawHabits, receive, type Habits, type Turn } from './random-policy.js';
import type { BreakableRule } from '../model/rules.js';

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
export function runKernel(seed: number, rules: ReadonlySet<BreakableRule>, isTraced = false): KernelRun {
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

const FAULTS = ['crash', 'restart', 'restartOthers', 'exit', 'isolate', 'partition', 'cut'] as const;
type Fault = (typeof FAULTS)[number];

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
  readonly #rules: ReadonlySet<BreakableRule>;
  readonly #hosts: readonly KernelHost[];
  readonly #founders: readonly KernelHost[];
  readonly #habits: Habits;
  /** Each world has its own mix of faults, and its own rate of them per mille. */
  readonly #kinds: readonly Fault[];
  readonly #faults: number;
  /** The chance that a leader is cut off just after it has written, per mille. */
  readonly #malice: number;
  /** The kind of message that is usually lost. */
  readonly #fragile: Message['kind'] | null;
  /** The chance that the network heals before a move, per mille. */
  readonly #healing: number;
  /** The chance that a disk write ends after a step, per mille. */
  readonly #diskSpeed: number;
  /** The longest usual time between two moves. */
  readonly #pauseMs: number;
  #inFlight: Envelope[] = [];
  /** Messages that may arrive, or arrive again, at any later time. */
  readonly #delayed: Envelope[] = [];
  readonly #cut = new Set<string>();
  readonly #leaders = new Map<number, MonitorId>();
  /** The group state that the first write of each epoch replaced. */
  readonly #inherited = new Map<number, GroupState | null>();
  readonly #committed = new Set<GroupState>();
  readonly #described = new Map<MonitorId, string>();
  #writer: KernelHost | null = null;
  #eager: KernelHost | null = null;

  constructor(random: SeededRandom, rules: ReadonlySet<BreakableRule>) {
    [this.#random, this.#rules] = [random, rules];
    this.#hosts = this.monitors.map((id, n) => {
      const rate = random.pick([0.955, 1, 1.045]);
      return new KernelHost(this, { id, server: serverId(`10.0.0.${n + 1}:6379`), rate });
    });
    this.#founders = this.#hosts.slice(0, random.pick([2, 2, 3, 3, 3, 4, 5]));
    this.#habits = drawHabits(random, this.#founders.length);
    this.#kinds = FAULTS.flatMap((fault) => Array.from({ length: random.pick([0, 1, 1, 3]) }, () => fault));
    this.#malice = random.pick([0, 100, 500]);
    this.#fragile = random.pick([null, null, 'withdrawal', 'withdrawal', 'write', 'groupState', 'release'] as const);
    this.#healing = random.pick([3, 10, 10]);
    this.#pauseMs = random.pick([8, 30, 30]);
    this.#faults = random.pick([4, 12, 32]);
    this.#diskSpeed = random.pick([200, 800, 800]);
    for (const host of this.#hosts) this.#start(host);
  }

  send(from: MonitorId, id: MonitorId, message: Message): void {
    const to = this.#hosts.find((host) => host.id === id);
    if (to === undefined) return;
    const isLost =
      this.#cut.has(`${from} ${id}`) || this.#random.chance(message.kind === this.#fragile ? 800 : this.#faults);
    if (!isLost) this.#inFlight.push({ from, to, message });
    if (this.#random.chance(isLost ? 100 : this.#faults)) this.#delayed.push({ from, to, message });
    if (this.#delayed.length > 40) this.#delayed.shift();
  }

  advance(): void {
    const random = this.#random;
    if (this.#inFlight.length > 0 && random.chance(900)) return this.#deliver(this.#inFlight, 3);
    if (random.chance(50)) return this.#deliver(this.#delayed, this.#delayed.length);
    this.now += random.chance(this.#faults / 2) ? random.roll(1500) : random.roll(this.#pauseMs);
    if (this.#eager === null || random.chance(15)) this.#eager = this.#anyVoter();
    const master = this.#hosts.find(({ server }) => server === this.#eager?.view?.record.groupState?.master);
    const host = random.pick([this.#eager, master ?? this.#eager, this.#anyVoter()]);
    if (random.chance(this.#faults)) this.#injectFault(host);
    if (random.chance(this.#healing)) this.#cut.clear();
    if (host.view === null && random.chance(200)) this.#start(host);
    this.#step(host, random.pick(this.#habits.moves));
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
    for (const { view } of this.#hosts) {
      const groupState = view?.written?.groupState;
      if (view === null || groupState === undefined || this.#committed.has(groupState) || !isCommitted(view)) continue;
      this.#committed.add(groupState);
      for (const [epoch, inherited] of this.#inherited) requireKept(groupState, epoch, inherited);
    }
  }

  readonly #noteWrite: Turn['noteWrite'] = (epoch, before) => {
    if (this.#inherited.has(epoch)) return;
    this.#inherited.set(epoch, before);
    for (const committed of this.#committed) requireKept(committed, epoch, before);
  };

  describeChanges(): readonly string[] {
    return this.#hosts.flatMap((host) => {
      const [text, before] = [describe(host), this.#described.get(host.id)];
      this.#described.set(host.id, text);
      return text === before ? [] : `${this.now} ${host.id} ${text}`;
    });
  }

  /** Mostly a host that takes itself for a voter. */
  #anyVoter(): KernelHost {
    const voters = this.#hosts.filter(({ id, view }) => view === null || isMember(view, id));
    return this.#random.pick(voters.length > 0 && this.#random.chance(900) ? voters : this.#hosts);
  }

  #injectFault(host: KernelHost): void {
    const random = this.#random;
    switch (this.#kinds[random.roll(this.#kinds.length)]) {
      case 'crash':
        return host.crash(random.chance(500));
      case 'restart':
        return this.#restart([host]);
      case 'restartOthers':
        return this.#restart(this.#hosts.filter((other) => other !== host));
      case 'exit':
        host.restartServer();
        return this.#step(host, ({ view }) => kernel.onExited(view));
      case 'isolate':
        return this.#separate([host]);
      case 'partition':
        return this.#separate([host, random.pick(this.#hosts)]);
      case 'cut':
        return void this.#cut.add(`${host.id} ${random.pick(this.monitors)}`);
      case undefined:
        return;
    }
  }

  /** Leaves some voters with a leader's latest writes, and lets another monitor try to lead. */
  #ambush(leader: KernelHost): void {
    if (this.#cut.size > 0) return;
    this.#separate(this.#random.chance(600) ? [leader] : [leader, this.#anyVoter()]);
    this.#eager = this.#anyVoter();
  }

  #restart(hosts: readonly KernelHost[]): void {
    for (const host of hosts) {
      host.crash(this.#random.chance(500));
      this.#start(host);
    }
  }

  /** Cuts these hosts off from the others. Half of the messages between them that are in flight are lost. */
  #separate(side: readonly KernelHost[]): void {
    for (const { id } of side)
      for (const other of this.#hosts)
        if (!side.includes(other)) this.#cut.add(`${id} ${other.id}`).add(`${other.id} ${id}`);
    const isKept = ({ from, to }: Envelope): boolean => !this.#cut.has(`${from} ${to.id}`) || this.#random.chance(500);
    this.#inFlight = this.#inFlight.filter(isKept);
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
    const [hosts, habits, isEager, written] = [this.#hosts, this.#habits, host === this.#eager, host.view?.written];
    host.step((view) => act({ random, view, host, hosts, isEager, habits, noteWrite: this.#noteWrite }), isSound());
    if (host.view?.written !== written && random.chance(this.#malice)) this.#ambush(host);
    host.step((view) => {
      if (random.chance(this.#diskSpeed)) host.endWriting(view, { isStored: isSound(), isReported: isSound() });
      if (random.chance(this.#diskSpeed / 2)) host.endAction(view, { isExecuted: isSound(), isReported: isSound() });
      if (view.muted !== null && view.writing === null) kernel.persist(view);
    }, isSound());
  }
}

function requireKept(committed: GroupState, epoch: number, inherited: GroupState | null): void {
  if (epoch <= committed.epoch || (inherited !== null && !isNewer(committed, inherited))) return;
  const text = `the leader of epoch ${epoch} lacks the committed group state ${committed.epoch}/${committed.version}`;
  throw new Violation('one-history', text);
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
