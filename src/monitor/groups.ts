// The groups that this monitor runs. Starts, reconfigures and stops them to match the effective configuration.

import { isDeepStrictEqual } from 'node:util';
import type { DurableRecord } from '../../sentinel/index.js';
import type { AppliedSettings, SettingsChange } from '../api/supervisor.js';
import { valueDifferences } from '../config/cluster/changes.js';
import { splitEntry, type Named } from '../config/cluster/document.js';
import type { Effective } from '../config/cluster/effective.js';
import { groupKey, groupNameOf, type Revision } from '../config/cluster/revision.js';
import type { GroupConfig, MonitorConfig } from '../config/config.js';
import type { LostAndFound } from '../host/lost-and-found/lost-and-found.js';
import { splitAddress } from '../platform/endpoint/host-port.js';
import { errorMessage } from '../platform/errors.js';
import type { Log } from '../platform/log.js';
import type { GroupBuilder, GroupDependencies, WatchedDependencies } from './build-group.js';
import type { CoreLoopOptions } from './core-loop.js';
import { LedGroup, type Group, type Stop } from './group.js';
import { watchGroup } from './watched-group.js';

export interface GroupsOptions {
  /** Connects the core of a group to the store, the peers and the events. */
  readonly contextOf: (key: string) => Omit<CoreLoopOptions, 'config'>;
  readonly recordOf: (key: string) => DurableRecord | undefined;
  readonly onStarted: (name: string, group: Group) => void;
  readonly onStopped: (key: string) => void;
  readonly log: Pick<Log, 'info' | 'error'>;
}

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
  readonly #byKey = new Map<string, Group>();
  readonly #listeners = new Set<(change: SettingsChange) => void>();
  /** Why a group could not be started, by name. */
  readonly failures = new Map<string, unknown>();

  constructor(options: GroupsOptions) {
    this.#options = options;
  }

  configs(): readonly GroupConfig[] {
    return [...this.#running.values()].map(({ applied }) => applied.config);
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
      const changed = valueDifferences(fixedPartOf(started), fixedPartOf(applied));
      const joined = applied.member === undefined || applied.member === started.member ? [] : [['servers']];
      return [...changed.map(({ path }) => path), ...joined].map((path) => ['groups', name, ...path].join('.'));
    });
  }

  /** Never rejects: see `failures`. Call it only after the previous call has settled. */
  async apply(effective: Effective, revision: Revision, builder: GroupBuilder): Promise<void> {
    const before = this.#applied();
    const wanted = new Map(effective.config.groups.map((each) => [each.name, wantedOf(each, effective, revision)]));
    const outdated = [...this.#running].filter(([name, running]) => !this.#canKeep(running, wanted.get(name)));
    // A group whose entry has become unusable continues with its previous settings.
    const ended = outdated.filter(
      ([name, { started }]) => !effective.unusable.has(name) || started.key !== groupKey(revision, name),
    );
    await Promise.all(ended.map(([, running]) => this.#stop(running)));
    const kept = new Map([...this.#running].filter(([name]) => ended.every(([other]) => other !== name)));
    for (const [name, running] of kept) await this.#reconfigure(running, wanted.get(name), effective.config, builder);
    const built = await this.#build(
      [...wanted.values()].filter(({ config }) => !kept.has(config.name)),
      effective.config,
      builder,
    );
    // Stopped groups stay readable until here, so that one which is being replaced never appears to be missing.
    const all = new Map([
      ...kept,
      ...built.map(([each, parts]) => [each.config.name, this.#start(each, parts, effective.config)] as const),
    ]);
    const order = revision.document.groups.map(({ name }) => name);
    this.#running = new Map([...all].toSorted(([a], [b]) => order.indexOf(a) - order.indexOf(b)));
    for (const [name, { group }] of all) if (!kept.has(name)) this.#options.onStarted(name, group);
    const after = this.#applied();
    for (const key of new Set([...before.keys(), ...after.keys()])) {
      const change = { group: groupNameOf(key), before: before.get(key), after: after.get(key) };
      for (const listener of this.#listeners) listener(change);
    }
  }

  async close(stop?: Stop): Promise<void> {
    await Promise.all([...this.#byKey.values()].map((group) => group.close(stop)));
  }

  /** By key. */
  #applied(): ReadonlyMap<string, AppliedSettings> {
    const entries = [...this.#running.values()].map(({ group, applied: { key, config } }) => {
      const { master, quorum } = group.snapshot();
      return [key, { master, quorum, downAfterMs: config.downAfterMs, parallelSyncs: config.parallelSyncs }] as const;
    });
    return new Map(entries);
  }

  /** Only a led group with a group state has a lease to lose. Any other is simply started again. */
  #canKeep({ started, applied }: Running, wanted: Wanted | undefined): boolean {
    if (wanted?.key !== started.key) return false;
    const isSame = isDeepStrictEqual([wanted.entry, wanted.inputs], [applied.entry, applied.inputs]);
    return isSame || (!wanted.config.isWatched && (this.#options.recordOf(wanted.key)?.groupState ?? null) !== null);
  }

  async #stop({ group, started: { key } }: Running): Promise<void> {
    this.#byKey.delete(key);
    await group.close();
    this.#options.onStopped(key);
    this.#options.log.info({ group: key }, 'group stopped');
  }

  async #reconfigure(
    running: Running,
    wanted: Wanted | undefined,
    config: MonitorConfig,
    builder: GroupBuilder,
  ): Promise<void> {
    const { group, started, applied } = running;
    if (wanted === undefined || !(group instanceof LedGroup)) return;
    running.applied = wanted;
    if (isDeepStrictEqual([wanted.entry, wanted.config.voters], [applied.entry, applied.config.voters])) return;
    const isMoved = ADDRESS_KEYS.some((key) => !isDeepStrictEqual(wanted.entry[key], applied.entry[key]));
    const openMover = () => builder.openMover(config, wanted.config);
    // The power fence is built once, and the core must not rely on one that does not exist.
    const hasPowerFence = started.config.hasPowerFence === true;
    const settings = { ...wanted.config, group: wanted.config.name, self: config.monitor, hasPowerFence };
    await group.reconfigure(settings, isMoved ? openMover : undefined);
  }

  async #build(all: readonly Wanted[], config: MonitorConfig, builder: GroupBuilder) {
    this.failures.clear();
    const built: (readonly [Wanted, GroupDependencies | WatchedDependencies])[] = [];
    for (const wanted of all) {
      try {
        built.push([wanted, await builder.build(config, wanted.config)]);
      } catch (error) {
        this.failures.set(wanted.config.name, error);
        this.#options.log.error({ group: wanted.key, reason: errorMessage(error) }, 'cannot start the group');
      }
    }
    return built;
  }

  #start(wanted: Wanted, parts: GroupDependencies | WatchedDependencies, { monitor }: MonitorConfig): Running {
    const config = { ...wanted.config, group: wanted.config.name, self: monitor };
    const context = { ...this.#options.contextOf(wanted.key), config };
    const group =
      'watched' in parts ? watchGroup({ ...context, engine: parts.watched }) : new LedGroup({ ...context, ...parts });
    this.#byKey.set(wanted.key, group);
    return { group, lostAndFound: 'watched' in parts ? null : parts.lostAndFound, started: wanted, applied: wanted };
  }
}

function wantedOf(config: GroupConfig, { entries, config: { address } }: Effective, revision: Revision): Wanted {
  const { name, tls, isWatched, voters, dependsOn = '' } = config;
  const inputs = [tls, isWatched ? voters.toSorted() : null, entries.get(dependsOn)];
  const hasMembers = config.engine === 'app' || config.engine === 'command';
  const member = config.servers.find((server) => hasMembers && splitAddress(server).host === address);
  return { key: groupKey(revision, name), config, entry: entries.get(name) ?? { name }, inputs, member };
}

/** The settings from which a led group's engine and fences are built. */
function fixedPartOf({ entry, config }: Wanted): unknown {
  const own = Object.entries(splitEntry('groups', entry).own).filter(([key]) => !ADDRESS_KEYS.includes(key));
  // A renewed certificate has the same path.
  return { ...Object.fromEntries(own), tls: JSON.stringify(config.tls), watchdog: entry['watchdog'] ?? true };
}
