// A running monitor: connects the cluster and its groups to the store and the peer links, and exposes them to the ports.

import { randomBytes } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { dirname, join } from 'node:path';
import {
  CLUSTER,
  isBusy,
  isLinkMessage,
  monitorId,
  serverId,
  type Change,
  type DurableRecord,
  type GroupSnapshot,
  type Input,
  type MonitorId,
  type Note,
} from '../../sentinel/index.js';
import { requestEvent } from '../api/event.js';
import type { GroupStatistics, Supervisor } from '../api/supervisor.js';
import { groupKey } from '../config/cluster/revision.js';
import { hostsIn, type MonitorConfig, type ReceiverConfig } from '../config/config.js';
import type { EventFile } from '../events/history/event-file.js';
import type { Channel } from '../events/notifications/channels/channel.js';
import type { ProgressFile } from '../events/notifications/progress-file.js';
import { removesFounder } from '../kubernetes/members.js';
import { announcedHost, Pod } from '../kubernetes/pod.js';
import { managedByHelm, POD_SECRET_HINT } from '../texts/pod-text.js';
import { PeerChannel } from '../net/peers/channel.js';
import { PeerLinks, type PeerInfo } from '../net/peers/links.js';
import { Machines } from '../net/peers/machines.js';
import { noticeKeysSchema, RemovalNotices } from '../net/peers/removal-notices.js';
import { createWantedPeers } from '../net/peers/wanted-peers.js';
import { joinAddress, splitAddress } from '../platform/endpoint/host-port.js';
import type { Cancel } from '../platform/timers.js';
import { LEVELS } from '../platform/version.js';
import type { Store } from '../store/store.js';
import { remarkOn } from '../texts/events.js';
import { answerOf, type Answer } from '../texts/refusals.js';
import type { GroupBuilder } from './groups/build-group.js';
import { Applier } from './cluster/applier.js';
import { ClusterController } from './cluster/cluster-control.js';
import { Cluster } from './cluster/cluster.js';
import { requireConsent, switchoverLosses } from './cluster/consequences.js';
import { guaranteesOf } from './groups/guarantees.js';
import { HostReports } from './cluster/host-reports.js';
import { CoreHost } from './core/core-host.js';
import type { CoreLoopOptions } from './core/core-loop.js';
import type { Credentials } from './host/credentials.js';
import { createDuplicateIdentities, type DuplicateIdentities } from './cluster/duplicate-identity.js';
import type { Environment } from './host/environment.js';
import { createEventFunnel, type EventFunnel } from './events/event-funnel.js';
import type { Group, Stop } from './groups/group.js';
import { serveCautions } from './groups/cautions.js';
import { Groups } from './groups/groups.js';
import { HostController } from './drain/host-control.js';
import type { TrackedFile } from './cluster/host-file.js';
import { Jobs } from './jobs/jobs.js';
import { Joining } from './cluster/joining.js';
import { createRequests } from './core/pending-requests.js';
import { ReaderAddresses } from './groups/reader-addresses.js';
import { createRelays } from './groups/relay.js';
import { Operations } from './operations/operations.js';
import { createServices } from './operations/kinds/parts.js';
import { Releases } from './release/releases.js';
import { CertificateWatch } from './cluster/certificate-watch.js';
import { portFinding } from './cluster/host-findings.js';
import { RootRequests } from './cluster/root-requests.js';
import { Rotation } from './rotation/rotation.js';
import { AddressBook } from '../platform/endpoint/address-book.js';
import { ADDRESS_BOOK_NAME, boundAddress } from '../platform/endpoint/resolver.js';

export interface DaemonOptions extends Environment {
  readonly file: TrackedFile;
  readonly credentials: Credentials;
  readonly version: string;
  readonly store: Store;
  readonly eventFile: EventFile;
  readonly progressFile: ProgressFile;
  readonly channels: (receivers: readonly ReceiverConfig[]) => readonly Channel[];
  readonly runId: string;
}

type FenceListener = Parameters<Supervisor['listenToFenceAttempts']>[0];

/** If starting the groups takes longer than this, peers are admitted meanwhile: the first groups need their leases. */
const ADMISSION_MS = 250;

/** Runs no group and dials no peer before `start`. */
export class Daemon {
  readonly supervisor: Supervisor;
  readonly links: PeerLinks;
  readonly addresses: AddressBook;
  readonly #options: DaemonOptions;
  readonly #self: MonitorId;
  /** By group key. */
  readonly #records: Map<string, DurableRecord>;
  readonly #peerInfo = new Map<MonitorId, PeerInfo>();
  /** Warnings can arrive before the group has started. */
  readonly #addressWarnings = new Map<string, string | null>();
  readonly #fenceListeners = new Set<FenceListener>();
  readonly #requests;
  readonly #duplicates: DuplicateIdentities;
  readonly #cores: CoreHost;
  readonly #groups: Groups;
  readonly #cluster: Cluster;
  readonly #reports: HostReports;
  readonly #applier: Applier;
  readonly #events: EventFunnel;
  readonly #host: HostController;
  readonly #controller: ClusterController;
  readonly #channel: PeerChannel;
  readonly #relayOf;
  readonly #notices: RemovalNotices;
  readonly #noticeKeys;
  readonly #root: RootRequests;
  readonly #rotation: Rotation;
  readonly #joining: Joining;
  readonly #releases: Releases;
  readonly #certificates: CertificateWatch;
  /** Those of `monitor.patroni_ports` that another program has. */
  readonly #awaitedPorts = new Set<number>();
  readonly #machines: Machines;
  readonly #jobs: Jobs;
  readonly #operations: Operations;
  readonly #readers: ReaderAddresses;
  readonly #pod: Pod | null;
  readonly #wanted;
  #builder: GroupBuilder | null = null;
  readonly #hasLinks: boolean = false;
  #hasStarted = false;
  #cancelAdmission: Cancel | null = null;

  constructor(options: DaemonOptions) {
    this.#options = options;
    const { file, timers } = options;
    this.#self = file.started.config.monitor;
    this.#records = new Map(options.store.records);
    this.#channel = this.#createChannel();
    this.#requests = createRequests({ timers });
    this.#duplicates = createDuplicateIdentities(options);
    this.#cores = new CoreHost({
      ...options,
      unixOffsetMs: () => this.#unixOffsetMs(),
      send: (to, message) => this.links.send(to, CLUSTER, message),
    });
    this.#groups = new Groups({
      ...options,
      contextOf: (key) => this.#contextOf(key),
      recordOf: (key) => this.#records.get(key),
      onStarted: (name, group) => this.#onStarted(name, group),
      onStopped: (key) => this.#wanted.releaseAll(key),
    });
    this.#cluster = new Cluster({
      ...options,
      ...this.#contextOf(CLUSTER),
      file: () => file.running(),
      requests: this.#requests,
      onChange: () => {
        this.#applier.schedule();
        this.links.noteLevel();
      },
      onOperations: () => this.#operations.wake(),
    });
    this.#reports = new HostReports(this.#channel, (content) =>
      Object.values(this.#applier.problemsWith(content)).flat(),
    );
    this.#pod = this.#createPod();
    this.addresses = this.#createAddressBook();
    this.#releases = this.#createReleases();
    this.#root = new RootRequests(options);
    this.#certificates = new CertificateWatch({
      ...options,
      resolver: this.addresses,
      onChange: () => this.#applier.report(),
    });
    this.#applier = this.#createApplier();
    this.#events = this.#createEventFunnel();
    this.#host = this.#createHostController();
    this.#controller = this.#createController();
    this.#rotation = this.#createRotation();
    this.#joining = this.#createJoining();
    const linkedIn = (group: string) => this.#votersOf(group).filter((voter) => this.links.isLinked(voter));
    this.#relayOf = createRelays(this.#channel, linkedIn);
    this.#jobs = this.#createJobs();
    this.#readers = this.#createReaderAddresses();
    this.supervisor = this.#createSupervisor();
    this.#operations = this.#createOperations();
    this.#machines = this.#createMachines();
    this.#notices = this.#createRemovalNotices();
    this.#noticeKeys = this.#channel.reports('notice-keys', noticeKeysSchema);
    this.#noticeKeys.listen((_host, keys) => this.#notices.noteKeys(keys));
    this.links = this.#createLinks();
    this.#hasLinks = true;
    this.#wanted = createWantedPeers({ links: this.links });
  }

  /** The configuration in force: the cluster's, combined with this host's file. */
  config(): MonitorConfig {
    return this.#applier.config();
  }

  readonly notePort = (port: number, isAwaited: boolean): void => {
    this.#awaitedPorts[isAwaited ? 'add' : 'delete'](port);
    this.#applier.report();
  };

  spareDescriptors(): number {
    return this.#applier.spareDescriptors();
  }

  roundTripMs(host: MonitorId): number | null {
    return this.#cores.roundTripMs(host);
  }

  /** Call once the ports are open. Rejects if a group of this host's file cannot start. */
  async start(): Promise<void> {
    const { file, log } = this.#options;
    this.#onSecrets();
    await this.addresses.start();
    // Imported only now, because it is the bulk of the program.
    const { GroupBuilder } = await import('./groups/build-group.js');
    this.#builder = new GroupBuilder({
      ...this.#options,
      resolver: this.addresses,
      file: () => file.running().config,
      members: () => new Map([...this.#releases.unreleased(), ...this.#applier.members().servers]),
      isBusy: () => isBusy(this.#cores.liveness),
      isReplacingData: (group) => this.#jobs.isReplacingData(group),
      relayOf: this.#relayOf,
      onFenceAttempt: (group, report) => this.#fenceListeners.forEach((listener) => listener(group, report)),
      onVirtualAddress: (group, { kind, text }) => {
        log.warn({ group, kind, text }, 'virtual address');
        if (kind !== 'problem')
          this.#groups.get(group)?.feed({ kind: kind === 'conflict' ? 'addressConflict' : 'addressRepaired', text });
      },
      onVirtualAddressWarning: (group, text) => this.#onAddressWarning(group, text),
    });
    await this.#applier.start(this.#builder);
    this.#hasStarted = true;
    this.#cluster.start();
    if (this.#notices.removedAtUnixMs !== null) this.#cluster.feed(this.#removal());
    this.#rotation.start();
    this.#certificates.check();
    this.#jobs.startSchedule();
    this.#operations.start();
    this.#pod?.start(this.supervisor);
    file.watch(() => this.#applier.report());
  }

  /** Applies this host's file again. Returns false, and changes nothing, if it is invalid. */
  reload(): boolean {
    const { file, credentials, log } = this.#options;
    try {
      const loaded = file.read();
      credentials.replace(loaded.config);
      file.loaded = loaded;
      log.info({ secrets: loaded.config.secrets.length, tls: loaded.config.tls !== null }, 'configuration reloaded');
    } catch (error) {
      log.error({ err: error }, 'cannot reload the configuration: keeping the previous one');
      this.#applier.report();
      return false;
    }
    this.#onSecrets();
    if (this.#hasStarted) this.#cluster.noteFile();
    this.#certificates.check();
    this.#applier.schedule();
    return true;
  }

  /** Call before `close`, while the ports are still open. */
  prepareRestart(): Promise<void> {
    return this.#groups.prepareRestart();
  }

  async close(stop?: Stop): Promise<void> {
    this.#cancelAdmission?.();
    this.#options.file.close();
    this.#pod?.close();
    this.#operations.close();
    this.#rotation.close();
    this.#certificates.close();
    this.#controller.close();
    const closeGroups = () => Promise.all([this.#groups.close(stop), this.#readers.close()]);
    await Promise.all([this.#jobs.close(), this.#cluster.close(), this.#applier.close().then(closeGroups)]);
    await this.#releases.close();
    await this.#events.close();
    await Promise.all([this.links.close(), this.addresses.close()]);
    await Promise.all([this.#machines.close(), this.#notices.close(), this.#joining.close()]);
    await this.#options.store.close();
  }

  /** `key` is that of a group, or CLUSTER. */
  #contextOf(key: string): Omit<CoreLoopOptions, 'config'> {
    const { random, timers } = this.#options;
    return {
      host: this.#cores,
      record: this.#records.get(key) ?? null,
      seed: Math.floor(random() * 2 ** 31),
      unixOffsetMs: () => this.#unixOffsetMs(),
      timers,
      persist: (record) => this.#persist(key, record),
      send: (to, message) => this.links.send(to, key, message),
      link: (peer, isFormer) => this.#link(key, peer, isFormer),
      unlink: (peer) => this.#wanted.release(key, peer),
      contact: (peer) => this.links.contact(peer),
      emitEvent: (event) => this.#events.emitEvent(key, event, remarkOn(event, this.#groups.byKey(key))),
      answer: (id, outcome) => this.#requests.settle(id, outcome),
    };
  }

  #createRemovalNotices(): RemovalNotices {
    return new RemovalNotices({
      ...this.#options,
      file: join(dirname(this.#options.file.started.config.stateFile), 'removal.json'),
      onChange: () => this.#feedAll(this.#removal()),
    });
  }

  #unixOffsetMs(): number {
    return Math.round(this.#options.nowUnixMs() - this.#options.timers.nowMs());
  }

  #onSecrets(): void {
    this.#notices.noteSecrets(this.#options.credentials.secrets());
    this.#noticeKeys.publish([...this.#notices.keys]);
    this.links.renew();
  }

  #removal(): Input {
    return { kind: 'removed', atUnixMs: this.#notices.removedAtUnixMs };
  }

  #onStarted(name: string, group: Group): void {
    if (this.#notices.removedAtUnixMs !== null) group.feed(this.#removal());
    group.feed({ kind: 'virtualAddressWarning', text: this.#addressWarnings.get(name) ?? null });
    this.#host.notify(group);
  }

  /** A null `text` clears the warning. */
  #onAddressWarning(group: string, text: string | null): void {
    if (text === (this.#addressWarnings.get(group) ?? null)) return;
    this.#options.log.warn({ group, text }, text === null ? 'virtual addresses recovered' : 'virtual address');
    this.#addressWarnings.set(group, text);
    this.#groups.get(group)?.feed({ kind: 'virtualAddressWarning', text });
  }

  async #submitToCore(group: string, change: Change): Promise<Answer> {
    const running = this.#groups.get(group);
    const outcome = await this.#requests.ask((id) => running?.feed({ kind: 'requested', id, change }));
    return answerOf(outcome, running?.forecast()?.servers);
  }

  #groupStateOf(group: string): DurableRecord['groupState'] | undefined {
    return this.#records.get(groupKey(this.#cluster.revision(), group))?.groupState;
  }

  #votersOf(group: string): readonly MonitorId[] {
    const groupState = this.#groupStateOf(group);
    return groupState?.next?.voters ?? groupState?.voters ?? this.#cluster.hosts();
  }

  /** The link may exist already, for another group. */
  #link(key: string, peer: MonitorId, isFormer: boolean): void {
    this.#wanted.want(key, peer, isFormer);
    this.#cancelAdmission ??= this.#options.timers.after(ADMISSION_MS, () => this.links.admit());
    this.#options.timers.after(0, () => {
      if (this.links.isLinked(peer)) this.#feed(key, { kind: 'linked', peer });
    });
  }

  #feed(key: string, input: Input): void {
    if (key !== CLUSTER) this.#groups.byKey(key)?.feed(input);
    else if (this.#hasStarted) this.#cluster.feed(input);
  }

  /** The groups come first, because a lease or a failover may depend on the input. */
  #feedAll(input: Input): void {
    if (input.kind === 'linked' || input.kind === 'unlinked') this.#cores.feed(input);
    for (const group of this.#groups.values()) group.feed(input);
    this.#feed(CLUSTER, input);
  }

  /** All groups share one file, so each write includes the latest record of every group. */
  #persist(key: string, record: DurableRecord): Promise<void> {
    const isRelisted = !isDeepStrictEqual(
      this.#records.get(key)?.groupState?.order.toSorted(),
      record.groupState?.order.toSorted(),
    );
    this.#records.set(key, record);
    if (isRelisted && key !== CLUSTER) this.#applier.noteMembers();
    return this.#options.store.write(this.#records);
  }

  #createChannel(): PeerChannel {
    return new PeerChannel({
      self: this.#self,
      // The parts publish their first reports before the links exist.
      send: (to, message) => void (this.#hasLinks && this.links.sendOnTopic(to, message)),
      isLinked: (peer) => this.links.isLinked(peer),
      isHost: (peer) => this.#cluster.hosts().includes(peer),
      timers: this.#options.timers,
    });
  }

  #createApplier(): Applier {
    return new Applier({
      ...this.#options,
      root: this.#root,
      releases: this.#releases,
      addresses: this.addresses,
      cluster: this.#cluster,
      groups: this.#groups,
      reports: this.#reports,
      records: this.#records,
      onReport: () => this.#joining.noteMembers(),
      otherFindings: () => [
        ...this.#rotation.findings(),
        ...this.#certificates.findings(),
        ...[...this.#awaitedPorts].map(portFinding),
        ...(this.#pod?.findings() ?? []),
      ],
      onGroups: (names) => this.#events.setGroups(names),
      onReceivers: (receivers) => this.#events.notifier.update({ channels: this.#options.channels(receivers) }),
    });
  }

  #createHostController(): HostController {
    return new HostController({
      ...this.#options,
      config: () => this.config(),
      groups: this.#groups,
      submitToCore: (...given) => this.#submitToCore(...given),
    });
  }

  #createPod(): Pod | null {
    const file = this.#options.file.started;
    const {
      kubernetes: settings,
      respPort,
      groups: [group],
    } = file.config;
    if (settings === undefined || group === undefined) return null;
    const monitorOf = (pod: string) => monitorId(joinAddress(pod, respPort));
    return new Pod({
      ...this.#options,
      settings,
      file,
      group: group.name,
      linkedAddressOf: (pod) => (this.links.isLinked(monitorOf(pod)) ? this.#machines.addressOf(monitorOf(pod)) : null),
      isRemoved: (pod) => this.#cluster.formerHosts().includes(monitorOf(pod)),
      probe: async () => (await this.#builder?.probe(file.config, group)) ?? new Map(),
      disconnectClients: async (...given) => await this.#groups.get(group.name)?.dismiss?.(...given),
      applyValues: (request) => this.#controller.replace(request),
      onFindings: () => this.#applier.report(),
    });
  }

  #createAddressBook(): AddressBook {
    const [{ config }, pod] = [this.#options.file.started, this.#pod];
    return new AddressBook({
      ...this.#options,
      self: config,
      ...(pod && { lookUp: (name) => pod.addresses.lookUp(name) }),
      hosts: () => hostsIn(this.config()),
      file: join(dirname(config.stateFile), ADDRESS_BOOK_NAME),
      onChange: () => this.#applier.report(),
    });
  }

  #createController(): ClusterController {
    const applier = this.#applier;
    return new ClusterController({
      cluster: this.#cluster,
      reports: this.#reports,
      pendingOperations: () => this.#operations.pending(),
      credentials: this.#options.credentials,
      file: this.#options.file,
      resolver: this.addresses,
      timers: this.#options.timers,
      nowUnixMs: this.#options.nowUnixMs,
      local: {
        members: () => applier.members(),
        config: () => applier.config(),
        effectiveWith: (content) => applier.effectiveWith(content),
        entryOf: (group) => applier.entryOf(group),
        problemsWith: (content) => applier.problemsWith(content),
        snapshot: (group) => this.#groups.get(group)?.snapshot(),
        hasPause: (group) => (this.#groupStateOf(group)?.pause ?? null) !== null,
        request: (group, change) => this.#host.request(group, change),
        probe: async (config, group) => (await this.#builder?.probe(config, group)) ?? new Map(),
        nameOf: (monitor) => this.supervisor.nameOf(monitor),
        buildOf: (monitor) => {
          const own = { version: this.#options.version, protocols: LEVELS };
          const { version = null, protocols = null } =
            monitor === this.#self ? own : (this.#peerInfo.get(monitor) ?? {});
          const levels = { oldest_level: protocols?.oldest ?? null, newest_level: protocols?.newest ?? null };
          return { version, ...levels, protocol: this.links.protocolOf(monitor) };
        },
        refusalOf: (monitor) => this.links.refusalOf(monitor),
      },
    });
  }

  #createRotation(): Rotation {
    return new Rotation({
      ...this.#options,
      self: this.#self,
      hosts: () => this.#cluster.hosts(),
      groups: this.#groups,
      serversOf: (group) =>
        this.#groups.get(group)?.snapshot().order ?? this.#applier.members().servers.get(group)?.map(serverId) ?? [],
      refusalOf: (host) => this.links.refusalOf(host),
      channel: this.#channel,
      nameOf: (host) => this.supervisor.nameOf(host),
      hasStoredPassword: (group) =>
        this.#cluster.revision().credentials.some(({ section, name }) => section === 'groups' && name === group),
      storePassword: (group, password) => this.#controller.storePassword(group, password),
      onSecrets: () => this.#onSecrets(),
      onFindings: () => this.#applier.report(),
    });
  }

  #createReleases(): Releases {
    const { file, store } = this.#options;
    return new Releases({
      ...this.#options,
      self: this.#self,
      file: join(dirname(file.started.config.stateFile), 'releases.json'),
      hosts: () => this.#cluster.hosts(),
      durableRevision: () => this.#cluster.durableRevision(),
      groupStateOf: (key) => this.#records.get(key)?.groupState ?? null,
      onRecorded: (keys) => {
        for (const key of keys) this.#records.delete(key);
        // After a failure the next write drops them.
        store.write(this.#records).catch(() => undefined);
      },
      release: async (entry, server, master) => {
        const { credentials } = this.#cluster.revision();
        const { config, unusable } = this.#applier.effectiveWith({ document: { groups: [entry] }, credentials });
        const [group] = config.groups;
        const result = group && (await this.#builder?.release(config, group, { server, master }));
        return result ?? { isDone: false, reason: `${server} cannot be reached: ${unusable.get(entry.name)}` };
      },
      channel: this.#channel,
      onFindings: () => this.#applier.report(),
    });
  }

  #createJobs(): Jobs {
    return new Jobs({
      ...this.#options,
      self: this.#self,
      directory: dirname(this.config().stateFile),
      groups: this.#groups,
      hosts: () => this.#cluster.hosts(),
      isLinked: (host) => this.links.isLinked(host),
      document: () => this.#cluster.revision().document,
      resolver: this.addresses,
      channel: this.#channel,
    });
  }

  #createOperations(): Operations {
    const [{ supervisor }, hosts] = [this, () => this.#cluster.hosts()];
    const parts = { groups: this.#groups, host: this.#host, jobs: this.#jobs, rotation: this.#rotation };
    const { timers, nowUnixMs, log } = this.#options;
    const others = { releases: this.#releases, resolver: this.addresses, supervisor, hosts, timers, nowUnixMs };
    return new Operations({
      self: this.#self,
      cluster: this.#cluster,
      channel: this.#channel,
      services: createServices({ ...parts, ...others }, this.#channel),
      requireQuorum: () => this.#controller.requireQuorum(),
      restoring: () => this.#groups.names().filter((group) => this.#groupStateOf(group)?.restore !== undefined),
      nowUnixMs,
      log,
    });
  }

  #createReaderAddresses(): ReaderAddresses {
    return new ReaderAddresses({
      ...this.#options,
      self: this.#self,
      groups: this.#groups,
      openMover: (group) => this.#builder?.readerMover(group),
      channel: this.#channel,
    });
  }

  #createEventFunnel(): EventFunnel {
    return createEventFunnel({
      ...this.#options,
      monitor: this.#self,
      groups: this.#cluster.revision().document.groups.map(({ name }) => name),
      channels: this.#options.channels(this.config().notifications),
      channel: this.#channel,
      isBusy: () => isBusy(this.#cores.liveness),
      isLive: (group, monitor) =>
        this.#groups
          .get(group)
          ?.snapshot()
          .monitors.some((each) => each.monitor === monitor && each.isLive) === true,
    });
  }

  #createJoining(): Joining {
    const members = () => this.#applier.members();
    return new Joining({
      ...this.#options,
      cluster: this.#cluster,
      reports: this.#reports.latest,
      root: this.#root,
      members,
    });
  }

  #createMachines(): Machines {
    return new Machines({
      ...this.#options,
      file: join(dirname(this.config().stateFile), 'peers.json'),
      leaseMs: () => Math.max(0, ...[...this.#records.values()].map(({ longestLeaseMs }) => longestLeaseMs)),
    });
  }

  #createLinks(): PeerLinks {
    const { credentials, log, random, runId, startTls, tcp, timers, version } = this.#options;
    const { kubernetes, monitor, name, peers } = this.config();
    const voters = [...this.#records.values()].flatMap(({ groupState }) => groupState?.voters ?? []);
    return new PeerLinks({
      self: { monitor, runId, instance: randomBytes(16).toString('hex'), name, version },
      protocols: () => ({ ...LEVELS, level: this.#cluster.level() }),
      secrets: credentials.secrets,
      startTls,
      expected: [...peers, ...voters].filter((peer) => peer !== monitor),
      machines: this.#machines,
      notices: this.#notices,
      ...(kubernetes && { hints: { 'wrong-secret': POD_SECRET_HINT } }),
      resolver: this.addresses,
      localAddress: boundAddress(this.config()),
      tcp,
      timers,
      log,
      random,
      onMessage: (from, key, message) =>
        isLinkMessage(message)
          ? this.#cores.feed({ kind: 'received', from, message })
          : this.#feed(key, { kind: 'received', from, message }),
      onTopicMessage: (from, message) => this.#channel.receive(from, message),
      onRefused: (peer) => this.#feedAll({ kind: 'refused', peer }),
      onContacted: (peer) => this.#feedAll({ kind: 'contacted', peer }),
      onDuplicate: (peer, names) => this.#duplicates.found(peer, names),
      onLinked: (peer, info) => {
        this.#peerInfo.set(peer, info);
        this.#feedAll({ kind: 'linked', peer });
        this.#channel.noteLink(peer, true);
        this.#notices.noteLink(peer, true);
      },
      onUnlinked: (peer, reason, isClosed) => {
        log.info({ peer, reason }, 'link lost');
        this.#feedAll({ kind: 'unlinked', peer, isClosed });
        this.#channel.noteLink(peer, false);
        this.#notices.noteLink(peer, false);
      },
    });
  }

  #request(group: string, change: Change): Promise<Answer> {
    if (this.#pod !== null && removesFounder(change)) return Promise.reject(managedByHelm());
    return change.kind === 'add' ? this.#controller.addToGroup(group, change) : this.#host.request(group, change);
  }

  /** The core sees no difference between a monitor that has stopped and one whose link is refused. */
  #withRefusals(snapshot: GroupSnapshot | undefined): readonly Note[] {
    const refused = (snapshot?.monitors ?? []).flatMap(({ monitor }) => {
      const why = this.links.refusalOf(monitor);
      return why === null
        ? []
        : ({ kind: 'monitorAbsent', monitor, refusal: `${why.problem}. To fix this, ${why.hint}.` } as const);
    });
    const isReplaced = (note: Note) =>
      note.kind === 'monitorAbsent' && refused.some(({ monitor }) => monitor === note.monitor);
    return [...(snapshot?.notes ?? []).filter((note) => !isReplaced(note)), ...refused];
  }

  #snapshot(group: string): GroupSnapshot | undefined {
    const snapshot = this.#groups.get(group)?.snapshot();
    const ofShell = [...this.#events.notifier.notes(group), ...(this.#readers.of(group)?.notes ?? [])];
    return snapshot && this.#duplicates.addTo({ ...snapshot, notes: [...this.#withRefusals(snapshot), ...ofShell] });
  }

  #statistics(group: string): GroupStatistics | undefined {
    const [running, holder] = [this.#groups.get(group), this.#readers.of(group)?.holder];
    return (
      running && {
        probeMs: running.probeMs(),
        backup: this.#jobs.summary(group),
        readerHost: holder && splitAddress(holder).host,
      }
    );
  }

  #guarantees(snapshot: GroupSnapshot): ReturnType<Supervisor['guarantees']> {
    const [config, forecast] = [this.#applier.settings(snapshot.group), this.#groups.get(snapshot.group)?.forecast()];
    const isInPod = this.config().kubernetes !== undefined;
    return config === undefined ? [] : guaranteesOf({ snapshot, config, losses: forecast?.hosts ?? [], isInPod });
  }

  #createSupervisor(): Supervisor {
    const { nowUnixMs, runId, version } = this.#options;
    const config = this.config();
    const { kubernetes } = config;
    // The operations act through the supervisor, so they are created after it.
    const operationsOf = () => this.#operations;
    return {
      monitor: config.monitor,
      name: config.name,
      runId,
      version,
      startedUnixMs: nowUnixMs(),
      groupNames: () => this.#applier.groupNames(),
      snapshot: (group) => this.#snapshot(group),
      clientMaster: (group) => this.#groups.get(group)?.clientMaster() ?? null,
      forecast: (group) => this.#groups.get(group)?.forecast() ?? null,
      guarantees: (snapshot) => this.#guarantees(snapshot),
      preview: (group, change) =>
        this.#groups.get(group)?.preview(change) ?? { kind: 'answered', outcome: { kind: 'noMaster' } },
      cautions: serveCautions(this.#channel, this.#groups),
      settings: (group) => this.#applier.settings(group),
      runIdOf: (monitor) => (monitor === config.monitor ? runId : (this.#peerInfo.get(monitor)?.runId ?? null)),
      namespace: kubernetes?.namespace,
      announce: kubernetes && ((pod) => announcedHost(kubernetes, pod, this.addresses.addressesOf(pod)[0])),
      nameOf: (monitor) => (monitor === config.monitor ? config.name : (this.#peerInfo.get(monitor)?.name ?? null)),
      refusalOf: (monitor) => this.links.refusalOf(monitor),
      request: (group, change) => this.#request(group, change),
      host: this.#host,
      cluster: this.#controller,
      joining: this.#joining,
      jobs: this.#jobs,
      get operations() {
        return operationsOf();
      },
      judgeSwitchover: async (group, change, consent) =>
        void requireConsent({ risks: [], losses: await switchoverLosses(this.supervisor, group, change) }, consent),
      listen: (listener) => this.#events.listen(listener),
      listenToSettings: (listener) => this.#groups.listen(listener),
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
      lost: (group) => this.#groups.lostAndFoundOf(group),
      discardDivergedWrites: (group, server) => {
        const snapshot = this.#groups.get(group)?.snapshot();
        const views = snapshot?.servers.find((each) => each.server === server)?.views ?? [];
        const hasFailed = views.some((v) => v.monitor === config.monitor && v.view.divergence?.kind === 'failed');
        if (hasFailed) this.#groups.get(group)?.feed({ kind: 'divergedWritesDiscarded', server });
        return hasFailed;
      },
      addresses: async (group) => await this.#groups.get(group)?.addresses(),
      statistics: (group) => this.#statistics(group),
    };
  }
}
