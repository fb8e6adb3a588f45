// A running monitor: connects the groups to the store and the peer links, and exposes them to the ports.

import { randomBytes } from 'node:crypto';
import type { Change, DurableRecord, MonitorId } from '../../sentinel/index.js';
import type { VirtualAddressFinding } from '../host/virtual-address/mover.js';
import type { GroupDependencies, WatchedDependencies } from './build-group.js';
import type { GroupConfig, MonitorConfig } from '../config/config.js';
import { createDuplicateIdentities, type DuplicateIdentities } from './duplicate-identity.js';
import type { FenceAttempt } from '../host/fence/method.js';
import { createEventFunnel, type EventFunnel } from './event-funnel.js';
import { startGroup, type Group } from './group.js';
import type { LostAndFound } from '../host/lost-and-found/lost-and-found.js';
import { PeerLinks } from '../net/peers/links.js';
import { createWantedPeers } from '../net/peers/wanted-peers.js';
import { HostController } from './host-control.js';
import { createRequests } from './pending-requests.js';
import { createRelays, type Relays } from './relay.js';
import type { Supervisor } from '../api/supervisor.js';
import { watchGroup, type GroupContext } from './watched-group.js';
import { remarkOn } from '../texts/events.js';
import { requestEvent } from '../api/event.js';
import { answerOf, type Answer } from '../texts/refusals.js';
import type { Credentials } from './credentials.js';
import type { Log } from '../platform/log.js';
import type { Channel } from '../events/notifications/channels/channel.js';
import type { ProgressFile } from '../events/notifications/progress-file.js';
import type { Store } from '../store/store.js';
import type { Timers } from '../platform/timers.js';
import type { EventFile } from '../events/history/event-file.js';

export interface DaemonOptions {
  readonly config: MonitorConfig;
  readonly credentials: Credentials;
  readonly version: string;
  readonly store: Store;
  readonly eventFile: EventFile;
  readonly progressFile: ProgressFile;
  readonly channels: readonly Channel[];
  readonly runId: string;
  readonly timers: Timers;
  readonly log: Log;
  readonly random: () => number;
  readonly nowUnixMs: () => number;
  /** Exits immediately, to simulate a crash. */
  readonly crash: () => void;
}

type FenceListener = Parameters<Supervisor['listenToFenceAttempts']>[0];

/** Runs no group and dials no peer before `start`. */
export class Daemon {
  readonly supervisor: Supervisor;
  readonly links: PeerLinks;
  readonly relays: Relays;
  readonly #options: DaemonOptions;
  readonly #groups = new Map<string, Group>();
  readonly #records: Map<string, DurableRecord>;
  readonly #runIds = new Map<MonitorId, string>();
  readonly #names = new Map<MonitorId, string>();
  readonly #lostAndFound = new Map<string, LostAndFound | null>();
  /** Warnings can arrive before the group has started. */
  readonly #addressWarnings = new Map<string, string | null>();
  readonly #fenceListeners = new Set<FenceListener>();
  readonly #duplicates: DuplicateIdentities;
  readonly #host: HostController;
  readonly #requests;
  readonly #wanted;
  readonly #events: EventFunnel;

  constructor(options: DaemonOptions) {
    this.#options = options;
    const { config } = options;
    const monitorsOf = (group: string) => this.#groups.get(group)?.snapshot().monitors ?? [];
    this.#events = createEventFunnel({
      ...options,
      monitor: config.monitor,
      groups: config.groups.map(({ name }) => name),
      send: (to, message) => this.links.sendOnTopic(to, message),
      isLive: (group, monitor) => monitorsOf(group).some((each) => each.monitor === monitor && each.isLive),
    });
    this.#records = new Map(options.store.records);
    this.#requests = createRequests({ timers: options.timers });
    this.#duplicates = createDuplicateIdentities(options);
    this.#host = new HostController({
      config,
      groups: this.#groups,
      submitToCore: (...given) => this.#submitToCore(...given),
    });
    this.relays = createRelays({
      timers: options.timers,
      linkedIn: (group) => this.#votersOf(group).filter((voter) => this.links.isLinked(voter)),
      send: (to, message) => this.links.sendOnTopic(to, message),
    });
    this.supervisor = this.#createSupervisor();
    this.links = this.#createLinks();
    this.#wanted = createWantedPeers({ links: this.links });
  }

  /** Call once the ports are open. */
  start(dependencies: ReadonlyMap<string, GroupDependencies | WatchedDependencies>): void {
    const { config } = this.#options;
    for (const group of config.groups) {
      const own = dependencies.get(group.name);
      if (own === undefined) continue;
      this.#lostAndFound.set(group.name, 'watched' in own ? null : own.lostAndFound);
      this.#groups.set(group.name, this.#startGroup(group, own));
      this.reportVirtualAddressWarning(group.name, this.#addressWarnings.get(group.name) ?? null);
    }
    this.#host.notifyGroups();
  }

  reportFenceAttempt(group: string, report: FenceAttempt): void {
    for (const listener of this.#fenceListeners) listener(group, report);
  }

  reportVirtualAddress(group: string, { kind, text }: VirtualAddressFinding): void {
    if (kind === 'problem') return;
    const incident = kind === 'conflict' ? 'addressConflict' : 'addressRepaired';
    this.#groups.get(group)?.feed({ kind: incident, text });
  }

  /** A null `text` clears the warning. */
  reportVirtualAddressWarning(group: string, text: string | null): void {
    this.#addressWarnings.set(group, text);
    this.#groups.get(group)?.feed({ kind: 'virtualAddressWarning', text });
  }

  async close(): Promise<void> {
    await Promise.all([...this.#groups.values()].map((group) => group.close()));
    await this.#events.close();
    await this.links.close();
    await this.#options.store.close();
  }

  #startGroup(group: GroupConfig, dependencies: GroupDependencies | WatchedDependencies): Group {
    const { config, nowUnixMs, random, timers } = this.#options;
    const context: GroupContext = {
      config: { ...group, group: group.name, self: config.monitor },
      unixOffsetMs: () => Math.round(nowUnixMs() - timers.nowMs()),
      timers,
      send: (to, message) => this.links.send(to, group.name, message),
      link: (peer, isFormer) => this.#link(group.name, peer, isFormer),
      emitEvent: (event) => this.#events.emitEvent(group.name, event, remarkOn(event, this.#groups.get(group.name))),
      answer: (id, outcome) => this.#requests.settle(id, outcome),
    };
    if ('watched' in dependencies) return watchGroup({ ...context, engine: dependencies.watched });
    return startGroup({
      ...context,
      ...dependencies,
      record: this.#records.get(group.name) ?? null,
      seed: Math.floor(random() * 2 ** 31),
      persist: (record) => this.#persist(group.name, record),
      unlink: (peer) => this.#wanted.release(group.name, peer),
      contact: (peer) => this.links.contact(peer),
    });
  }

  async #submitToCore(group: string, change: Change): Promise<Answer> {
    const running = this.#groups.get(group);
    const outcome = await this.#requests.ask((id) => running?.feed({ kind: 'requested', id, change }));
    return answerOf(outcome, running?.forecast()?.servers);
  }

  #votersOf(group: string): readonly MonitorId[] {
    const groupState = this.#records.get(group)?.groupState;
    return groupState?.next?.voters ?? groupState?.voters ?? this.#options.config.peers;
  }

  /** The link may exist already, for another group. */
  #link(group: string, peer: MonitorId, isFormer: boolean): void {
    this.#wanted.want(group, peer, isFormer);
    this.#options.timers.after(0, () => {
      if (this.links.isLinked(peer)) this.#groups.get(group)?.feed({ kind: 'linked', peer });
    });
  }

  /** All groups share one file, so each write includes the latest record of every group. */
  #persist(group: string, record: DurableRecord): Promise<void> {
    this.#records.set(group, record);
    return this.#options.store.write(new Map(this.#records));
  }

  #createLinks(): PeerLinks {
    const { config, credentials, log, random, runId, timers, version } = this.#options;
    const { monitor, name } = config;
    const voters = config.groups.flatMap((group) => this.#records.get(group.name)?.groupState?.voters ?? []);
    return new PeerLinks({
      self: { monitor, runId, instance: randomBytes(16).toString('hex'), name, version },
      ...credentials,
      expected: [...config.peers, ...voters].filter((peer) => peer !== monitor),
      localAddress: config.address,
      timers,
      log,
      random,
      onMessage: (from, group, message) => this.#groups.get(group)?.feed({ kind: 'received', from, message }),
      onTopicMessage: (from, message) => [this.#events, this.relays].forEach((part) => part.receive(from, message)),
      onContacted: (peer) => {
        for (const [, group] of this.#groups) group.feed({ kind: 'contacted', peer });
      },
      onDuplicate: (peer, names) => this.#duplicates.found(peer, names),
      onLinked: (peer, info) => {
        this.#runIds.set(peer, info.runId);
        this.#names.set(peer, info.name);
        for (const [, group] of this.#groups) group.feed({ kind: 'linked', peer });
        this.#events.greet(peer);
      },
      onUnlinked: (peer, reason, isClosed) => {
        log.info({ peer, reason }, 'link lost');
        for (const [, group] of this.#groups) group.feed({ kind: 'unlinked', peer, isClosed });
      },
    });
  }

  #createSupervisor(): Supervisor {
    const { config, nowUnixMs, runId, version } = this.#options;
    return {
      monitor: config.monitor,
      name: config.name,
      runId,
      version,
      startedUnixMs: nowUnixMs(),
      groupNames: () => config.groups.map((group) => group.name),
      snapshot: (group) => {
        const snapshot = this.#groups.get(group)?.snapshot();
        const notes = [...(snapshot?.notes ?? []), ...this.#events.notifier.notes(group)];
        return snapshot && this.#duplicates.addTo({ ...snapshot, notes });
      },
      forecast: (group) => this.#groups.get(group)?.forecast() ?? null,
      preview: (group, change) =>
        this.#groups.get(group)?.preview(change) ?? { kind: 'answered', outcome: { kind: 'noMaster' } },
      cautions: async (group, change) => (await this.#groups.get(group)?.cautions?.(change)) ?? [],
      settings: (group) => config.groups.find((each) => each.name === group),
      runIdOf: (monitor) => (monitor === config.monitor ? runId : (this.#runIds.get(monitor) ?? null)),
      nameOf: (monitor) => (monitor === config.monitor ? config.name : (this.#names.get(monitor) ?? null)),
      request: (group, change) => this.#host.request(group, change),
      host: this.#host,
      listen: (listener) => this.#events.listen(listener),
      notifications: (group) => this.#events.notifier.states(group),
      testNotifications: (sample) => this.#events.notifier.test(sample),
      events: (group) => this.#events.history.events(group),
      recordRequest: (entry) => {
        const snapshot = entry.group === null ? undefined : this.#groups.get(entry.group)?.snapshot();
        if (snapshot !== undefined) this.#events.history.add(requestEvent(entry, snapshot, nowUnixMs()));
      },
      listenToFenceAttempts: (listener) => {
        this.#fenceListeners.add(listener);
        return () => this.#fenceListeners.delete(listener);
      },
      simulateFailure: (points) => this.#events.simulateFailure(points),
      lost: (group) => this.#lostAndFound.get(group) ?? null,
      discardDivergedWrites: (group, server) => {
        const snapshot = this.#groups.get(group)?.snapshot();
        const views = snapshot?.servers.find((each) => each.server === server)?.views ?? [];
        const hasFailed = views.some((v) => v.monitor === config.monitor && v.view.divergence?.kind === 'failed');
        if (hasFailed) this.#groups.get(group)?.feed({ kind: 'divergedWritesDiscarded', server });
        return hasFailed;
      },
      addresses: async (group) => await this.#groups.get(group)?.addresses(),
      statistics: (group) => {
        const running = this.#groups.get(group);
        return running && { probeMs: running.probeMs() };
      },
    };
  }
}
