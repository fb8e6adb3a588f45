// Runs the real core on each host, and starts, kills, pauses and resumes its process.

import {
  create,
  deadline,
  endWrite,
  hostOf,
  isLinkMessage,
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
  type MonitorId,
  type OutgoingEffect,
  type Performer,
  type ServerId,
} from '../../../sentinel/index.js';
import { moveVirtualAddress, act, probe, sendMessage, type EffectContext } from './effects.js';
import { eventLine } from './trace.js';
import { localTime, delayUntilHandled, worldTime, type Host } from '../model/host.js';
import type { ModelServer } from '../model/model-server.js';
import type { Cluster } from '../model/cluster.js';
import { answerOf } from '../../texts/refusals.js';

/** How long a process takes to notice that a connection has opened or closed. */
const NOTICE_MS = 1;

/** The maximum time to power a host off, and the time until its monitor is running again. */
const POWER_OFF_MS = 600;
const BOOT_MS = 2000;
const POWER_FAILURES_PER_MILLE = 100;

export class Processes {
  readonly #cluster: Cluster;
  readonly #context: EffectContext;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#context = {
      cluster,
      feed: (host, input) => this.feed(host, input),
      later: (host, ms, run) => this.#later(host, ms, run),
      killServer: (server) => this.killServer(server),
    };
  }

  start(host: Host): void {
    if (host.state !== null) return;
    const { scheduler, seed, observers } = this.#cluster;
    host.wantedLinks.clear();
    Object.assign(host, {
      incarnation: host.incarnation + 1,
      tickAtMs: { group: 0, links: 0 },
      startedAtMs: scheduler.now,
      awakeSinceMs: scheduler.now,
    });
    const initial = { seed: seed * 31 + host.n, now: localTime(host, scheduler.now), record: host.disk };
    const config = this.#cluster.configOf(host.monitor);
    host.state = create({ ...config, unixOffsetMs: config.unixOffsetMs + host.unixOffsetMs }, initial);
    observers.onStart(host);
    this.#afterStep(host);
    if (host.drainedSinceMs !== null) this.feed(host, { kind: 'drained', isDrained: true });
  }

  /** Records being written may or may not survive. Peers see their links close. */
  kill(host: Host): void {
    if (host.state === null) return;
    const ended = { state: null, incarnation: host.incarnation + 1, inbox: null, effectsUntilCrash: null };
    Object.assign(host, { ...ended, pipeline: newPipeline(), stoppedAtMs: this.#cluster.scheduler.now });
    loseUnsynced(host, this.#cluster);
    for (const other of this.#cluster.hosts.values()) {
      if (other !== host && this.#cluster.network.isOpen(host.n, other.n)) this.unlink(other, host, true);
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
    if (host.state === null || host.inbox !== null) return;
    Object.assign(host, { inbox: [], stoppedAtMs: this.#cluster.scheduler.now });
  }

  /** Like SIGCONT. The process first handles everything that arrived while it was paused. */
  wake(host: Host): void {
    const missed = host.inbox;
    if (host.state === null || missed === null) return;
    const { incarnation } = host;
    Object.assign(host, { inbox: null, tickAtMs: { group: 0, links: 0 }, awakeSinceMs: this.#cluster.scheduler.now });
    for (const run of missed) if (host.incarnation === incarnation) run();
    this.#scheduleTicks(host);
  }

  killServer(server: ModelServer): void {
    server.isUp = false;
    for (const host of this.#cluster.hosts.values()) {
      if (!this.#cluster.network.reaches(host.n, server.n)) continue;
      this.#later(host, NOTICE_MS, () => this.feed(host, { kind: 'connectionLost', server: server.id }));
    }
  }

  /** Opens a link between two monitors, if both want one and the network allows it. */
  link(a: Host, b: Host): void {
    if (a === b || a.state === null || b.state === null || !this.#cluster.network.isOpen(a.n, b.n)) return;
    if (!a.wantedLinks.has(b.monitor) || !b.wantedLinks.has(a.monitor)) return;
    this.#later(a, NOTICE_MS, () => this.feed(a, { kind: 'linked', peer: b.monitor }));
    this.#later(b, NOTICE_MS, () => this.feed(b, { kind: 'linked', peer: a.monitor }));
  }

  #updateLink(host: Host, { kind, peer }: Extract<Effect, { kind: 'link' | 'unlink' }>): void {
    const other = this.#cluster.hosts.get(peer);
    if (other === undefined) return;
    if (kind === 'unlink' && host.wantedLinks.delete(peer)) return this.unlink(other, host, true);
    if (host.wantedLinks.has(peer)) return;
    host.wantedLinks.add(peer);
    this.link(host, other);
  }

  #contact(host: Host, peer: MonitorId): void {
    const other = this.#cluster.hosts.get(peer);
    if (other === undefined || other.wantedLinks.has(host.monitor) || !this.#cluster.network.carries(host.n, other.n))
      return;
    this.#later(other, NOTICE_MS, () => this.feed(other, { kind: 'contacted', peer: host.monitor }));
  }

  /** Reports a lost link to `host`. `isClosed` means that the peer closed it, as when its process exits. */
  unlink(host: Host, peer: Host, isClosed: boolean): void {
    this.#later(host, NOTICE_MS, () => this.feed(host, { kind: 'unlinked', peer: peer.monitor, isClosed }));
  }

  feed(host: Host, input: Input): void {
    if (host.state === null) return;
    if (host.inbox !== null) return void host.inbox.push(() => this.feed(host, input));
    if (input.kind === 'received' && isLinkMessage(input.message)) {
      this.#stepLinks(host, { ...input, message: input.message });
      return this.#afterStep(host);
    }
    const { state } = host;
    if (input.kind === 'linked' || input.kind === 'unlinked') this.#stepLinks(host, input);
    step(state, input, localTime(host, this.#cluster.scheduler.now));
    this.#afterStep(host);
  }

  #afterStep(host: Host): void {
    if (this.#cluster.hasWatchdog) this.#updateWatchdog(host);
    if (host.state !== null) pushEffects(host.pipeline, takeEffects(host.state), this.#performerOf(host));
    this.#scheduleTicks(host);
  }

  #updateWatchdog(host: Host): void {
    const command = host.state === null ? null : watchdogCommand(host.state);
    const server = command === null ? undefined : this.#cluster.servers.get(command.server);
    if (command === null || server === undefined || command.kind === 'expire') return;
    server.passesUntilMs = command.kind === 'renew' ? worldTime(host, command.untilMs) : Number.POSITIVE_INFINITY;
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
    if (host.state === null || host.inbox !== null) return;
    this.#scheduleTick(host, 'links', livenessDeadline(host.state.liveness));
    this.#scheduleTick(host, 'group', deadline(host.state));
  }

  #scheduleTick(host: Host, kind: keyof Host['tickAtMs'], dueAtMs: number): void {
    const { scheduler } = this.#cluster;
    const atMs = Math.max(scheduler.now, worldTime(host, dueAtMs));
    const { incarnation, tickAtMs } = host;
    if (tickAtMs[kind] > scheduler.now && tickAtMs[kind] <= atMs) return;
    tickAtMs[kind] = atMs;
    scheduler.later(delayUntilHandled(host, scheduler.now, atMs - scheduler.now), () => {
      if (host.incarnation !== incarnation || host.tickAtMs[kind] !== atMs || host.inbox !== null) return;
      host.tickAtMs[kind] = 0;
      if (kind === 'links') this.#stepLinks(host, null);
      else if (host.state !== null) tick(host.state, localTime(host, scheduler.now));
      this.#afterStep(host);
    });
  }

  #stepLinks(host: Host, input: LivenessInput | null): void {
    const { state } = host;
    if (state === null) return;
    const now = localTime(host, this.#cluster.scheduler.now);
    for (const effect of stepLiveness(state.liveness, input, now)) {
      if (effect.kind === 'send') this.#performerOf(host).perform(effect);
      else if (effect.kind === 'renewed') renew(state);
      else tick(state, now);
      if (host.state !== state) return;
    }
  }

  /** Schedules `run`. It is dropped if the process exits first, and deferred while the process is paused. */
  #later(host: Host, ms: number, run: () => void): void {
    const { incarnation } = host;
    const { scheduler } = this.#cluster;
    scheduler.later(delayUntilHandled(host, scheduler.now, ms), () => {
      if (host.incarnation !== incarnation) return;
      if (host.inbox === null) run();
      else host.inbox.push(run);
    });
  }

  #perform(host: Host, effect: OutgoingEffect): void {
    const cluster = this.#cluster;
    cluster.observers.onEffect(host, effect);
    switch (effect.kind) {
      case 'send':
        return sendMessage(host, effect, this.#context);
      case 'probe':
        return probe(host, effect, this.#context);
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
