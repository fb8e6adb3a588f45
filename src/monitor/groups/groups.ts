// The groups that this monitor runs. Starts, reconfigures and stops them to match the effective configuration.

import { isDeepStrictEqual } from 'node:util';
import type { DurableRecord } from '../../../sentinel/index.js';
import type { AppliedSettings, SettingsChange } from '../../api/supervisor.js';
import { valueDifferences } from '../../config/cluster/changes.js';
import { splitEntry, type Named } from '../../config/file/document.js';
import type { Effective } from '../../config/cluster/effective.js';
import { groupKey, type Revision } from '../../config/cluster/revision.js';
import type { GroupConfig, MonitorConfig } from '../../config/config.js';
import type { LostAndFound } from '../../host/lost-and-found/lost-and-found.js';
import { splitAddress } from '../../platform/endpoint/host-port.js';
import { errorMessage } from '../../platform/errors.js';
import type { Log } from '../../platform/log.js';
import { mapInSlices, pollUntil, type Timers } from '../../platform/timers.js';
import type { GroupBuilder, GroupDependencies, WatchedDependencies } from './build-group.js';
import type { CoreLoopOptions } from '../core/core-loop.js';
import { LedGroup, type Group, type Stop } from './group.js';
import { watchGroup } from './watched-group.js';

export interface GroupsOptions {
  /** Connects the core of a group to the store, the peers and the events. */
  readonly contextOf: (key: string) => Omit<CoreLoopOptions, 'config'>;
  readonly recordOf: (key: string) => DurableRecord | undefined;
  readonly onStarted: (name: string, group: Group) => void;
  readonly onStopped: (key: string) => void;
  readonly timers: Timers;
  readonly log: Pick<Log, 'info' | 'warn' | 'error'>;
}

export const RESTART_PREPARATION = { timeoutMs: 8000, everyMs: 500 };

/** A monitor that has just started leads nothing for one lease. The others stay only in case they are stopped together. */
const STOP_PREPARATION = { voter: { timeoutMs: 1000, everyMs: 20 }, master: { timeoutMs: 7000, everyMs: 50 } };

/** What a group should be. */
interface Wanted {
  readonly key: string;
  readonly config: GroupConfig;
  /** Its keys in the syntax of the file. */
  readonly entry: Named;
  /** Everything else that its engine is built from. */
  readonly inputs: readonly unknown[];
  /** The local server of an application or command group. Its engine opens the member's socket only at the start. */
  readonly member: string | undefined;
}

interface Running {
  readonly group: Group;
  readonly lostAndFound: LostAndFound | null;
  readonly started: Wanted;
  applied: Wanted;
}

/** A change of these keys replaces the mover. */
const ADDRESS_KEYS = ['virtual_addresses', 'address_mode', 'address_conflict', 'address_hooks', 'keepalived'];

export class Groups {
  readonly #options: GroupsOptions;
  /** By name, in configuration order. */
  #running = new Map<string, Running>();
  #configs: readonly GroupConfig[] = [];
  #names: readonly string[] = [];
  readonly #byKey = new Map<string, Group>();
  readonly #listeners = new Set<(change: SettingsChange) => void>();
  /** Why a group could not be started, by name. */
  readonly failures = new Map<string, unknown>();

  constructor(options: GroupsOptions) {
    this.#options = options;
  }

  configs(): readonly GroupConfig[] {
    return this.#configs;
  }

  names(): readonly string[] {
    return this.#names;
  }

  settings(name: string): GroupConfig | undefined {
    return this.#running.get(name)?.applied.config;
  }

  get(name: string): Group | undefined {
    return this.#running.get(name)?.group;
  }

  byKey(key: string): Group | undefined {
    return this.#byKey.get(key);
  }

  values(): Iterable<Group> {
    return this.#byKey.values();
  }

  lostAndFoundOf(name: string): LostAndFound | null {
    return this.#running.get(name)?.lostAndFound ?? null;
  }

  /** Returns the unsubscribe function. */
  listen(listener: (change: SettingsChange) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** The changed keys that a running group cannot apply, such as `groups.cache.tls.ca_file`. */
  awaitingRestart(): readonly string[] {
    return [...this.#running].flatMap(([name, { started, applied }]) => {
      const isSame = isDeepStrictEqual([started.entry, started.config.tls], [applied.entry, applied.config.tls]);
      const changed = isSame ? [] : valueDifferences(fixedPartOf(started), fixedPartOf(applied));
      const joined = applied.member === undefined || applied.member === started.member ? [] : [['servers']];
      return [...changed.map(({ path }) => path), ...joined].map((path) => ['groups', name, ...path].join('.'));
    });
  }

  /** Never rejects: see `failures`. Call it only after the previous call has settled. */
  async apply(effective: Effective, revision: Revision, builder: GroupBuilder): Promise<void> {
    const { timers, onStarted } = this.#options;
    const { config } = effective;
    const wanted = new Map(config.groups.map((each) => [each.name, wantedOf(each, effective, revision)]));
    const changes = new Map<string, SettingsChange>();
    const stopping = new Map<string, Running>();
    await mapInSlices(timers, this.#running, ([name, running]) => {
      const { key } = running.started;
      // A group whose entry has become unusable continues with its previous settings.
      const isUnusable = effective.unusable.has(name) && key === groupKey(revision, name);
      if (isUnusable || this.#canKeep(running, wanted.get(name))) return;
      changes.set(key, { group: name, before: settingsOf(running), after: undefined });
      stopping.set(name, running);
    });
    await this.#prepareRemoval([...stopping.values()]);
    const stops: Promise<void>[] = [];
    await mapInSlices(timers, stopping.values(), (running) => void stops.push(this.#stop(running)));
    await Promise.all(stops);
    await mapInSlices(timers, this.#running, async ([name, running]) => {
      const next = wanted.get(name);
      if (stopping.has(name) || next === undefined) return;
      const before = isReconfigured(running.applied, next) ? settingsOf(running) : undefined;
      await this.#reconfigure(running, next, config, builder);
      if (before !== undefined) changes.set(next.key, { group: name, before, after: settingsOf(running) });
    });
    const added = [...wanted].flatMap(([name, each]) => (stopping.has(name) || !this.#running.has(name) ? each : []));
    await mapInSlices(timers, await this.#build(added, config, builder), ([each, parts]) => {
      const [{ name }, running] = [each.config, this.#start(each, parts, config)];
      stopping.delete(name);
      this.#running.set(name, running);
      onStarted(name, running.group);
      changes.set(each.key, { group: name, before: changes.get(each.key)?.before, after: settingsOf(running) });
    });
    // Stopped groups stay readable until here, so that one which is being replaced never appears to be missing.
    this.#arrange(revision.document.groups.map(({ name }) => name).filter((name) => !stopping.has(name)));
    await mapInSlices(timers, changes.values(), (change) => this.#listeners.forEach((listener) => listener(change)));
  }

  /** Resolves when the leases of the local masters will outlast a restart, or the voters have had their time. */
  async prepareRestart(): Promise<void> {
    const countUnready = (): number => [...this.values()].filter((group) => group.prepareRestart?.() === false).length;
    let unready = 0;
    await pollUntil(this.#options.timers, () => (unready = countUnready()) === 0, RESTART_PREPARATION);
    if (unready > 0) this.#options.log.warn({ masters: unready }, 'leases may expire during the restart');
  }

  /** During a pause, first has the voters record that the local masters go on without this monitor. */
  async close(stop?: Stop): Promise<void> {
    const findUnready = (): string[] =>
      [...this.#byKey].flatMap(([key, group]) => (group.prepareStop?.() === false ? key : []));
    const hasMaster = (key: string): boolean => {
      const { self, lease } = this.#byKey.get(key)?.snapshot() ?? {};
      return lease?.localMonitor === self;
    };
    const { timers, log } = this.#options;
    await pollUntil(timers, () => findUnready().length === 0, STOP_PREPARATION.voter);
    await pollUntil(timers, () => !findUnready().some(hasMaster), STOP_PREPARATION.master);
    for (const group of findUnready().filter(hasMaster))
      log.warn({ group }, 'the voters have not agreed to disarm the watchdog, so the master stops when its lease ends');
    await Promise.all([...this.#byKey.values()].map((group) => group.close(stop)));
  }

  /** Keeps only these groups, in this order. */
  #arrange(names: readonly string[]): void {
    const kept = names.flatMap((name) => this.#running.get(name) ?? []);
    this.#running = new Map(kept.map((running) => [running.applied.config.name, running]));
    this.#configs = kept.map(({ applied }) => applied.config);
    this.#names = [...this.#running.keys()];
  }

  /** Only a led group with a group state has a lease to lose. Any other is simply started again. */
  #canKeep({ started, applied }: Running, wanted: Wanted | undefined): boolean {
    if (wanted?.key !== started.key) return false;
    const isSame = isDeepStrictEqual([wanted.entry, wanted.inputs], [applied.entry, applied.inputs]);
    return isSame || (!wanted.config.isWatched && (this.#options.recordOf(wanted.key)?.groupState ?? null) !== null);
  }

  /**
   * A removal begins with a pause, so the voters record that the masters go on without a watchdog, as when all monitors
   * stop. This waits only while that makes progress. A watchdog that stays armed is disarmed by the release.
   */
  async #prepareRemoval(removed: readonly Running[]): Promise<void> {
    const countUnready = (): number => removed.filter(({ group }) => group.prepareStop?.() === false).length;
    for (let [before, unready] = [Number.POSITIVE_INFINITY, countUnready()]; unready > 0 && unready < before; ) {
      before = unready;
      await pollUntil(this.#options.timers, () => (unready = countUnready()) === 0, STOP_PREPARATION.voter);
    }
  }

  async #stop({ group, started: { key } }: Running): Promise<void> {
    this.#byKey.delete(key);
    await group.close();
    this.#options.onStopped(key);
    this.#options.log.info({ group: key }, 'group stopped');
  }

  async #reconfigure(running: Running, wanted: Wanted, config: MonitorConfig, builder: GroupBuilder): Promise<void> {
    const { group, started, applied } = running;
    if (!(group instanceof LedGroup)) return;
    running.applied = wanted;
    if (!isReconfigured(applied, wanted)) return;
    const isMoved = ADDRESS_KEYS.some((key) => !isDeepStrictEqual(wanted.entry[key], applied.entry[key]));
    const openMover = () => builder.openMover(config, wanted.config);
    // The power fence and the watchdog are built once, and the core must not rely on one that does not exist.
    const hasPowerFence = started.config.hasPowerFence === true;
    const isWatchdogOff = started.config.isWatchdogOff === true || wanted.config.isWatchdogOff === true;
    const settings = {
      ...wanted.config,
      group: wanted.config.name,
      self: config.monitor,
      hasPowerFence,
      isWatchdogOff,
    };
    await group.reconfigure(settings, isMoved ? openMover : undefined);
  }

  async #build(all: readonly Wanted[], config: MonitorConfig, builder: GroupBuilder) {
    this.failures.clear();
    const built: (readonly [Wanted, GroupDependencies | WatchedDependencies])[] = [];
    const fail = ({ key, config: { name } }: Wanted, error: unknown): void => {
      this.failures.set(name, error);
      this.#options.log.error({ group: key, reason: errorMessage(error) }, 'cannot start the group');
    };
    const unformed = all.filter(({ key }) => (this.#options.recordOf(key)?.groupState ?? null) === null);
    await Promise.all(
      unformed.map((wanted) =>
        builder.requireWatchdog(config, wanted.config).catch((error: unknown) => fail(wanted, error)),
      ),
    );
    await mapInSlices(this.#options.timers, all, async (wanted) => {
      if (this.failures.has(wanted.config.name)) return;
      try {
        built.push([wanted, await builder.build(config, wanted.config)]);
      } catch (error) {
        fail(wanted, error);
      }
    });
    return built;
  }

  #start(wanted: Wanted, parts: GroupDependencies | WatchedDependencies, { monitor }: MonitorConfig): Running {
    const config = { ...wanted.config, group: wanted.config.name, self: monitor };
    const context = { ...this.#options.contextOf(wanted.key), config };
    const snapshotOf = (name: string) => this.get(name)?.snapshot();
    const group =
      'watched' in parts
        ? watchGroup({ ...context, engine: parts.watched, autoRestart: config.autoRestart, snapshotOf })
        : new LedGroup({ ...context, ...parts });
    this.#byKey.set(wanted.key, group);
    return { group, lostAndFound: 'watched' in parts ? null : parts.lostAndFound, started: wanted, applied: wanted };
  }
}

function wantedOf(config: GroupConfig, { entries, config: { address } }: Effective, revision: Revision): Wanted {
  const { name, tls, isWatched, voters, dependsOn = '' } = config;
  const inputs = [tls, isWatched ? voters.toSorted() : null, entries.get(dependsOn)];
  const hasMembers = ['app', 'command', 'service'].includes(config.engine);
  const member = config.servers.find((server) => hasMembers && splitAddress(server).host === address);
  return { key: groupKey(revision, name), config, entry: entries.get(name) ?? { name }, inputs, member };
}

function isReconfigured(before: Wanted, after: Wanted): boolean {
  return !isDeepStrictEqual([before.entry, before.config.voters], [after.entry, after.config.voters]);
}

function settingsOf({ group, applied: { config } }: Running): AppliedSettings {
  const { master, quorum } = group.snapshot();
  return { master, quorum, downAfterMs: config.downAfterMs, parallelSyncs: config.parallelSyncs };
}

/** The settings from which a led group's engine and fences are built. */
function fixedPartOf({ entry, config }: Wanted): unknown {
  const own = Object.entries(splitEntry('groups', entry).own).filter(
    ([key]) => !ADDRESS_KEYS.includes(key) && key !== 'backup',
  );
  // A renewed certificate has the same path.
  return { ...Object.fromEntries(own), tls: JSON.stringify(config.tls), watchdog: entry['watchdog'] ?? true };
}
