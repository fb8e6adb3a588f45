// A simulated cluster: monitors running the real core, model servers, a network and disks, all on one virtual clock.

import {
  hostOf,
  isLinkMessage,
  monitorId,
  smallGroup,
  type Change,
  type CoreConfig,
  type Effect,
  type Input,
  type MonitorId,
  type ServerId,
  type State,
} from '../../../sentinel/index.js';
import { observedTimeline, Scheduler, type Timeline } from '../model/scheduler.js';
import { SeededRandom } from '../model/seeded-random.js';
import { ExcuseCounter, type Excuse } from '../model/excuses.js';
import { newHost, type Clock, type Host } from '../model/host.js';
import { ModelServer } from '../model/model-server.js';
import { isListed, newestGroupState } from '../model/voters.js';
import { Network } from '../model/network.js';
import { replicate } from '../model/replication.js';
import { Processes } from './processes.js';
import { combineObservers, type Observer, type Observers, type Cluster, type Watchdog } from '../model/cluster.js';
import type { BreakableRule } from '../model/rules.js';
import type { Answer } from '../../../src/texts/refusals.js';

export interface WorldOptions {
  readonly monitors?: number;
  readonly servers?: number;
  /** How many hosts are members initially; the others can be added later. Default: all. */
  readonly members?: number;
  readonly settings?: Partial<CoreConfig>;
  /** Per-host overrides of `settings`. */
  readonly settingsOf?: (n: number) => Partial<CoreConfig>;
  readonly seed?: number;
  /** Default: every clock shows the world's time. */
  readonly clockOf?: (n: number) => Clock;
  readonly sabotage?: ReadonlySet<BreakableRule>;
  /** Default: `guard`. */
  readonly watchdog?: Watchdog;
  /** Makes this another group of that world's monitors, on its network. Neither can have the packet filter. */
  readonly beside?: World;
  /** Creates the observers, before the first monitor starts. */
  readonly watch?: readonly ((cluster: Cluster) => Observer)[];
  /** Whether lines are written to `log`. */
  readonly isLogged?: boolean;
  /** Changes the servers before the first monitor starts. */
  readonly prepare?: (world: World) => void;
  /** Called after every event. */
  readonly afterEvent?: (world: World) => void;
  /** Called before each effect. Returning `false` crashes the monitor instead. */
  readonly onEffect?: (monitor: MonitorId, effect: Effect) => boolean;
}

/** The hosts are 10.0.0.5, 10.0.0.6 and so on, and are identified by the last octet. */
const FIRST_HOST = 5;

const FEW_GROUPS = 5;

const QUICK_GATE = { admissionMs: 5, opensMaster: true } as const;

export class World implements Cluster {
  readonly seed: number;
  readonly scheduler: Timeline;
  readonly network: Network;
  readonly random: SeededRandom;
  readonly servers: ReadonlyMap<ServerId, ModelServer>;
  readonly hosts: ReadonlyMap<MonitorId, Host>;
  readonly sabotage: ReadonlySet<BreakableRule>;
  readonly watchdog: Watchdog;
  readonly answers = new Map<string, Answer>();
  /** Shared by all groups. */
  readonly log: string[];
  readonly excused = new ExcuseCounter();
  readonly observers: Observers;
  readonly processes: Processes;
  /** One line per effect of every monitor; null if disabled. */
  trace: string[] | null = null;
  readonly #options: WorldOptions;
  /** All groups that share the hosts. */
  readonly #groups: World[];
  /** The group that has scheduled the latest event, unless that is the first. Shared by all groups. */
  readonly #latest: { group: World | null };
  readonly #configs = new Map<MonitorId, CoreConfig>();

  constructor(options: WorldOptions = {}) {
    const { monitors = 3, servers = 3, seed = 1, beside } = options;
    this.#latest = beside === undefined ? { group: null } : beside.#latest;
    this.scheduler =
      beside === undefined ? new Scheduler() : observedTimeline(beside.scheduler, () => (this.#latest.group = this));
    this.log = beside?.log ?? [];
    this.#groups = beside === undefined ? [] : beside.#groups;
    this.#groups.push(this);
    this.#options = options;
    this.seed = seed;
    this.sabotage = options.sabotage ?? new Set();
    this.watchdog = options.watchdog ?? 'guard';
    this.random = new SeededRandom(seed);
    this.network = beside?.network ?? new Network(numbers(Math.max(monitors, servers)), new SeededRandom(seed + 1));
    this.servers = new Map(
      numbers(servers)
        .map((n) => new ModelServer(n))
        .map((server) => [server.id, server]),
    );
    this.hosts = new Map(
      numbers(monitors).map((n) => {
        const host = newHost({
          monitor: this.monitor(n),
          n,
          clock: options.clockOf?.(n) ?? { rate: 1, offsetMs: 0 },
        });
        return [host.monitor, host];
      }),
    );
    this.observers = combineObservers((options.watch ?? []).map((watch) => watch(this)));
    this.processes = new Processes(this, beside?.processes);
    const [master, ...replicas] = this.servers.values();
    if (master !== undefined) for (const server of replicas) server.follow(master.id);
    master?.restart('master');
    this.#replicate();
    if (options.settings?.resyncsByItself === true)
      for (const server of this.servers.values()) server.servesFullSync = true;
    options.prepare?.(this);
    for (const server of this.servers.values()) {
      if (this.watchdog === 'filter') server.gate ??= QUICK_GATE;
      else server.startsFenced = true;
    }
    for (const host of this.hosts.values()) this.processes.start(host);
  }

  get now(): number {
    return this.scheduler.now;
  }

  monitor(n: number): MonitorId {
    return monitorId(`10.0.0.${n}:26379`);
  }

  server(n: number): ModelServer {
    return known(
      [...this.servers.values()].find((server) => server.n === n),
      `server ${n}`,
    );
  }

  host(n: number): Host {
    return this.#known(this.monitor(n));
  }

  #known(monitor: MonitorId): Host {
    return known(this.hosts.get(monitor), monitor);
  }

  state(n: number): State {
    return known(this.host(n).state ?? undefined, `running monitor ${n}`);
  }

  start(n: number): void {
    this.processes.start(this.host(n));
  }

  kill(n: number): void {
    this.processes.kill(this.host(n));
  }

  pause(n: number): void {
    this.processes.pause(this.host(n));
  }

  wake(n: number): void {
    this.processes.wake(this.host(n));
  }

  killServer(n: number): void {
    this.processes.killServer(this.server(n));
  }

  /** Repairs the network and reopens all links. */
  heal(): void {
    this.network.heal();
    const hosts = [...this.hosts.values()];
    for (const [index, host] of hosts.entries())
      for (const other of hosts.slice(index + 1)) this.processes.link(host, other);
  }

  request(n: number, id: string, change: Change): void {
    this.feed(n, { kind: 'requested', id, change });
  }

  feed(n: number, input: Input): void {
    this.processes.feed(this.host(n), input);
  }

  /** Changes a host's settings. A stopped monitor reads them when it starts, and a paused one when it resumes. */
  reconfigure(n: number, settings: Partial<CoreConfig>): void {
    const host = this.host(n);
    const waiting = host.inbox ?? host.backlog;
    if (waiting !== null) return void waiting.push(() => this.reconfigure(n, settings));
    const before = this.configOf(host.monitor);
    const config = { ...before, ...settings };
    host.formerConfigs.push({ config: before, untilMs: this.now });
    this.#configs.set(host.monitor, config);
    this.feed(n, { kind: 'reconfigured', config });
  }

  /** A client's write that the server acknowledges. */
  write(server: ModelServer, bytes: number): void {
    server.write(bytes);
    this.observers.onWrite(server, bytes);
  }

  run(ms: number): void {
    const untilMs = this.now + ms;
    for (const group of this.#groups) group.#afterEvent();
    while (this.scheduler.runNext(untilMs)) for (const group of this.#groupsToCheck()) group.#afterEvent();
    for (const group of this.#groups) group.#replicate();
  }

  /** Runs until the condition holds, and returns the elapsed time. Throws on timeout. */
  runUntil(what: string, condition: () => boolean, timeoutMs = 20_000): number {
    const begin = this.now;
    while (!condition()) {
      if (this.now - begin > timeoutMs)
        throw new Error(`${what}: not within ${timeoutMs} ms\n${this.log.slice(-60).join('\n')}`);
      this.run(this.now - begin < 500 ? 1 : 20);
    }
    return this.now - begin;
  }

  configOf(self: MonitorId): CoreConfig {
    const made = this.#configs.get(self);
    if (made !== undefined) return made;
    const config = smallGroup({
      ...this.#membersFor(self),
      sabotage: this.sabotage,
      ...this.#options.settings,
      ...this.#options.settingsOf?.(this.#known(self).n),
    });
    this.#configs.set(self, config);
    return config;
  }

  /** A monitor that is not yet a member is configured with all members plus itself. */
  #membersFor(self: MonitorId): { self: MonitorId; servers: readonly ServerId[]; voters: readonly MonitorId[] } {
    const [servers, voters] = [[...this.servers.keys()], [...this.hosts.keys()]];
    const { members = voters.length } = this.#options;
    const index = voters.indexOf(self);
    const isIn = (n: number): boolean => n < members || n === index;
    return { self, servers: servers.filter((_, n) => isIn(n)), voters: voters.filter((_, n) => isIn(n)) };
  }

  survives(host: Host, effect: Effect): boolean {
    if (LINK_EFFECTS.has(effect.kind)) return true;
    this.trace?.push(`${this.now} ${host.monitor} ${JSON.stringify(effect)}`);
    if (host.effectsUntilCrash !== null && isVisible(effect)) host.effectsUntilCrash -= 1;
    const isAllowed = this.#options.onEffect?.(host.monitor, effect) !== false;
    if (isAllowed && (host.effectsUntilCrash === null || host.effectsUntilCrash >= 0)) return true;
    this.note(host, () => `dies before ${effect.kind === 'send' ? `send ${effect.message.kind}` : effect.kind}`);
    this.processes.kill(host);
    return false;
  }

  excuse(excuse: Excuse): void {
    this.excused.note(excuse, this.now);
  }

  note(host: Host | null, text: () => string): void {
    if (this.#options.isLogged === false) return;
    const group = this.#options.beside === undefined ? '' : `[${this.#options.settings?.group}] `;
    this.log.push(`${Math.round(this.now)} ${host === null ? '-' : hostOf(host.monitor)} ${group}${text()}`);
  }

  /** Checking all of many groups after each event would take quadratic time, so each is checked after its own events. */
  #groupsToCheck(): readonly World[] {
    const { group } = this.#latest;
    this.#latest.group = null;
    if (this.#groups.length <= FEW_GROUPS) return this.#groups;
    return group === null ? this.#groups.slice(0, 1) : [group];
  }

  #afterEvent(): void {
    this.#replicate();
    this.observers.afterEvent();
    this.#options.afterEvent?.(this);
  }

  #replicate(): void {
    const { servers, network, now } = this;
    if (this.watchdog === 'filter')
      for (const server of servers.values()) network.blockPort(server.n, server.isFilteredAt(now));
    const groupState = newestGroupState(this);
    replicate(servers, network, now, (server) => isListed(groupState, server));
  }
}

function numbers(count: number): readonly number[] {
  return Array.from({ length: count }, (_, index) => FIRST_HOST + index);
}

/** Effects that touch only the monitor's own sockets. Crashes are never injected before these. */
const LINK_EFFECTS: ReadonlySet<string> = new Set(['link', 'unlink', 'contact', 'detach']);

function isVisible(effect: Effect): boolean {
  if (effect.kind === 'probe' || effect.kind === 'event') return false;
  return effect.kind !== 'send' || (effect.message.kind !== 'heartbeat' && !isLinkMessage(effect.message));
}

function known<T>(value: T | undefined, what: string): T {
  if (value === undefined) throw new RangeError(`no ${what}`);
  return value;
}
