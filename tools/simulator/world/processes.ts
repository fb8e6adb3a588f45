// Runs the real core on each host, and starts, kills, pauses and resumes its process.

import {
  create,
  deadline,
  endWrite,
  fenceDeadline,
  hostOf,
  isLinkMessage,
  beginsBurst,
  canShareStep,
  leave,
  livenessDeadline,
  newPipeline,
  pushEffects,
  renew,
  step,
  stepLiveness,
  takeEffects,
  tick,
  watchdogCommand,
  type ActionResult,
  type DurableRecord,
  type Effect,
  type Input,
  type LivenessInput,
  type Message,
  type MonitorId,
  type OutgoingEffect,
  type Performer,
  type ServerId,
  type State,
} from '../../../sentinel/index.js';
import { moveVirtualAddress, act, hostOfMonitor, probe, sendMessage, type EffectContext } from './effects.js';
import { armWatchdog, inspect, wake } from './server-process.js';
import { eventLine } from './trace.js';
import { isAwake, localTime, delayUntilHandled, waitedMs, worldTime, type Host } from '../model/host.js';
import type { ModelServer } from '../model/model-server.js';
import type { Cluster } from '../model/cluster.js';
import { answerOf } from '../../../src/texts/refusals.js';

/** How long a process takes to notice that a connection has opened or closed. */
const NOTICE_MS = 1;
const COLLECT_MS = 2;

/** The maximum time to power a host off, and the time until its monitor is running again. */
const POWER_OFF_MS = 600;
const BOOT_MS = 2000;
const POWER_FAILURES_PER_MILLE = 100;

/**
 * The cores of one group. Several groups can share the processes. The first one then stands for the process itself, as
 * the cluster instance does in `quorated`: it keeps the links, and the others run only while it does.
 */
export class Processes {
  readonly #cluster: Cluster;
  readonly #context: EffectContext;
  readonly #first: Processes;
  /** Empty unless this is the first group. */
  readonly #others: Processes[] = [];

  constructor(cluster: Cluster, first?: Processes) {
    this.#cluster = cluster;
    this.#first = first ?? this;
    if (first !== undefined) first.#others.push(this);
    this.#context = {
      cluster,
      feed: (host, input) => this.feed(host, input),
      receive: (host, from, message) => this.#receive(host, from, message),
      later: (host, ms, run) => this.#later(host, ms, run),
      killServer: (server) => this.killServer(server),
    };
  }

  /** The first group starts the process, and with it all others. */
  start(host: Host): void {
    const process = this.#first.#own(host);
    if (host.state !== null || (process !== host && !isAwake(process))) return;
    const { scheduler, seed, observers } = this.#cluster;
    host.wantedLinks.clear();
    Object.assign(host, {
      incarnation: host.incarnation + 1,
      linkChanges: [],
      tickAtMs: { group: 0, links: 0 },
      startedAtMs: scheduler.now,
      awakeSinceMs: scheduler.now,
    });
    const shared = process.state === null ? {} : { liveness: process.state.liveness };
    const initial = { seed: seed * 31 + host.n, now: localTime(host, scheduler.now), record: host.disk, ...shared };
    const config = this.#cluster.configOf(host.monitor);
    host.state = create({ ...config, unixOffsetMs: config.unixOffsetMs + host.unixOffsetMs }, initial);
    observers.onStart(host);
    this.#afterStep(host);
    if (host.drainedSinceMs !== null) this.feed(host, { kind: 'drained', isDrained: true });
    for (const group of this.#others) group.start(group.#own(host));
  }

  /** Peers see their links close. Any group but the first only stops, on a monitor that keeps running. */
  kill(host: Host): void {
    if (host.state === null) return;
    if (this.#first !== this) {
      leave(host.state);
      for (const effect of takeEffects(host.state)) if (effect.kind === 'send') this.#perform(host, effect);
      return this.#end(host);
    }
    for (const group of [this, ...this.#others]) group.#end(group.#own(host));
    for (const other of this.#cluster.hosts.values()) {
      if (other !== host && this.#cluster.network.isOpen(host.n, other.n)) this.unlink(other, host, true);
    }
  }

  /** Records being written may or may not survive. */
  #end(host: Host): void {
    if (host.state === null) return;
    const ended = { state: null, incarnation: host.incarnation + 1, inbox: null, effectsUntilCrash: null };
    Object.assign(host, { ...ended, pipeline: newPipeline(), stoppedAtMs: this.#cluster.scheduler.now });
    Object.assign(host, { backlog: null, wait: { sinceMs: 0, untilMs: 0 } });
    loseUnsynced(host, this.#cluster);
  }

  /** The same host as this group sees it. */
  #own(host: Host): Host {
    return hostOfMonitor(this.#cluster, host.monitor);
  }

  /** Visits every group that runs in the process. */
  #eachGroup(host: Host, visit: (group: Processes, own: Host) => void): void {
    if (host.state !== null) visit(this, host);
    for (const group of this.#others) {
      const own = group.#own(host);
      if (own.state !== null) visit(group, own);
    }
  }

  /** Kills the process and deletes its state file, or replaces it with `copy`. */
  loseDisk(host: Host, copy: DurableRecord | null = null): void {
    this.kill(host);
    host.disk = copy;
    this.#cluster.observers.onStateLost(host);
  }

  /** Like SIGSTOP. */
  pause(host: Host): void {
    if (this.#first !== this || !isAwake(host)) return;
    const paused = { inbox: [], stoppedAtMs: this.#cluster.scheduler.now };
    this.#eachGroup(host, (_group, own) => Object.assign(own, paused));
  }

  /** Like SIGCONT. The process first handles everything that arrived while it was paused. */
  wake(host: Host): void {
    const missed = host.inbox;
    if (this.#first !== this || missed === null) return;
    const { incarnation } = host;
    const awake = { inbox: null, awakeSinceMs: this.#cluster.scheduler.now };
    this.#eachGroup(host, (_group, own) => Object.assign(own, awake, { tickAtMs: { group: 0, links: 0 } }));
    for (const run of missed) if (host.incarnation === incarnation) run();
    this.#eachGroup(host, (group, own) => group.#scheduleTicks(own));
  }

  /** The group takes no step for `ms`, unless its server must be fenced. The links are served as usual. */
  postpone(host: Host, ms: number): void {
    if (!isAwake(host) || host.backlog !== null) return;
    const { now } = this.#cluster.scheduler;
    Object.assign(host, { backlog: [], wait: { sinceMs: now, untilMs: now + ms } });
    this.#scheduleTicks(host);
  }

  endBacklog(host: Host): void {
    if (host.backlog === null) return;
    host.wait = { ...host.wait, untilMs: this.#cluster.scheduler.now };
    this.#scheduleTicks(host);
  }

  killServer(server: ModelServer): void {
    server.isUp = false;
    for (const retry of server.retries.splice(0)) retry();
    for (const host of this.#cluster.hosts.values()) {
      if (!this.#cluster.network.reaches(host.n, server.n)) continue;
      this.#later(host, NOTICE_MS, () => this.feed(host, { kind: 'connectionLost', server: server.id }));
    }
  }

  /** Opens a link between two monitors, if both want one and the network allows it. */
  link(a: Host, b: Host): void {
    if (this.#first !== this || a === b) return;
    if (a.state === null || b.state === null || !this.#cluster.network.isOpen(a.n, b.n)) return;
    if (!a.wantedLinks.has(b.monitor) || !b.wantedLinks.has(a.monitor)) return;
    this.#changeLink(a, { kind: 'linked', peer: b.monitor });
    this.#changeLink(b, { kind: 'linked', peer: a.monitor });
  }

  /** As in src/net/peers/links.ts, the changes keep their order, even if the process stops being busy between two. */
  #changeLink(host: Host, change: Input): void {
    host.linkChanges.push(change);
    this.#later(host, NOTICE_MS, () => this.feed(host, host.linkChanges.shift() ?? change));
  }

  #updateLink(host: Host, { kind, peer }: Extract<Effect, { kind: 'link' | 'unlink' }>): void {
    const other = this.#cluster.hosts.get(peer);
    if (other === undefined) return;
    if (kind === 'unlink' && host.wantedLinks.delete(peer)) return this.unlink(other, host, true);
    if (host.wantedLinks.has(peer)) return;
    host.wantedLinks.add(peer);
    if (this.#first === this) return this.link(host, other);
    this.#later(host, 0, () => {
      if (host.state?.liveness.links.get(peer)?.isUp === true) this.#step(host, { kind: 'linked', peer });
    });
  }

  #contact(host: Host, peer: MonitorId): void {
    const other = this.#cluster.hosts.get(peer);
    if (other === undefined || other.wantedLinks.has(host.monitor) || !this.#cluster.network.carries(host.n, other.n))
      return;
    this.#later(other, NOTICE_MS, () => this.feed(other, { kind: 'contacted', peer: host.monitor }));
  }

  /** Reports a lost link to `host`. `isClosed` means that the peer closed it, as when its process exits. */
  unlink(host: Host, peer: Host, isClosed: boolean): void {
    if (this.#first !== this) return;
    this.#changeLink(host, { kind: 'unlinked', peer: peer.monitor, isClosed });
  }

  feed(host: Host, input: Input): void {
    if (host.state === null) return;
    if (host.inbox !== null) return void host.inbox.push(() => this.feed(host, input));
    if (input.kind === 'received' && isLinkMessage(input.message))
      return this.#stepLinks(host, { ...input, message: input.message });
    if (input.kind !== 'linked' && input.kind !== 'unlinked') return this.#step(host, input);
    this.#stepLinks(host, input);
    this.#eachGroup(host, (group, own) => group.#step(own, input));
  }

  /** The checkers see a message when the core does. */
  #receive(host: Host, from: MonitorId, message: Message): void {
    const input = { kind: 'received', from, message } as const;
    if (!isLinkMessage(message)) this.#maybeCollect(host, input);
    if (host.backlog !== null && !isLinkMessage(message))
      return void host.backlog.push(() => this.#receive(host, from, message));
    if (!canShareStep(input)) this.#stepBatch(host);
    this.#cluster.observers.onDelivered(host, from, message);
    this.feed(host, input);
  }

  #step(host: Host, input: Input): void {
    if (host.state === null) return;
    if (input.kind !== 'received') this.#maybeCollect(host, input);
    if (host.backlog !== null) return void host.backlog.push(() => this.#step(host, input));
    if (host.batch === null) return this.#stepNow(host, input);
    if (!canShareStep(input)) this.#stepBatch(host);
    host.batch.push(input);
  }

  /** Only with several groups, so that a single one takes a step for every input. */
  #maybeCollect(host: Host, input: Input): void {
    const isShared = this.#first.#others.length > 0;
    if (isShared && host.batch === null && host.state !== null && beginsBurst(host.state, input))
      this.postpone(host, COLLECT_MS);
  }

  /** The core would split a longer batch at the same inputs. This way the checkers see the effects in between. */
  #stepBatch(host: Host): void {
    if (host.batch !== null && host.batch.length > 0) this.#stepNow(host, host.batch.splice(0));
  }

  #stepNow(host: Host, inputs: Input | readonly Input[]): void {
    if (host.state === null) return;
    step(host.state, inputs, localTime(host, this.#cluster.scheduler.now));
    this.#afterStep(host);
  }

  /** Works through the backlog first, if its time has come. */
  #tick(host: Host): void {
    const { state, backlog } = host;
    const { now } = this.#cluster.scheduler;
    if (state === null || (backlog !== null && now < turnAtMs(host, state))) return;
    if (backlog !== null) {
      Object.assign(host, { backlog: null, batch: [], wait: { ...host.wait, untilMs: now } });
      this.#first.#noteLoad(this.#first.#own(host));
      for (const run of backlog) if (host.state === state) run();
      this.#stepBatch(host);
      host.batch = null;
    }
    if (host.state === state) tick(state, localTime(host, now));
  }

  #noteLoad(host: Host): void {
    let backlogMs = 0;
    const { now } = this.#cluster.scheduler;
    this.#eachGroup(host, (_group, own) => (backlogMs = Math.max(backlogMs, waitedMs(own, now))));
    const liveness = host.state?.liveness;
    if (liveness === undefined || liveness.load.backlogMs === backlogMs) return;
    liveness.load = { ...liveness.load, backlogMs };
    this.#afterLinkStep(host);
  }

  #afterLinkStep(host: Host): void {
    this.#eachGroup(host, (group, own) => group.#cluster.observers.onStep(own));
  }

  #afterStep(host: Host): void {
    this.#cluster.observers.onStep(host);
    this.#updateWatchdog(host);
    if (host.state !== null) pushEffects(host.pipeline, takeEffects(host.state), this.#performerOf(host));
    this.#scheduleTicks(host);
  }

  #updateWatchdog(host: Host): void {
    const command = host.state === null ? null : watchdogCommand(host.state);
    const server = command === null ? undefined : this.#cluster.servers.get(command.server);
    if (command === null || server === undefined || command.kind === 'expire') return;
    const untilMs = command.kind === 'renew' ? worldTime(host, command.untilMs) : Number.POSITIVE_INFINITY;
    armWatchdog(this.#cluster, server, untilMs);
  }

  /** Powers off a server's host, which takes time and may fail. It continues even if the requesting monitor exits. */
  #powerOff(by: Host, id: ServerId): void {
    const { scheduler, random, servers, hosts } = this.#cluster;
    const { incarnation } = by;
    scheduler.later(random.between(10, POWER_OFF_MS), () => {
      const server = random.chance(POWER_FAILURES_PER_MILLE) ? undefined : servers.get(id);
      if (server !== undefined) {
        for (const host of hosts.values()) if (host.n === server.n) this.#switchOff(host);
        this.killServer(server);
      }
      const result: ActionResult =
        server === undefined ? { isDone: false, reason: 'no answer' } : { isDone: true, position: null };
      if (by.incarnation === incarnation) this.feed(by, { kind: 'performed', action: 'powerOff', server: id, result });
    });
  }

  #switchOff(host: Host): void {
    this.#cluster.note(host, () => 'is powered off');
    this.kill(host);
    this.#cluster.scheduler.later(BOOT_MS, () => this.start(host));
  }

  /** Effects left over when a process exits are dropped; the next process does not perform them. */
  #performerOf(host: Host): Performer {
    const { incarnation } = host;
    return {
      write: (record) => {
        if (host.incarnation === incarnation && this.#cluster.survives(host, { kind: 'persist', record }))
          this.#write(host, record);
      },
      perform: (effect) => {
        if (host.incarnation === incarnation && this.#cluster.survives(host, effect)) this.#perform(host, effect);
      },
    };
  }

  /** The disk keeps working while the process is paused. The process learns the result when it resumes. */
  #write(host: Host, record: DurableRecord): void {
    const { scheduler, observers, sabotage } = this.#cluster;
    const { incarnation } = host;
    host.unsynced.push(record);
    const skipsWait = sabotage.has('persist-before-send');
    if (skipsWait) this.#endWrite(host, record, true);
    const diskMs = host.diskMs + (host.diskJitterMs > 0 ? this.#cluster.random.roll(host.diskJitterMs) : 0);
    scheduler.later(diskMs, () => {
      if (host.incarnation !== incarnation) return;
      host.unsynced.shift();
      const isStored = !host.isDiskFull;
      if (isStored) {
        host.disk = record;
        observers.onStored(host, record);
      }
      if (!skipsWait) this.#later(host, 0, () => this.#endWrite(host, record, isStored));
    });
  }

  #endWrite(host: Host, record: DurableRecord, isStored: boolean): void {
    endWrite(host.pipeline, isStored, this.#performerOf(host));
    this.feed(host, isStored ? { kind: 'persisted', record } : { kind: 'persistFailed', reason: 'ENOSPC' });
  }

  #scheduleTicks(host: Host): void {
    const { state } = host;
    if (state === null || host.inbox !== null) return;
    this.#first.#scheduleTick(this.#first.#own(host), 'links', worldTime(host, livenessDeadline(state.liveness)));
    this.#scheduleTick(host, 'group', host.backlog === null ? worldTime(host, deadline(state)) : turnAtMs(host, state));
  }

  #scheduleTick(host: Host, kind: keyof Host['tickAtMs'], dueAtMs: number): void {
    const { scheduler } = this.#cluster;
    const atMs = Math.max(scheduler.now, dueAtMs);
    const { incarnation, tickAtMs } = host;
    if (tickAtMs[kind] > scheduler.now && tickAtMs[kind] <= atMs) return;
    tickAtMs[kind] = atMs;
    scheduler.later(delayUntilHandled(this.#first.#own(host), scheduler.now, atMs - scheduler.now), () => {
      if (host.incarnation !== incarnation || host.tickAtMs[kind] !== atMs || host.inbox !== null) return;
      host.tickAtMs[kind] = 0;
      if (kind === 'links') return this.#stepLinks(host, null);
      this.#tick(host);
      this.#afterStep(host);
    });
  }

  /** Like src/monitor/core/core-host.ts. */
  #stepLinks(host: Host, input: LivenessInput | null): void {
    const { state } = host;
    if (state === null) return;
    if (input === null) this.#noteLoad(host);
    for (const effect of stepLiveness(state.liveness, input, localTime(host, this.#cluster.scheduler.now))) {
      if (effect.kind === 'send') this.#performerOf(host).perform(effect);
      this.#eachGroup(host, (group, own) => group.#onLinkEffect(own, effect));
      if (host.state !== state) return;
    }
    this.#afterLinkStep(host);
    this.#scheduleTick(host, 'links', worldTime(host, livenessDeadline(state.liveness)));
  }

  #onLinkEffect(host: Host, effect: ReturnType<typeof stepLiveness>[number]): void {
    if (effect.kind === 'send')
      return this.#first === this ? undefined : this.#cluster.observers.onEffect(host, effect);
    const { state } = host;
    if (state === null || (effect.kind === 'renewed' && state.lease.request === null)) return;
    if (effect.kind === 'renewed') renew(state);
    else this.#tick(host);
    this.#afterStep(host);
  }

  /** Schedules `run`. It is dropped if the process exits first, and deferred while the process is paused. */
  #later(host: Host, ms: number, run: () => void): void {
    const { incarnation } = host;
    const { scheduler } = this.#cluster;
    scheduler.later(delayUntilHandled(this.#first.#own(host), scheduler.now, ms), () => {
      if (host.incarnation !== incarnation) return;
      if (host.inbox === null) run();
      else host.inbox.push(run);
    });
  }

  #send(host: Host, effect: Extract<Effect, { kind: 'send' }>): void {
    sendMessage(host, effect, this.#context);
  }

  #perform(host: Host, effect: OutgoingEffect): void {
    const cluster = this.#cluster;
    cluster.observers.onEffect(host, effect);
    switch (effect.kind) {
      case 'send':
        return (isLinkMessage(effect.message) ? this.#first : this).#send(host, effect);
      case 'probe':
        return probe(host, effect, this.#context);
      case 'inspect':
        return inspect(host, effect.server, this.#context);
      case 'wake':
        cluster.note(host, () => `wake ${hostOf(effect.server)}`);
        return wake(host, effect.server, this.#context);
      case 'event':
        return cluster.note(host, () => eventLine(effect.event));
      case 'answer':
        cluster.note(host, () => `answers ${effect.id}: ${answerOf(effect.outcome).text}`);
        return void cluster.answers.set(effect.id, answerOf(effect.outcome));
      case 'link':
      case 'unlink':
        return this.#updateLink(host, effect);
      case 'contact':
        return this.#contact(host, effect.peer);
      case 'detach':
        return undefined;
      case 'prepareVirtualAddress':
        return;
      case 'claimVirtualAddress':
      case 'releaseVirtualAddress':
        cluster.note(host, () => effect.kind);
        return moveVirtualAddress(host, effect, this.#context);
      case 'powerOff':
        return this.#powerOff(host, effect.server);
      case 'performFor':
        cluster.note(host, () => `${effect.action.kind} ${hostOf(effect.action.server)}`);
        return act(host, effect.action, this.#context, effect.requester);
      default:
        cluster.note(host, () => `${effect.kind} ${hostOf(effect.server)}`);
        return act(host, effect, this.#context);
    }
  }
}

/** When a backlog ends. As in src/monitor/core/run-queue.ts, the end of the lease moves the group to the front. */
function turnAtMs(host: Host, state: State): number {
  return Math.min(host.wait.untilMs, worldTime(host, fenceDeadline(state)));
}

/** A random prefix of the unsynced records survives a crash. */
function loseUnsynced(host: Host, cluster: Cluster): void {
  const surviving = host.isDiskFull ? 0 : cluster.random.roll(host.unsynced.length + 1);
  const last = host.unsynced[surviving - 1];
  const { length } = host.unsynced;
  if (surviving < length) cluster.note(host, () => `loses ${length - surviving} of ${length} records`);
  host.unsynced = [];
  if (last === undefined) return;
  host.disk = last;
  cluster.observers.onStored(host, last);
}
