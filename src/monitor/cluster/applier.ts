// Keeps this monitor in line with the cluster configuration and with its own file, and reports what remains to be done.

import { isDeepStrictEqual } from 'node:util';
import { CLUSTER, type DurableRecord } from '../../../sentinel/index.js';
import type { HostFinding } from '../../api/config.js';
import { unallowedIn } from '../../config/allowlist.js';
import { serversIn, sharedPartOf, type ClusterDocument, type Named } from '../../config/file/document.js';
import {
  documentProblems,
  effectiveConfig,
  isShadowed,
  ownEntries,
  type Effective,
  type Shared,
} from '../../config/cluster/effective.js';
import { withMembers, type Members } from '../../config/cluster/proposal.js';
import { groupKey, type Content, type Revision } from '../../config/cluster/revision.js';
import { assignsAddresses, type GroupConfig, type MonitorConfig, type ReceiverConfig } from '../../config/config.js';
import { valueAt } from '../../config/file/path.js';
import type { HostFile } from '../../config/load.js';
import { readResourceLimits, resourcesFor, shortages } from '../../host/resources.js';
import type { AddressBook } from '../../platform/endpoint/address-book.js';
import { splitAddress } from '../../platform/endpoint/host-port.js';
import { errorMessage } from '../../platform/errors.js';
import type { Log } from '../../platform/log.js';
import { createMutex } from '../../platform/mutex.js';
import type { Cancel, Timers } from '../../platform/timers.js';
import type { GroupBuilder } from '../groups/build-group.js';
import type { Groups } from '../groups/groups.js';
import type { TrackedFile } from './host-file.js';
import type { Cluster } from './cluster.js';
import { hostFindings, unallowedText } from './host-findings.js';
import type { HostReports } from './host-reports.js';
import type { Releases } from '../release/releases.js';
import type { RootRequests } from './root-requests.js';

export interface ApplierOptions {
  readonly file: TrackedFile;
  readonly cluster: Pick<Cluster, 'revision' | 'hosts' | 'formerHosts'>;
  readonly groups: Groups;
  readonly addresses: Pick<AddressBook, 'failures'>;
  readonly reports: Pick<HostReports, 'publish'>;
  /** The latest record of each group, by key. Those of removed groups are deleted. */
  readonly records: Map<string, DurableRecord>;
  readonly releases: Pick<Releases, 'prepare' | 'start' | 'needs' | 'findings'>;
  readonly root: Pick<RootRequests, 'present' | 'unpermitted'>;
  /** Called before these groups are started. */
  readonly onGroups: (names: readonly string[]) => void;
  /** Called when the receivers, or their passwords, have changed. */
  readonly onReceivers: (receivers: readonly ReceiverConfig[]) => void;
  /** Called whenever the file has been compared with what is in force. */
  readonly onReport: () => void;
  /** Those of a rotation, of the servers' certificates, of the ports, and of a pod. */
  readonly otherFindings: () => readonly HostFinding[];
  readonly hasInterface: (name: string) => boolean;
  readonly timers: Timers;
  readonly log: Pick<Log, 'info' | 'warn' | 'error'>;
}

/** Applying takes time in proportion to the number of groups, so changes of many groups are collected first. */
const COLLECTING_MS_PER_GROUP = 2;

interface Combined {
  readonly file: HostFile;
  readonly shared: Shared;
  readonly effective: Effective;
}

export class Applier {
  readonly #options: ApplierOptions;
  readonly #inOrder = createMutex();
  #builder: GroupBuilder | null = null;
  #revision: Revision;
  #effective: Effective;
  /** Combining validates every group, and most causes for applying change nothing in the result. */
  #lastCombined: Combined | null = null;
  #limits = readResourceLimits();
  #neededDescriptors: number;
  #hasApplied = false;
  #isScheduled = false;
  #cancelCollecting: Cancel | null = null;
  #isClosed = false;

  constructor(options: ApplierOptions) {
    this.#options = options;
    this.#revision = options.cluster.revision();
    this.#effective = this.effectiveWith(this.#revision);
    this.#neededDescriptors = resourcesFor(this.#effective.config.groups).descriptors;
  }

  /** The file descriptors that the groups leave for clients. */
  spareDescriptors(): number {
    return this.#limits.descriptors - this.#neededDescriptors;
  }

  /** The configuration in force. Until the groups have started, it lists those that are about to. */
  config(): MonitorConfig {
    const { config } = this.#effective;
    return this.#hasApplied ? { ...config, groups: this.#options.groups.configs() } : config;
  }

  /** The same array until the groups change. */
  groupNames(): readonly string[] {
    return this.#hasApplied ? this.#options.groups.names() : this.#effective.config.groups.map(({ name }) => name);
  }

  settings(name: string): GroupConfig | undefined {
    const running = this.#options.groups.settings(name);
    return this.#hasApplied ? running : (running ?? this.#effective.config.groups.find((each) => each.name === name));
  }

  members(): Members {
    const { cluster, records } = this.#options;
    const revision = cluster.revision();
    const orders = revision.document.groups.flatMap(({ name }) => {
      const order = records.get(groupKey(revision, name))?.groupState?.order;
      return order === undefined ? [] : [[name, order] as const];
    });
    return { hosts: cluster.hosts(), servers: new Map(orders) };
  }

  effectiveWith(content: Omit<Content, 'permits'>): Effective {
    const [{ file }, shared, last] = [this.#options, this.#sharing(content), this.#lastCombined];
    if (last?.file === file.loaded && isEquivalent(last, shared)) return last.effective;
    const effective = effectiveConfig(file.running(), shared);
    this.#lastCombined = { file: file.loaded, shared, effective };
    return effective;
  }

  /** The shared keys of the group's entry in this host's file. */
  entryOf(group: Named): Named | undefined {
    return sharedPartOf({ groups: [ownEntries(this.#options.file.running())(group)] }).groups[0];
  }

  /** A problem that exists already does not prevent other changes. */
  problemsWith(content: Content): { readonly invalid: readonly string[]; readonly unallowed: readonly string[] } {
    const file = this.#options.file.running();
    const problemsOf = (each: Content) => [...documentProblems(file, this.#sharing(each)), ...this.#shadowed(each)];
    const problems = problemsOf(content);
    const invalid = problems.length === 0 ? [] : without(problems, problemsOf(this.#revision));
    const { config } = this.effectiveWith(content);
    const isGrowing = config.groups.length > this.groupNames().length;
    const lacking = isGrowing ? shortages(config.groups, readResourceLimits()) : [];
    const lines = without(this.#options.root.unpermitted(config, content.permits), unallowedIn(this.config()));
    const unallowed = lines.length === 0 ? [] : [unallowedText(lines, file)];
    const interfaces = without(this.#missingInterfaces(config), this.#missingInterfaces(this.config()));
    return { invalid, unallowed: [...unallowed, ...interfaces, ...this.#passwordRisks(content.document), ...lacking] };
  }

  /** Starts the groups. Rejects if one that this host's file lists cannot start. */
  async start(builder: GroupBuilder): Promise<void> {
    this.#builder = builder;
    // Logged first, because the start may fail for this very reason.
    for (const warning of shortages(this.#effective.config.groups, this.#limits))
      this.#options.log.warn({ warning }, 'configuration');
    await this.#inOrder(() => this.#apply(builder));
    const { file, groups } = this.#options;
    for (const { name } of file.started.config.groups) if (groups.failures.has(name)) throw groups.failures.get(name);
  }

  /** Applies the latest revision and the loaded file, after any earlier run has ended. */
  schedule(): void {
    const builder = this.#builder;
    if (builder === null || this.#isScheduled) return;
    this.#isScheduled = true;
    void this.#inOrder(async () => {
      // The caller may be in the middle of a step of the core.
      await Promise.resolve();
      this.#isScheduled = false;
      if (!this.#isClosed) await this.#apply(builder);
    }).catch((err: unknown) => this.#options.log.error({ err }, 'cannot apply the cluster configuration'));
  }

  /** Call when a group has formed, or its servers have changed. */
  noteMembers(): void {
    const count = this.#revision.document.groups.length;
    this.#cancelCollecting ??= this.#options.timers.after(count * COLLECTING_MS_PER_GROUP, () => {
      this.#cancelCollecting = null;
      this.schedule();
    });
  }

  /** Tells all hosts which revision runs here, and how the file differs from it. */
  report(): void {
    const { file, groups, reports, log } = this.#options;
    if (!this.#hasApplied) return;
    const failures = [...groups.failures].map(([name, error]) => [name, errorMessage(error)] as const);
    const ofFile = hostFindings({
      file,
      revision: this.#revision,
      members: this.members(),
      awaitingRestart: groups.awaitingRestart(),
      unusable: new Map([...this.#effective.unusable, ...failures]),
      unusableReceivers: this.#effective.unusableReceivers,
      unallowed: unallowedIn(this.config()),
      unresolved: this.#options.addresses.failures(),
    });
    const lacking = shortages(this.#effective.config.groups, this.#limits).map(
      (text) => ({ kind: 'limit-too-low', text }) as const,
    );
    const findings = [...lacking, ...this.#options.otherFindings(), ...this.#options.releases.findings(), ...ofFile];
    const admission = valueAt(file.loaded.data, ['monitor', 'admission']);
    const admitted = typeof admission === 'string' ? { admission } : {};
    const isNew = reports.publish({ revision: this.#revision.number, findings, ...admitted });
    this.#options.onReport();
    if (!isNew) return;
    for (const { kind, text } of findings) log.warn({ kind, warning: text }, 'configuration');
  }

  /** Resolves when no group is being started or stopped, and none will be. */
  close(): Promise<void> {
    this.#isClosed = true;
    this.#cancelCollecting?.();
    return this.#inOrder(() => Promise.resolve());
  }

  #sharing({ document, credentials }: Omit<Content, 'permits'>): Shared {
    const members = this.members();
    return {
      document: withMembers(document, members),
      credentials,
      hosts: members.hosts,
      formerHosts: this.#options.cluster.formerHosts(),
      formed: [...members.servers.keys()],
    };
  }

  #shadowed({ credentials }: Content): readonly string[] {
    const file = this.#options.file.running();
    return credentials
      .filter((each) => isShadowed(file, each))
      .map(
        ({ section, name, revision }) =>
          `${section}.${name}: ${file.path} has its ${section === 'groups' ? 'password' : 'URL'}, so that of revision ${revision} would be ignored; give none, or remove it there and run: systemctl reload quorated`,
      );
  }

  /** The interfaces that this host would need for virtual addresses, and does not have. */
  #missingInterfaces({ groups, address }: MonitorConfig): readonly string[] {
    return groups
      .filter((group) => assignsAddresses(group) && group.servers.some((each) => splitAddress(each).host === address))
      .flatMap(({ virtualAddresses, readerAddresses = [] }) => [...virtualAddresses, ...readerAddresses])
      .filter(({ interfaceName }) => !this.#options.hasInterface(interfaceName))
      .map(
        (each) => `there is no interface ${each.interfaceName} for ${each.address}; it needs that name on every host`,
      );
  }

  /** A new group takes the password of this host's entry, which is meant only for the servers listed there. */
  #passwordRisks(document: ClusterDocument): readonly string[] {
    const file = this.#options.file.running();
    const [ownEntry, known] = [ownEntries(file), new Set(this.#revision.document.groups.map(({ name }) => name))];
    return document.groups.flatMap((group) => {
      const entry = ownEntry(group);
      if (known.has(group.name) || entry?.['auth'] === undefined) return [];
      const listed = serversIn(sharedPartOf({ groups: [entry] }).groups[0]);
      const unlisted = serversIn(group).filter((server) => !listed.includes(server));
      if (unlisted.length === 0) return [];
      return `the password of ${group.name} would be sent to ${unlisted.join(', ')}, which ${file.path} does not list`;
    });
  }

  async #apply(builder: GroupBuilder): Promise<void> {
    const { cluster, groups, records, releases, onGroups, onReceivers, log } = this.#options;
    const revision = cluster.revision();
    const effective = this.effectiveWith(revision);
    await this.#options.root.present(revision.permits, effective.config, () => !this.#isClosed);
    const names = revision.document.groups.map(({ name }) => name);
    this.#limits = readResourceLimits();
    this.#neededDescriptors = resourcesFor(effective.config.groups).descriptors;
    onGroups(names);
    const { notifications } = effective.config;
    if (!isDeepStrictEqual(notifications, this.#effective.config.notifications)) onReceivers(notifications);
    const running = this.#revision.document.groups.map(({ name }) => groupKey(this.#revision, name));
    await releases.prepare(revision, this.#revision, [...running, ...records.keys()]);
    await groups.apply(effective, revision, builder);
    const keys = new Set([CLUSTER, ...names.map((name) => groupKey(revision, name))]);
    // Only the cluster removes a group. A file may just have omitted it.
    for (const key of revision.number > 0 ? records.keys() : [])
      if (!keys.has(key) && !releases.needs(key)) records.delete(key);
    releases.start(revision.number);
    if (revision.number !== this.#revision.number)
      log.info({ revision: revision.number }, 'cluster configuration applied');
    [this.#revision, this.#effective, this.#hasApplied] = [revision, effective, true];
    this.report();
  }
}

/** A group that has formed since can only have become usable. */
function isEquivalent({ shared, effective }: Combined, next: Shared): boolean {
  const formed = new Set(next.formed);
  return (
    (shared.formed ?? []).every((name) => formed.has(name)) &&
    [...effective.unusable.keys()].every((name) => !formed.has(name)) &&
    isDeepStrictEqual({ ...shared, formed }, { ...next, formed })
  );
}

function without(lines: readonly string[], others: readonly string[]): readonly string[] {
  const known = new Set(others);
  return lines.filter((line) => !known.has(line));
}
