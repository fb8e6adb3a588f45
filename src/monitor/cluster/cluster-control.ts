// Executes an operator's changes of the cluster configuration and of the hosts. A change is validated on every
// reachable host before it is stored, and is stored as a whole or not at all.

import { basename } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import {
  hostOf,
  monitorId,
  type Change,
  type GroupSnapshot,
  type MonitorId,
  type Outcome,
  type ProbeResult,
  type ServerId,
} from '../../../sentinel/index.js';
import type {
  AccessRequest,
  ConfigChangeDocument,
  ConfigDocument,
  ConfigRequest,
  HostChange,
  HostFinding,
  RevisionRequest,
} from '../../api/config.js';
import { operationText, type OperationDocument } from '../../api/operation.js';
import { upgradeProgress, type UpgradeDocument, type UpgradeHost } from '../../api/upgrade.js';
import type { LinkFailure } from '../../net/peers/peer.js';
import type { ClusterControl } from '../../api/supervisor.js';
import type { AccessPolicy } from '../../config/cluster/access.js';
import { completed, mergeFile, withAdditions } from '../../config/cluster/applied-files.js';
import { differences, differenceText, type Difference } from '../../config/cluster/changes.js';
import { retryOnConflict } from '../../config/cluster/conflicts.js';
import { serversIn, sharedPartOf, type ClusterDocument, type Named } from '../../config/file/document.js';
import type { Effective } from '../../config/cluster/effective.js';
import {
  hostsKept,
  readPartial,
  readProposal,
  refuse,
  withMembers,
  type Members,
} from '../../config/cluster/proposal.js';
import {
  nextAccessRevision,
  nextLevelRevision,
  nextRevision,
  type Content,
  type Revision,
} from '../../config/cluster/revision.js';
import {
  givenCredentialSchema,
  withCredential,
  withoutAdded,
  type GivenCredential,
} from '../../config/cluster/stored-credentials.js';
import type { GroupConfig, MonitorConfig } from '../../config/config.js';
import { withPermit } from '../../config/permits.js';
import { parseJson } from '../../platform/json.js';
import { managedByHelm } from '../../texts/pod-text.js';
import { AppError } from '../../platform/errors.js';
import { pollUntil, type Timers } from '../../platform/timers.js';
import { countText } from '../../platform/values/measure-text.js';
import { isoTime } from '../../platform/values/times.js';
import { answerOf, evenText, NO_MAJORITY_HINT, type Answer } from '../../texts/refusals.js';
import { UNDECIDED, type Cluster } from './cluster.js';
import type { Credentials } from '../host/credentials.js';
import { discoverGroup } from './discovery.js';
import type { TrackedFile } from './host-file.js';
import type { HostReports } from './host-reports.js';
import { RemovalPauses } from './removal-pauses.js';
import {
  additionRisks,
  awaitLateServers,
  changeLosses,
  changeRisks,
  departureRisks,
  loginRisks,
  requireConsent,
  type Consequences,
} from './consequences.js';
import { compareAddresses } from '../../platform/endpoint/address-order.js';
import { isHostName, joinAddress, splitAddress } from '../../platform/endpoint/host-port.js';
import { addressesOf, type Resolver, type Resolving } from '../../platform/endpoint/resolver.js';

/** What this monitor knows and runs. */
export interface Local {
  members(): Members;
  /** The configuration in force. */
  config(): MonitorConfig;
  effectiveWith(content: Content): Effective;
  /** The shared keys of the group's entry in this host's file. */
  entryOf(group: Named): Named | undefined;
  /** The problems that the document has on this host and the one in force does not. */
  problemsWith(content: Content): {
    readonly invalid: readonly string[];
    readonly unallowed: readonly string[];
  };
  snapshot(group: string): GroupSnapshot | undefined;
  hasPause(group: string): boolean;
  request(group: string, change: Change): Promise<Answer>;
  /** Probes the servers of a group that is not running. Empty if only their local monitors could. */
  probe(config: MonitorConfig, group: GroupConfig): Promise<ReadonlyMap<ServerId, ProbeResult>>;
  nameOf(monitor: MonitorId): string | null;
  buildOf(monitor: MonitorId): Pick<UpgradeHost, 'version' | 'oldest_level' | 'newest_level' | 'protocol'>;
  /** Why a monitor that is running has no link. */
  refusalOf(monitor: MonitorId): LinkFailure | null;
}

export interface ClusterControllerOptions extends Resolving {
  readonly cluster: Cluster;
  readonly reports: HostReports;
  readonly local: Local;
  /** The operations that have not ended. */
  readonly pendingOperations: () => readonly OperationDocument[];
  readonly file: Pick<TrackedFile, 'loaded'>;
  readonly credentials: Pick<Credentials, 'publicKey' | 'unseal'>;
  readonly timers: Timers;
  readonly nowUnixMs: () => number;
}

/** How long the response waits for the hosts to apply a revision. */
const APPLY = { timeoutMs: 5000, everyMs: 5 };

export class ClusterController implements ClusterControl {
  readonly #options: ClusterControllerOptions;
  readonly #pauses: RemovalPauses;

  constructor(options: ClusterControllerOptions) {
    this.#options = options;
    this.#pauses = new RemovalPauses(options);
  }

  close(): void {
    this.#pauses.close();
  }

  hosts(): ConfigDocument['hosts'] {
    const { cluster, reports, local } = this.#options;
    return cluster.snapshot().monitors.map(({ monitor, isLive }) => ({
      monitor,
      name: local.nameOf(monitor),
      is_live: isLive,
      revision: reports.revisionOf(monitor),
      findings: isLive ? (reports.latest.of(monitor)?.findings ?? []) : [],
    }));
  }

  describe(): ConfigDocument {
    const { cluster, local } = this.#options;
    const { number, document, history } = this.#current();
    const { self, hasQuorum } = cluster.snapshot();
    const configuration = { hosts: local.members().hosts.toSorted(), ...document };
    const { publicKey } = this.#options.credentials;
    return {
      monitor: self,
      revision: number,
      has_quorum: hasQuorum,
      public_key: publicKey,
      configuration,
      hosts: this.hosts(),
      history,
    };
  }

  apply(request: ConfigRequest): Promise<ConfigChangeDocument> {
    const isInPod = this.#options.local.config().kubernetes !== undefined;
    return isInPod ? Promise.reject(managedByHelm()) : this.replace(request);
  }

  /** Like `apply`, whoever manages the configuration. */
  async replace(request: ConfigRequest): Promise<ConfigChangeDocument> {
    await this.requireQuorum();
    const current = this.#current();
    if (request.baseRevision !== current.number) throw conflict(request.baseRevision, current);
    const { next, ...ofFile } = this.#proposed(current, request);
    const changes = next.history.at(-1)?.changes ?? [];
    const unchanged = { done: !request.isDryRun, revision: current.number, changes, warnings: [], ...ofFile };
    const isSame = isDeepStrictEqual([next.origins, next.permits], [current.origins, current.permits]);
    if (changes.length === 0 && isSame)
      return { ...unchanged, text: `Nothing to change: revision ${current.number} stays in force.` };
    requireIdle(groupsMissing('after', changes), this.#options.pendingOperations());
    const warnings = requireConsent(await this.#consequencesOf(next, changes), request);
    if (request.isDryRun) return { ...unchanged, warnings, text: `This would become revision ${next.number}.` };
    const { servers } = this.#options.local.members();
    const led = groupsMissing('after', changes).filter((name) => servers.has(name));
    await this.#store(next, led, request.isForced);
    const inForce = `${changes.length === 0 ? 'No setting has changed. ' : ''}${await this.#awaitHosts(next.number)}`;
    const text = [inForce, ...led.map(leftoverText), ...this.#unformed(changes), ...this.#remainingWork()].join('\n');
    return { ...unchanged, revision: next.number, warnings, text };
  }

  /** For a rotation. Does nothing unless the cluster holds another password for the group. */
  storePassword(group: string, password: string): Promise<void> {
    return retryOnConflict(async () => {
      const current = this.#current();
      const credentials = current.credentials.map((each) =>
        each.section === 'groups' && each.name === group && each.password !== password ? { ...each, password } : each,
      );
      if (isDeepStrictEqual(credentials, current.credentials)) return;
      const author = { at: isoTime(this.#options.nowUnixMs()), by: 'quorate', reason: 'password rotation' };
      await this.#store(nextRevision(current, { document: current.document, credentials }, author), [], false);
    });
  }

  departureRisks(group: string, host: string): readonly string[] {
    const { local } = this.#options;
    const [snapshot, config] = [local.snapshot(group), local.config().groups.find(({ name }) => name === group)];
    return snapshot === undefined || config === undefined ? [] : departureRisks(snapshot, config, host);
  }

  access(): AccessPolicy {
    return this.#options.cluster.access();
  }

  changeAccess(request: AccessRequest): Promise<ConfigChangeDocument> {
    return retryOnConflict(() => this.#changeAccess(request));
  }

  async #changeAccess(request: AccessRequest): Promise<ConfigChangeDocument> {
    const { change, by, reason, isDryRun } = request;
    await this.requireQuorum();
    const current = this.#current();
    // Otherwise this host's file would become the first revision, even if it lists no groups.
    if (current.number === 0) {
      throw new AppError('E_NO_QUORUM', 'the cluster has not stored a configuration yet', {
        hint: 'Nothing was changed. Try again when ts config history lists a revision, or first add a group.',
      });
    }
    const next = nextAccessRevision(current, change, { at: isoTime(this.#options.nowUnixMs()), by, reason });
    const changes = next.history.at(-1)?.changes ?? [];
    const unchanged = { done: !isDryRun, revision: current.number, changes, warnings: [] };
    if (changes.length === 0)
      return { ...unchanged, text: `Nothing to change: revision ${current.number} stays in force.` };
    if (isDryRun) return { ...unchanged, text: `This would become revision ${next.number}.` };
    await this.#store(next, [], false);
    return { ...unchanged, revision: next.number, text: await this.#awaitHosts(next.number) };
  }

  describeUpgrade(): UpgradeDocument {
    const { cluster, local } = this.#options;
    const { self, monitors } = cluster.snapshot();
    const hosts = monitors
      .toSorted((a, b) => compareAddresses(a.monitor, b.monitor))
      .map(({ monitor, isLive, muted }) => ({
        host: hostOf(monitor),
        name: local.nameOf(monitor) ?? hostOf(monitor),
        is_voting: isLive && muted === null,
        ...local.buildOf(monitor),
      }));
    return { monitor: self, feature_level: cluster.level(), ...upgradeProgress(cluster.level(), hosts), hosts };
  }

  finishUpgrade(request: RevisionRequest): Promise<ConfigChangeDocument> {
    return retryOnConflict(() => this.#finishUpgrade(request));
  }

  async #finishUpgrade({ by, reason, isDryRun }: RevisionRequest): Promise<ConfigChangeDocument> {
    await this.requireQuorum();
    const [current, { state, next_level: level, text }] = [this.#current(), this.describeUpgrade()];
    const unchanged = { done: !isDryRun, revision: current.number, changes: [], warnings: [] };
    if (state === 'complete') return { ...unchanged, text: `Nothing to change. ${text}` };
    if (level === null)
      throw new AppError('E_NOT_READY', 'the upgrade cannot be finished yet', { hint: `Nothing was changed. ${text}` });
    const next = nextLevelRevision(current, level, { at: isoTime(this.#options.nowUnixMs()), by, reason });
    const result = { ...unchanged, changes: next.history.at(-1)?.changes ?? [] };
    const effect = `Versions without feature level ${level} ${isDryRun ? 'could' : 'can'} no longer run in this cluster.`;
    if (isDryRun) return { ...result, text: `This would become revision ${next.number}. ${effect}` };
    await this.#store(next, [], false);
    return { ...result, revision: next.number, text: `${await this.#awaitHosts(next.number)} ${effect}` };
  }

  discover(name: string, master: string): Promise<Named> {
    const { local, resolver } = this.#options;
    const named = (server: string): string => {
      const { host: address, port } = splitAddress(server);
      const names = local
        .members()
        .hosts.map((monitor) => splitAddress(monitor).host)
        .filter(isHostName);
      return joinAddress(names.find((each) => addressesOf(each, resolver).includes(address)) ?? address, port);
    };
    return discoverGroup({ ...local, named }, this.#current().document, { name, master });
  }

  async changeHosts(change: HostChange): Promise<Answer> {
    const { cluster, local } = this.#options;
    if (change.kind === 'reset') return this.#answer(await cluster.request(change));
    await cluster.awaitFounding();
    const { kind, monitor } = change;
    if (kind === 'add') await requireResolvable(monitor, this.#options.resolver);
    if (kind === 'add') return this.#answer(await cluster.request({ kind, monitor, server: null, before: null }));
    if (!cluster.hosts().includes(monitor))
      return { isDone: true, text: `${hostOf(monitor)} is not a host of the cluster.` };
    const voting = local
      .config()
      .groups.filter(
        ({ name, isWatched }) => !isWatched && local.snapshot(name)?.monitors.some((each) => each.monitor === monitor),
      );
    if (voting.length === 0) return this.#answer(await cluster.request({ kind, monitor, server: null }));
    const names = voting.map(({ name }) => name).join(', ');
    return {
      isDone: false,
      code: 'E_NOT_ELIGIBLE',
      text: `${hostOf(monitor)} still votes in ${names}; run: ts remove host ${hostOf(monitor)}`,
    };
  }

  /** A voter of a group must be a host of the cluster, or it would not receive the group's settings. */
  async addToGroup(group: string, change: Extract<Change, { kind: 'add' }>): Promise<Answer> {
    const { cluster, local } = this.#options;
    const { monitor } = change;
    await requireResolvable(change.server, this.#options.resolver);
    const isLed = local.config().groups.some(({ name, isWatched }) => name === group && !isWatched);
    if (monitor === null || !isLed || cluster.hosts().includes(monitor)) return local.request(group, change);
    const joined = await this.changeHosts({ kind: 'add', monitor });
    if (!joined.isDone) return joined;
    const answer = await local.request(group, change);
    if (!answer.isDone && answer.code !== 'E_TIMEOUT') await this.changeHosts({ kind: 'remove', monitor });
    return answer;
  }

  /** The revision that the request asks for. Throws AppError E_CONFIG, E_USAGE or E_UNAUTHORIZED. */
  #proposed(current: Revision, request: ConfigRequest): { readonly next: Revision; kept?: readonly Difference[] } {
    const { configuration, file, by, reason } = request;
    const [members, author] = [this.#options.local.members(), { at: isoTime(this.#options.nowUnixMs()), by, reason }];
    if (file === undefined) {
      const document = readProposal(configuration, current.document, members);
      const next = nextRevision(current, this.#contentWith(document, current, request), author);
      const { path, written } = this.#options.file.loaded;
      const own = { name: basename(path), document: sharedPartOf(written) };
      return { next: { ...next, origins: withAdditions(next.origins, next.history.at(-1)?.changes ?? [], own) } };
    }
    const partial = readPartial(configuration, (data) => completed(data, current.document));
    const { document, origins, kept } = mergeFile(current.document, current.origins, { ...file, document: partial });
    const content = this.#contentWith(readProposal(document, current.document, members), current, request);
    return {
      next: nextRevision(current, { ...content, origins }, author),
      kept: [...hostsKept(configuration, members), ...kept],
    };
  }

  #contentWith(
    document: ClusterDocument,
    current: Revision,
    { credential, permit, isRollback, isDryRun }: ConfigRequest,
  ): Content {
    const kept =
      isRollback === true
        ? current.credentials
        : withoutAdded(current.credentials, differences(current.document, document));
    const [revision, file] = [current.number + 1, this.#options.file.loaded];
    return {
      document,
      credentials:
        credential === undefined ? kept : withCredential(kept, this.#unseal(credential), { document, revision }),
      permits:
        permit === undefined ? current.permits : withPermit({ ...current, document }, permit, { file, isDryRun }),
    };
  }

  #unseal(sealed: string): GivenCredential {
    const text = this.#options.credentials.unseal(sealed);
    if (text === null) {
      throw new AppError('E_UNAUTHORIZED', 'the credential was not encrypted with the secret of this monitor', {
        hint: 'Nothing was changed. Repeat the command as root on a host of the cluster.',
      });
    }
    const { data } = givenCredentialSchema.safeParse(parseJson(text));
    if (data === undefined) throw new AppError('E_USAGE', 'a password or URL must have 1 to 4096 characters');
    return data;
  }

  /** The names of new servers that do not resolve, which are usually typing errors. */
  async #unresolved(document: ClusterDocument): Promise<readonly string[]> {
    const hostsOf = ({ groups }: ClusterDocument) =>
      groups.flatMap(serversIn).map((server) => splitAddress(server).host);
    const known = new Set(hostsOf(this.#current().document));
    const checks = [...new Set(hostsOf(document))]
      .filter((host) => !known.has(host))
      .map(async (host) =>
        (await this.#options.resolver?.find(host)) === null ? [`the name ${host} does not resolve`] : [],
      );
    return (await Promise.all(checks)).flat();
  }

  #current(): Revision {
    const { cluster, local } = this.#options;
    const revision = cluster.revision();
    return { ...revision, document: withMembers(revision.document, local.members()) };
  }

  /** Rejects with AppError E_NO_QUORUM or E_NOT_MEMBER unless this host can change the cluster's register. */
  async requireQuorum(): Promise<void> {
    await this.#options.cluster.awaitFounding();
    const { self, monitors, hasQuorum, version } = this.#options.cluster.snapshot();
    const voters = monitors.map(({ monitor }) => monitor);
    if (!this.#options.cluster.hosts().includes(self))
      throw errorOf({ kind: 'notMember', monitor: self, group: 'the cluster', voters });
    if (hasQuorum && version > 0) return;
    const absent = monitors
      .filter(({ isLive, muted }) => !isLive || muted !== null)
      .map(({ monitor }) => this.#nameOf(monitor));
    const missing = absent.length === 0 ? '' : `; ${absent.join(', ')} cannot vote`;
    throw new AppError(
      'E_NO_QUORUM',
      `${version > 0 ? 'a change needs a majority of the hosts' : 'the cluster has not formed yet'}${missing}`,
      {
        hint: `Nothing was changed. ${version > 0 ? NO_MAJORITY_HINT : 'Start the missing monitors or repair the network, and try again.'}`,
      },
    );
  }

  /** Throws E_CONFIG if the document is invalid. A host that is away is not asked. */
  async #consequencesOf(next: Revision, changes: readonly Difference[]): Promise<Consequences> {
    const { cluster, reports, local } = this.#options;
    const content = { document: next.document, credentials: next.credentials, permits: next.permits };
    // Not the running configuration, which may be a revision behind.
    const before = local.effectiveWith(this.#current()).config;
    const { invalid, unallowed } = local.problemsWith(content);
    refuse(invalid);
    const after = local.effectiveWith(content).config;
    const ofHosts = cluster.snapshot().monitors.map(async ({ monitor, isSelf, isLive }) => {
      const problems = isSelf ? unallowed : isLive ? await reports.check(monitor, content).catch(() => []) : [];
      return problems.map((problem) => `${this.#nameOf(monitor)}: ${problem}`);
    });
    const byName = [before, after].map(({ groups }) => new Map(groups.map((group) => [group.name, group])));
    const losses: string[] = [];
    const ofPasswords = changes.flatMap(({ path: [kind, section, name] }) =>
      kind === 'credentials' && section === 'groups' ? (name ?? []) : [],
    );
    const changed = new Set([...groupChanges(changes).map(({ path }) => path[1] ?? ''), ...ofPasswords]);
    const ofGroups = [...changed].map(async (name) => {
      const [old, wanted] = byName.map((groups) => groups.get(name));
      if (wanted !== undefined) await awaitLateServers(() => local.snapshot(name), this.#options.timers);
      const snapshot = local.snapshot(name);
      if (old === undefined || snapshot === undefined) {
        if (wanted === undefined)
          return [`${name}: it does not run on this host, so the effect of the change is unknown`];
        return additionRisks(wanted, await local.probe(after, wanted));
      }
      losses.push(...changeLosses(snapshot, old, wanted));
      const isTried = wanted !== undefined && ofPasswords.includes(name);
      return [
        ...changeRisks(snapshot, old, wanted),
        ...(isTried ? loginRisks(wanted, await local.probe(after, wanted)) : []),
      ];
    });
    return { risks: (await Promise.all([this.#unresolved(next.document), ...ofHosts, ...ofGroups])).flat(), losses };
  }

  /** `removed`: the led groups that the revision removes. */
  async #store(next: Revision, removed: readonly string[], isForced: boolean): Promise<void> {
    const { cluster, local } = this.#options;
    const running = removed.filter((name) => local.snapshot(name) !== undefined);
    const answers = await Promise.all(running.map((name) => this.#pauses.pause(name, next.number)));
    for (const [index, answer] of answers.entries()) {
      if (answer.isDone || isForced) continue;
      const message = `the failovers of ${running[index]} cannot be paused for its removal: ${answer.text}`;
      throw new AppError(answer.code, message, {
        hint: 'Nothing was changed. With --force the group is removed anyway, and may be left without a master.',
      });
    }
    const outcome = await cluster.store(next);
    if (outcome.kind === 'stored') return;
    if (UNDECIDED.includes(outcome.kind)) {
      throw new AppError('E_TIMEOUT', 'the majority was lost while the change was being stored', {
        hint: 'It takes effect on all hosts or on none. When the majority is back, see: ts config history',
      });
    }
    if (running.length > 0) await this.#pauses.check();
    throw outcome.kind === 'revisionConflict' ? conflict(next.number - 1, this.#current()) : errorOf(outcome);
  }

  async #awaitHosts(revision: number): Promise<string> {
    const live = this.#options.cluster.snapshot().monitors.flatMap(({ monitor, isLive }) => (isLive ? monitor : []));
    const { reports, timers } = this.#options;
    await pollUntil(timers, () => live.every((host) => (reports.revisionOf(host) ?? 0) >= revision), APPLY);
    const hosts = this.hosts();
    const behind = hosts.filter((host) => (host.revision ?? 0) < revision).map(({ monitor }) => this.#nameOf(monitor));
    if (behind.length === 0)
      return `Revision ${revision} is in force on ${hosts.length === 1 ? 'the host' : `all ${hosts.length} hosts`}.`;
    return `Revision ${revision} is in force on ${hosts.length - behind.length} of ${hosts.length} hosts; ${behind.join(', ')} will catch up automatically.`;
  }

  /** A monitor without a group state votes only after it has heard from a majority, not counting itself. */
  #unformed(changes: readonly Difference[]): readonly string[] {
    const { cluster, local } = this.#options;
    const { monitors, majority } = cluster.snapshot();
    const absent = monitors.filter(({ isLive }) => !isLive).map(({ monitor }) => this.#nameOf(monitor));
    if (absent.length === 0 || monitors.length - absent.length > majority) return [];
    const changed = new Set(changes.map(({ path }) => path[1]));
    return local
      .config()
      .groups.filter(({ name, isWatched }) => !isWatched && changed.has(name))
      .filter(({ name }) => local.snapshot(name)?.version === 0)
      .map(({ name }) => `${name} cannot fail over until it has formed. Start the monitor on ${absent.join(' or ')}.`);
  }

  /** What keeps a host from running with the settings in force. */
  #remainingWork(): readonly string[] {
    return this.hosts().flatMap(({ monitor, findings }) =>
      findings.filter(({ kind }) => BLOCKING.includes(kind)).map(({ text }) => `On ${this.#nameOf(monitor)}, ${text}`),
    );
  }

  #answer(outcome: Outcome): Answer {
    if (outcome.kind === 'noMaster')
      return { isDone: false, code: 'E_NO_QUORUM', text: 'the cluster has not formed yet; start all its monitors' };
    const refusal = outcome.kind === 'newMonitorSilent' ? this.#options.local.refusalOf(outcome.monitor) : null;
    if (refusal !== null) {
      const text = `the link to the new host is refused: ${refusal.problem}. To fix this, ${refusal.hint}`;
      return { isDone: false, code: 'E_NOT_READY', text };
    }
    if (outcome.kind === 'notMember') return answerOf({ ...outcome, group: 'the cluster' });
    if (outcome.kind !== 'membersSet' && outcome.kind !== 'memberSettled') return answerOf(outcome);
    const hosts = this.#options.cluster.hosts();
    const text = `The cluster has ${countText(hosts.length, 'host')}: ${hosts.map(hostOf).join(', ')}.`;
    return { isDone: true, text: [text, evenText(hosts.length, 'cluster') ?? []].flat().join(' ') };
  }

  #nameOf(monitor: string): string {
    const id = monitorId(monitor);
    const name = this.#options.local.nameOf(id);
    return name === null || name === hostOf(id) ? hostOf(id) : `${name} (${hostOf(id)})`;
  }
}

const BLOCKING: readonly HostFinding['kind'][] = [
  'group-unusable',
  'receiver-unusable',
  'not-allowed',
  'limit-too-low',
  'restart-pending',
];

/** An operation could not undo its work in a group that is gone, and would take a later group of that name for its own. */
function requireIdle(removed: readonly string[], operations: readonly OperationDocument[]): void {
  const operation = operations.find(({ group }) => group !== null && removed.includes(group));
  if (operation === undefined) return;
  throw new AppError('E_LOCKED', `${operation.group} cannot be removed before ${operationText(operation)} has ended`, {
    hint: `Nothing was changed. To stop it: ts operation cancel ${operation.id}`,
  });
}

function leftoverText(group: string): string {
  return `The hosts release the servers of ${group}, which no longer fail over. To see the result, run: ts release --group ${group}`;
}

function groupChanges(changes: readonly Difference[]): readonly Difference[] {
  return changes.filter(({ path }) => path[0] === 'groups');
}

/** The groups that do not exist `before` the changes, or `after` them. */
function groupsMissing(side: 'before' | 'after', changes: readonly Difference[]): readonly string[] {
  return groupChanges(changes).flatMap(({ path: [, name, ...keys], [side]: value }) =>
    keys.length === 0 && value === undefined ? (name ?? []) : [],
  );
}

function conflict(base: number, { number, history }: Revision): AppError {
  const since = history.filter(({ revision }) => revision > base);
  const lines = since.flatMap(({ revision, by, changes }) => [
    `revision ${revision}, by ${by}:`,
    ...changes.map((each) => `  ${differenceText(each)}`),
  ]);
  return new AppError('E_CONFLICT', `the change is based on revision ${base}, but revision ${number} is in force`, {
    hint: [...lines, 'Nothing was changed.'].join('\n'),
  });
}

function errorOf(outcome: Outcome): AppError {
  const answer = answerOf(outcome);
  return new AppError(answer.isDone ? 'E_INTERNAL' : answer.code, answer.text, { hint: 'Nothing was changed.' });
}

async function requireResolvable(member: string | null, resolver: Resolver | undefined): Promise<void> {
  const host = member === null ? null : splitAddress(member).host;
  if (host === null || (await resolver?.find(host)) !== null) return;
  throw new AppError('E_HOST_NAME', `the name ${host} does not resolve`, {
    hint: `Check its spelling, or add it to DNS or to /etc/hosts on every host. Test with: getent ahosts ${host}`,
  });
}
