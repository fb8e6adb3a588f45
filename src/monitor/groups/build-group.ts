// Builds each group's engine, fences, virtual address mover and lost and found from the configuration.

import { dirname } from 'node:path';
import { isLoopback, splitAddress } from '../../platform/endpoint/host-port.js';
import { listenerOf, type Resolver } from '../../platform/endpoint/resolver.js';
import { HooksMover } from '../../host/virtual-address/hooks-mover.js';
import { routedMover } from '../../host/virtual-address/routed-mover.js';
import type { VirtualAddressFinding, VirtualAddressMover } from '../../host/virtual-address/mover.js';
import { QuorateMover, type QuorateMoverOptions } from '../../host/virtual-address/own/quorate-mover.js';
import { createRunCommand } from '../../platform/processes/run-command.js';
import { unallowedIn } from '../../config/allowlist.js';
import type { GroupConfig, MonitorConfig } from '../../config/config.js';
import type { Engine, ReleaseResult, WatchedEngine } from '../../engines/contract/engine.js';
import { createFencer, type Fencer } from '../../host/fence/fencer.js';
import { Gate } from '../../host/fence/gate.js';
import { createPortBlock, type PortBlock } from '../../host/fence/port-block.js';
import { PowerFence } from '../../host/fence/power-fence.js';
import type { FenceAttempt } from '../../host/fence/method.js';
import { Watchdog, type Enforcer } from '../../host/fence/watchdog.js';
import { STARTUP_REQUEST_MS, WatchdogProgram } from '../../host/fence/watchdog-program.js';
import { createLostStore, type LostStore } from '../../host/lost-and-found/lost-store.js';
import { LostAndFound } from '../../host/lost-and-found/lost-and-found.js';
import type { CoprocessPool } from '../../platform/processes/coprocess.js';
import type { Caller, EngineSettings, Home, Identity, Relay } from '../../engines/contract/engine-kind.js';
import { serverId, type ProbeResult, type ServerId } from '../../../sentinel/index.js';
import { withDependency } from './dependent-engine.js';
import { AppError } from '../../platform/errors.js';
import type { Environment } from '../host/environment.js';
import { Guards } from './guards.js';
import { BEING_REPLACED } from './server-action.js';
import { AuditPace } from '../../engines/contract/audit-pace.js';
import { releaseServer } from '../release/release-server.js';

export interface GroupDependencies {
  readonly engine: Engine<EngineSettings>;
  readonly fencer: Fencer;
  /** A guard is appended when a probe shows that the local server needs one. */
  readonly watchdogs: readonly Watchdog[];
  readonly powerFence: PowerFence | undefined;
  /** Null if diverged writes are not saved. */
  readonly lostAndFound: LostAndFound | null;
  /** Null if the group has no virtual addresses. */
  readonly mover: VirtualAddressMover | null;
  readonly isReplacingData: () => boolean;
}

export interface WatchedDependencies {
  readonly watched: WatchedEngine;
}

export interface BuildGroupOptions extends Environment {
  readonly resolver: Resolver;
  /** What this host's file says. keepalived.conf is generated from that, and the directories never change. */
  readonly file: () => MonitorConfig;
  /** The servers of each group that has a group state, including the groups that cannot run on this host. */
  readonly members: () => ReadonlyMap<string, readonly string[]>;
  /** Whether this monitor is behind with its work. */
  readonly isBusy: () => boolean;
  /** Whether a job is replacing the data of the group's local server. */
  readonly isReplacingData: (group: string) => boolean;
  readonly relayOf: (group: string) => Relay;
  readonly onFenceAttempt: (group: string, report: FenceAttempt) => void;
  readonly onVirtualAddress: (group: string, finding: VirtualAddressFinding) => void;
  /** A null `text` clears the warning. */
  readonly onVirtualAddressWarning: (group: string, text: string | null) => void;
}

const PROBE_TIMEOUT_MS = 2000;

export class GroupBuilder {
  readonly #options: BuildGroupOptions;
  readonly #programs: CoprocessPool;
  readonly #portBlock: PortBlock;
  readonly #gate: Gate;
  /** Null until a group is built or released. */
  #gateReady: Promise<void> | null = null;
  readonly #identities = new Map<ServerId, Identity>();
  readonly #shared = new Map<string, unknown>();
  readonly #lostStore: Promise<LostStore>;
  /** Null until the first led group is built. */
  #packetFilter: Promise<WatchdogProgram | null> | null = null;
  readonly #devices = new Map<string, WatchdogProgram>();
  readonly #auditPace = new AuditPace();
  readonly #guards: Guards;

  constructor(options: BuildGroupOptions) {
    this.#options = options;
    this.#programs = options.openPrograms();
    this.#portBlock = createPortBlock(() => this.#programs('quorate-block'), options.resolver.self);
    this.#gate = new Gate({ ...options, open: () => this.#programs('quorate-gate'), self: options.resolver.self });
    this.#lostStore = openLostStore(options);
    this.#guards = new Guards(options);
  }

  /** Rejects if a certificate is unusable or a socket cannot be opened. Nothing stays open in that case. */
  async build(config: MonitorConfig, group: GroupConfig): Promise<GroupDependencies | WatchedDependencies> {
    const { engineOf, log, timers, relayOf } = this.#options;
    const kind = engineOf(group.engine);
    const gating = this.#gateOf(config, group);
    if (group.isWatched || kind.elects === 'servers')
      return { watched: this.#watchedEngine(config, group, { ...this.#caller(config), relay: relayOf(group.name) }) };
    const packetFilter = await (this.#packetFilter ??= this.#adoptFences(config));
    const home = this.#home(config, group);
    const engine = kind.open(group, {
      ...this.#caller(config),
      home: { ...home, relay: relayOf(group.name), identities: this.#identities },
    });
    await engine.start?.();
    const mover = await this.openMover(config, group);
    const programs = this.#programs;
    const watchdogs = this.#watchdogsOf(group, engine, packetFilter);
    const powerFence =
      group.powerFence &&
      new PowerFence({ ...group.powerFence, address: config.address, run: createRunCommand({ timers }), timers, log });
    const fencer = fencerOf(this.#options, group, {
      engine,
      portBlock: this.#portBlock,
      gate: await gating,
      hasPacketFilter: packetFilter !== null,
      programs,
      watchdogs,
    });
    const lostAndFound = kind.hasData ? lostAndFoundOf(this.#options, group, await this.#lostStore) : null;
    const isReplacingData = () => this.#options.isReplacingData(group.name);
    return { engine, fencer, watchdogs, powerFence, mover, lostAndFound, isReplacingData };
  }

  /**
   * For a group without a group state. A server that no watchdog covers would be fenced for good, so the group is not
   * started, and its servers stay as they are.
   * @throws AppError E_CONFIG
   */
  async requireWatchdog(config: MonitorConfig, group: GroupConfig): Promise<void> {
    const server = group.servers.find((each) => splitAddress(each).host === config.address);
    const kind = this.#options.engineOf(group.engine);
    if (group.hasWatchdog !== true || server === undefined || kind.elects === 'servers' || kind.actsFrom === 'own-host')
      return;
    const attached = kind.open({ ...group, isWatched: true }, this.#caller(config)).attach(server);
    const bypass = await attached.findBypass?.(PROBE_TIMEOUT_MS);
    await attached.close();
    if (bypass === undefined || bypass === null) return;
    throw new AppError('E_CONFIG', `no watchdog can be armed for ${group.name}: ${server} ${bypass.problem}`, {
      hint: `The server was not changed. To fix this, ${bypass.hint}. Or give up the guarantee of never two masters with watchdog: false.`,
    });
  }

  /** Null if the group has no virtual addresses. */
  async openMover(config: MonitorConfig, group: GroupConfig): Promise<VirtualAddressMover | null> {
    const file = this.#options.file();
    // The previous mover's warning no longer applies.
    this.#options.onVirtualAddressWarning(group.name, null);
    const mover = await moverOf({ ...this.#options, config: file.keepalived === null ? config : file }, group);
    await mover?.start();
    return mover;
  }

  /** Not started yet. */
  readerMover(group: GroupConfig): VirtualAddressMover {
    const log = (text: string | null): void =>
      void (text !== null && this.#options.log.warn({ group: group.name, text }, 'virtual address'));
    return ownMover(this.#options, group, {
      addresses: group.readerAddresses ?? [],
      onFinding: ({ text }) => log(text),
      onWarning: log,
    });
  }

  /** Probes the servers of a led group once, without changing them. Empty unless any monitor can act on them. */
  async probe(config: MonitorConfig, group: GroupConfig): Promise<ReadonlyMap<ServerId, ProbeResult>> {
    return group.isWatched || group.actsFrom === 'own-host' ? new Map() : this.#probe(config, group);
  }

  /** Releases a server of a group that has stopped. `master` is its last one; null if that is unknown. */
  async release(
    config: MonitorConfig,
    group: GroupConfig,
    { server, master }: { readonly server: ServerId; readonly master: ServerId | null },
  ): Promise<ReleaseResult> {
    const { engineOf, resolver } = this.#options;
    const kind = engineOf(group.engine);
    if (kind.elects === 'servers') return { isDone: true, warning: null };
    if (this.#options.isReplacingData(group.name)) return { isDone: false, reason: `${server} ${BEING_REPLACED}` };
    const home = this.#home(config, group);
    const engine = kind.open(group, { ...this.#caller(config), home });
    await engine.start?.();
    const isFiltered = splitAddress(server).host === config.address;
    const filter = new WatchdogProgram({
      ...this.#options,
      open: () => this.#programs('quorate-block'),
      self: resolver.self,
    });
    const hasWatchdog = isFiltered && !isLoopback(resolver.localAddress() ?? '');
    await (this.#gateReady ??= this.#adoptPorts(config));
    const result = await releaseServer({
      server,
      master,
      engine,
      probe: () => this.#probe(config, group),
      admit: async () => hasWatchdog && (await filter.send({ kind: 'expire', server })),
      disarmGuard: () => this.#guards.disarm(engine, [server]),
      open: async () => [
        ...(hasWatchdog ? [await filter.send({ kind: 'disarm', server })] : []),
        ...(isFiltered
          ? [await this.#portBlock.clear(server, PROBE_TIMEOUT_MS), await this.#gate.release(server)]
          : []),
      ],
    });
    await engine.close?.();
    return result;
  }

  async #probe(config: MonitorConfig, group: GroupConfig): Promise<ReadonlyMap<ServerId, ProbeResult>> {
    const engine = this.#watchedEngine(config, { ...group, isWatched: true }, this.#caller(config));
    const probes = group.servers.map(async (server) => {
      const attached = engine.attach(server);
      try {
        return [server, await attached.probe(PROBE_TIMEOUT_MS)] as const;
      } finally {
        await attached.close();
      }
    });
    return new Map(await Promise.all(probes));
  }

  #watchedEngine({ groups }: MonitorConfig, group: GroupConfig, caller: Caller): WatchedEngine {
    const open = (each: GroupConfig): WatchedEngine =>
      this.#options.engineOf(each.engine).open(each, each === group ? caller : { ...caller, relay: undefined });
    const dependency = group.dependsOn === undefined ? undefined : groups.find(({ name }) => name === group.dependsOn);
    return dependency === undefined
      ? open(group)
      : withDependency(open(group), { ...dependency, engine: open(dependency) });
  }

  #home({ address, stateFile }: MonitorConfig, { name: group }: GroupConfig): Home {
    const shared = <T>(name: string, open: () => T): T => {
      if (!this.#shared.has(name)) this.#shared.set(name, open());
      return this.#shared.get(name) as T;
    };
    const { fs, log } = this.#options;
    return { address, directory: dirname(stateFile), fs, group, log, shared };
  }

  #watchdogsOf(group: GroupConfig, engine: Engine, packetFilter: WatchdogProgram | null): readonly Watchdog[] {
    const { timers, log } = this.#options;
    const watchdogs: Watchdog[] = [];
    const add = (program: Enforcer): void => void watchdogs.push(new Watchdog({ program, timers, log }));
    if (group.hasWatchdog === true) {
      if (packetFilter !== null) add(packetFilter);
      this.#guards.provide(engine, packetFilter !== null, add);
    } else void this.#guards.disarm(engine, group.servers);
    if (group.watchdogDevice !== undefined) add(this.#deviceProgram(group.watchdogDevice));
    return watchdogs;
  }

  #deviceProgram(device: string): WatchdogProgram {
    const program = this.#programs('quorate-watchdog');
    const shared = this.#devices.get(device) ?? new WatchdogProgram({ ...this.#options, open: () => program, device });
    this.#devices.set(device, shared);
    return shared;
  }

  #caller({ name, address }: MonitorConfig): Caller {
    const { timers, resolver } = this.#options;
    return { clientName: `quorate-${name}`, timers, resolver, address, auditPace: this.#auditPace };
  }

  /** Undefined if the group's local server does not start closed. An earlier group may have guarded its port. */
  async #gateOf(config: MonitorConfig, group: GroupConfig): Promise<Gate | undefined> {
    await (this.#gateReady ??= this.#adoptPorts(config));
    if (group.hasWatchdog === true) return this.#gate;
    for (const server of group.servers) if (this.#gate.stateOf(server) !== null) await this.#gate.release(server);
    return undefined;
  }

  /** A group that cannot run here, or is not released yet, keeps its port guarded: its master may have been replaced. */
  async #adoptPorts({ address, groups, kubernetes }: MonitorConfig): Promise<void> {
    // The chart starts every server fenced, and a container's default seccomp profile keeps the gate from opening one.
    if (kubernetes !== undefined || isLoopback(this.#options.resolver.localAddress() ?? '')) return;
    const running = new Set(groups.map(({ name }) => name));
    const stalled = [...this.#options.members()].flatMap(([name, servers]) => (running.has(name) ? [] : servers));
    const own = groups.flatMap(({ hasWatchdog, servers }) => (hasWatchdog === true ? servers : []));
    const servers = [...own, ...stalled.map(serverId)];
    await this.#gate.retain(servers.filter((server) => splitAddress(server).host === address));
  }

  /** Retains the port blocks and watchdogs that a previous run left for these groups, and removes all others. */
  async #adoptFences(config: MonitorConfig): Promise<WatchdogProgram | null> {
    const running = new Set(config.groups.map(({ name }) => name));
    const guarded = config.groups.filter(({ isWatched }) => !isWatched);
    // The other hosts may have replaced the master of a group that cannot run here.
    const stalled = [...this.#options.members()].flatMap(([name, servers]) =>
      running.has(name) ? [] : servers.map(serverId),
    );
    const preparing = packetFilterOf({ ...this.#options, config }, guarded, stalled);
    const left = await this.#portBlock.retain(
      [...guarded.flatMap(({ servers }) => servers), ...stalled],
      STARTUP_REQUEST_MS,
    );
    this.#options.log.debug({ ...left }, 'port block');
    return preparing;
  }
}

type WithConfig = BuildGroupOptions & { readonly config: MonitorConfig };

/** Null if this host has no packet filter. The servers of a loopback cluster share their port, which it would close. */
async function packetFilterOf(
  options: WithConfig,
  guarded: readonly GroupConfig[],
  stalled: readonly ServerId[],
): Promise<WatchdogProgram | null> {
  const { config, log, resolver } = options;
  if (isLoopback(resolver.localAddress() ?? '')) return null;
  const instance = () => {
    const pool = options.openPrograms();
    return () => pool('quorate-block');
  };
  // Neither shares the instance of the port block, where a fence that times out replaces the program.
  const program = new WatchdogProgram({
    ...options,
    open: instance(),
    openForRenewals: instance(),
    self: resolver.self,
  });
  // A watchdog that the monitor may not renew would block its server for good.
  const unallowed = new Set(unallowedIn(config));
  const local = guarded
    .flatMap(({ hasWatchdog, servers }) => (hasWatchdog === true ? servers : []))
    .filter((server) => !unallowed.has(`server ${listenerOf(server, resolver.self)}`))
    .concat(stalled)
    .filter((server) => splitAddress(server).host === config.address);
  return (await program.prepare(local, log)) ? program : null;
}

/** Cleans up after a previous run. An unreadable directory is logged now, and again when it is needed. */
async function openLostStore({ file, log, nowUnixMs, timers }: BuildGroupOptions): Promise<LostStore> {
  const store = createLostStore({ ...file().lostAndFound, nowUnixMs, nowMs: () => timers.nowMs(), log });
  await store
    .sweep({ isStart: true })
    .catch((err: unknown) => log.warn({ err }, 'cannot remove expired lost-and-found entries'));
  return store;
}

function lostAndFoundOf(options: BuildGroupOptions, group: GroupConfig, store: LostStore): LostAndFound {
  const { log, nowUnixMs, timers } = options;
  const config = options.file();
  const { retentionMs } = config.lostAndFound;
  return new LostAndFound({
    store,
    group: group.name,
    monitor: config.monitor,
    retentionMs,
    timers,
    nowUnixMs,
    log,
  });
}

async function moverOf(options: WithConfig, group: GroupConfig): Promise<VirtualAddressMover | null> {
  const { timers, onVirtualAddress, onVirtualAddressWarning } = options;
  const { name, addressMode, virtualAddresses: addresses, addressHooks: hooks } = group;
  if (addresses.length === 0) return null;
  const onFinding = (finding: VirtualAddressFinding): void => onVirtualAddress(name, finding);
  const openOwn = () =>
    ownMover(options, group, { addresses, onFinding, onWarning: (text) => onVirtualAddressWarning(name, text) });
  if (addressMode === 'hooks' && hooks !== null) {
    const route = new HooksMover({ addresses, hooks, run: createRunCommand({ timers }), timers, onFinding });
    return hooks.assign ? routedMover(openOwn(), route) : route;
  }
  if (addressMode === 'keepalived') {
    // Imported on demand: most monitors do not use keepalived.
    const { keepalivedMoverOf } = await import('../../host/virtual-address/keepalived/build-keepalived-mover.js');
    return keepalivedMoverOf(options, group);
  }
  return openOwn();
}

function ownMover(
  { resolver, timers, log }: BuildGroupOptions,
  { servers, voters, virtualAddressConflict, addressMode }: GroupConfig,
  given: Pick<QuorateMoverOptions, 'addresses' | 'onFinding' | 'onWarning'>,
): VirtualAddressMover {
  const hosts = [...new Set([...servers, ...voters].map((id) => splitAddress(id).host))];
  return new QuorateMover({
    ...given,
    resolver,
    hosts,
    overridesConflicts: virtualAddressConflict === 'override',
    isRouted: addressMode === 'hooks',
    timers,
    log,
  });
}

interface FenceDependencies {
  readonly engine: Engine;
  readonly portBlock: PortBlock;
  readonly gate: Gate | undefined;
  readonly hasPacketFilter: boolean;
  readonly programs: CoprocessPool;
  readonly watchdogs: readonly Watchdog[];
}

function fencerOf(options: BuildGroupOptions, group: GroupConfig, dependencies: FenceDependencies): Fencer {
  const { timers, log, onFenceAttempt } = options;
  return createFencer({
    resolver: options.resolver,
    engine: dependencies.engine,
    portBlock: dependencies.portBlock,
    gate: dependencies.gate,
    hasPacketFilter: dependencies.hasPacketFilter,
    nowUnixMs: options.nowUnixMs,
    uptimeAfter: options.uptimeAfter,
    watchdogs: dependencies.watchdogs,
    isBusy: options.isBusy,
    openProcesses: () => dependencies.programs('quorate-process'),
    timers,
    log,
    onFenceAttempt: (report) => onFenceAttempt(group.name, report),
  });
}
