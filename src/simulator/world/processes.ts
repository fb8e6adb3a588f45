import {
  create,
  deadline,
  endWrite,
  hostOf,
  newPipeline,
  pushEffects,
  step,
  takeEffects,
  tick,
  watchdogCommand,
  type ActionResult,
  type DurableRecord,
  type Effect,
  type Input,
  type MonitorId,
  type OutgoingEffect,
  type Performer,
  type ServerId,
} from '../../../sentinel/index.js';
import { moveVirtualAddress } from './virtual-address.js';
import { eventLine } from './event-line.js';
import { act, probe, type ActionContext } from './actions.js';
import { ownTime, untilTended, worldTime, type Host } from '../model/host.js';
import type { ModelServer } from '../model/model-server.js';
import { sendMessage } from './send-message.js';
import type { Site } from '../model/site.js';
import { answerOf } from '../../texts/refusals.js';

/** How long a process takes to notice that a connection has opened or closed. */
const NOTICE_MS = 1;

/** The maximum time to power a host off, and the time until its monitor is running again. */
const POWER_OFF_MS = 600;
const BOOT_MS = 2000;
const POWER_FAILURES_PER_MILLE = 100;

export class Processes {
  readonly #site: Site;
  readonly #context: ActionContext;

  constructor(site: Site) {
    this.#site = site;
    this.#context = {
      site,
      feed: (host, input) => this.feed(host, input),
      later: (host, ms, run) => this.#later(host, ms, run),
      killServer: (server) => this.killServer(server),
    };
  }

  start(host: Host): void {
    if (host.state !== null) return;
    const { agenda, seed, observers } = this.#site;
    host.wants.clear();
    Object.assign(host, { life: host.life + 1, tickAtMs: 0, startedAtMs: agenda.now, awakeSinceMs: agenda.now });
    const initial = { seed: seed * 31 + host.n, now: ownTime(host, agenda.now), record: host.disk };
    const config = this.#site.configOf(host.monitor);
    host.state = create({ ...config, unixOffsetMs: config.unixOffsetMs + host.unixOffsetMs }, initial);
    observers.onStart(host);
    this.#turn(host);
    if (host.drainedSinceMs !== null) this.feed(host, { kind: 'drained', isDrained: true });
  }

  /** Records being written may or may not survive. Peers see their links close. */
  kill(host: Host): void {
    if (host.state === null) return;
    const ended = { state: null, life: host.life + 1, inbox: null, effectsToLive: null };
    Object.assign(host, { ...ended, pipeline: newPipeline(), asleepSinceMs: this.#site.agenda.now });
    loseUnsynced(host, this.#site);
    for (const other of this.#site.hosts.values()) {
      if (other !== host && this.#site.network.isOpen(host.n, other.n)) this.unlink(other, host, true);
    }
  }

  /** Kills the process and deletes its state file, or replaces it with `copy`. */
  loseDisk(host: Host, copy: DurableRecord | null = null): void {
    this.kill(host);
    host.disk = copy;
    this.#site.observers.onForgotten(host);
  }

  /** Like SIGSTOP. */
  pause(host: Host): void {
    if (host.state === null || host.inbox !== null) return;
    Object.assign(host, { inbox: [], asleepSinceMs: this.#site.agenda.now });
  }

  /** Like SIGCONT. The process first handles everything that arrived while it was paused. */
  wake(host: Host): void {
    const missed = host.inbox;
    if (host.state === null || missed === null) return;
    const { life } = host;
    Object.assign(host, { inbox: null, tickAtMs: 0, awakeSinceMs: this.#site.agenda.now });
    for (const run of missed) if (host.life === life) run();
    this.#plan(host);
  }

  killServer(server: ModelServer): void {
    server.isUp = false;
    for (const host of this.#site.hosts.values()) {
      if (!this.#site.network.reaches(host.n, server.n)) continue;
      this.#later(host, NOTICE_MS, () => this.feed(host, { kind: 'connectionLost', server: server.id }));
    }
  }

  /** Opens a link between two monitors, if both want one and the network allows it. */
  link(a: Host, b: Host): void {
    if (a === b || a.state === null || b.state === null || !this.#site.network.isOpen(a.n, b.n)) return;
    if (!a.wants.has(b.monitor) || !b.wants.has(a.monitor)) return;
    this.#later(a, NOTICE_MS, () => this.feed(a, { kind: 'linked', peer: b.monitor }));
    this.#later(b, NOTICE_MS, () => this.feed(b, { kind: 'linked', peer: a.monitor }));
  }

  #want(host: Host, { kind, peer }: Extract<Effect, { kind: 'link' | 'unlink' }>): void {
    const other = this.#site.hosts.get(peer);
    if (other === undefined) return;
    if (kind === 'unlink' && host.wants.delete(peer)) return this.unlink(other, host, true);
    if (host.wants.has(peer)) return;
    host.wants.add(peer);
    this.link(host, other);
  }

  #contact(host: Host, peer: MonitorId): void {
    const other = this.#site.hosts.get(peer);
    if (other === undefined || other.wants.has(host.monitor) || !this.#site.network.carries(host.n, other.n)) return;
    this.#later(other, NOTICE_MS, () => this.feed(other, { kind: 'contacted', peer: host.monitor }));
  }

  /** Reports a lost link to `host`. `isClosed` means that the peer closed it, as when its process exits. */
  unlink(host: Host, peer: Host, isClosed: boolean): void {
    this.#later(host, NOTICE_MS, () => this.feed(host, { kind: 'unlinked', peer: peer.monitor, isClosed }));
  }

  feed(host: Host, input: Input): void {
    if (host.state === null) return;
    if (host.inbox !== null) return void host.inbox.push(() => this.feed(host, input));
    step(host.state, input, ownTime(host, this.#site.agenda.now));
    this.#turn(host);
  }

  #turn(host: Host): void {
    if (this.#site.hasWatchdog) this.#tellWatchdog(host);
    if (host.state !== null) pushEffects(host.pipeline, takeEffects(host.state), this.#performerOf(host));
    this.#plan(host);
  }

  #tellWatchdog(host: Host): void {
    const order = host.state === null ? null : watchdogCommand(host.state);
    const server = order === null ? undefined : this.#site.servers.get(order.server);
    if (order === null || server === undefined || order.kind === 'expire') return;
    server.passesUntilMs = order.kind === 'renew' ? worldTime(host, order.untilMs) : Number.POSITIVE_INFINITY;
  }

  /** Powers off a server's host, which takes time and may fail. It continues even if the requesting monitor exits. */
  #powerOff(by: Host, id: ServerId): void {
    const { agenda, random, servers, hosts } = this.#site;
    const { life } = by;
    agenda.later(random.between(10, POWER_OFF_MS), () => {
      const server = random.chance(POWER_FAILURES_PER_MILLE) ? undefined : servers.get(id);
      if (server !== undefined) {
        for (const host of hosts.values()) if (host.n === server.n) this.#switchOff(host);
        this.killServer(server);
      }
      const result: ActionResult =
        server === undefined ? { isDone: false, reason: 'no answer' } : { isDone: true, position: null };
      if (by.life === life) this.feed(by, { kind: 'performed', action: 'powerOff', server: id, result });
    });
  }

  #switchOff(host: Host): void {
    this.#site.note(host, () => 'is switched off');
    this.kill(host);
    this.#site.agenda.later(BOOT_MS, () => this.start(host));
  }

  /** Effects left over when a process exits are dropped; the next process does not perform them. */
  #performerOf(host: Host): Performer {
    const { life } = host;
    return {
      write: (record) => {
        if (host.life === life && this.#site.survives(host, { kind: 'persist', record })) this.#write(host, record);
      },
      perform: (effect) => {
        if (host.life === life && this.#site.survives(host, effect)) this.#perform(host, effect);
      },
    };
  }

  /** The disk keeps working while the process is paused. The process learns the result when it resumes. */
  #write(host: Host, record: DurableRecord): void {
    const { agenda, observers, sabotage } = this.#site;
    const { life } = host;
    host.unsynced.push(record);
    const isHasty = sabotage.has('persist-before-send');
    if (isHasty) this.#endWrite(host, record, true);
    const diskMs = host.diskMs + (host.diskJitterMs > 0 ? this.#site.random.roll(host.diskJitterMs) : 0);
    agenda.later(diskMs, () => {
      if (host.life !== life) return;
      host.unsynced.shift();
      const isStored = !host.isDiskFull;
      if (isStored) {
        host.disk = record;
        observers.onStored(host, record);
      }
      if (!isHasty) this.#later(host, 0, () => this.#endWrite(host, record, isStored));
    });
  }

  #endWrite(host: Host, record: DurableRecord, isStored: boolean): void {
    endWrite(host.pipeline, isStored, this.#performerOf(host));
    this.feed(host, isStored ? { kind: 'persisted', record } : { kind: 'persistFailed', reason: 'ENOSPC' });
  }

  #plan(host: Host): void {
    if (host.state === null || host.inbox !== null) return;
    const { agenda } = this.#site;
    const atMs = Math.max(agenda.now, worldTime(host, deadline(host.state)));
    if (host.tickAtMs > agenda.now && host.tickAtMs <= atMs) return;
    host.tickAtMs = atMs;
    const { life } = host;
    agenda.later(untilTended(host, agenda.now, atMs - agenda.now), () => {
      if (host.life === life && host.tickAtMs === atMs && host.inbox === null) this.#tick(host);
    });
  }

  #tick(host: Host): void {
    if (host.state === null) return;
    host.tickAtMs = 0;
    tick(host.state, ownTime(host, this.#site.agenda.now));
    this.#turn(host);
  }

  /** Schedules `run`. It is dropped if the process exits first, and deferred while the process is paused. */
  #later(host: Host, ms: number, run: () => void): void {
    const { life } = host;
    const { agenda } = this.#site;
    agenda.later(untilTended(host, agenda.now, ms), () => {
      if (host.life !== life) return;
      if (host.inbox === null) run();
      else host.inbox.push(run);
    });
  }

  #perform(host: Host, effect: OutgoingEffect): void {
    const site = this.#site;
    site.observers.onEffect(host, effect);
    switch (effect.kind) {
      case 'send':
        return sendMessage(host, effect, this.#context);
      case 'probe':
        return probe(host, effect, this.#context);
      case 'event':
        return site.note(host, () => eventLine(effect.event));
      case 'answer':
        site.note(host, () => `answers ${effect.id}: ${answerOf(effect.outcome).text}`);
        return void site.answers.set(effect.id, answerOf(effect.outcome));
      case 'link':
      case 'unlink':
        return this.#want(host, effect);
      case 'contact':
        return this.#contact(host, effect.peer);
      case 'detach':
        return undefined;
      case 'prepareVirtualAddress':
        return;
      case 'claimVirtualAddress':
      case 'releaseVirtualAddress':
        site.note(host, () => effect.kind);
        return moveVirtualAddress(host, effect, this.#context);
      case 'powerOff':
        return this.#powerOff(host, effect.server);
      case 'performFor':
        site.note(host, () => `${effect.action.kind} ${hostOf(effect.action.server)}`);
        return act(host, effect.action, this.#context, effect.requester);
      default:
        site.note(host, () => `${effect.kind} ${hostOf(effect.server)}`);
        return act(host, effect, this.#context);
    }
  }
}

/** A random prefix of the unsynced records survives a crash. */
function loseUnsynced(host: Host, site: Site): void {
  const kept = host.isDiskFull ? 0 : site.random.roll(host.unsynced.length + 1);
  const last = host.unsynced[kept - 1];
  const { length } = host.unsynced;
  if (kept < length) site.note(host, () => `loses ${length - kept} of ${length} records`);
  host.unsynced = [];
  if (last === undefined) return;
  host.disk = last;
  site.observers.onStored(host, last);
}
