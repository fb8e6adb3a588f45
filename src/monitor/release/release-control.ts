// Executes `ts release`: checks that the groups are at rest, removes them from the cluster configuration, and waits
// while each host releases its servers.

import { hostOf, monitorId, serverId, type GroupSnapshot, type ServerId } from '../../../sentinel/index.js';
import { isServing } from '../../api/group-status.js';
import type { ReleaseDocument, ReleasedServer, ReleaseRequest } from '../../api/release.js';
import type { Supervisor } from '../../api/supervisor.js';
import { mentionsGroup } from '../../config/cluster/changes.js';
import { retryOnConflict } from '../../config/cluster/conflicts.js';
import { virtualAddressText, type GroupConfig } from '../../config/config.js';
import { engineOf } from '../../engines/registry.js';
import { AppError } from '../../platform/errors.js';
import { pollUntil, type Timers } from '../../platform/timers.js';
import { NO_MAJORITY_HINT } from '../../texts/refusals.js';
import { awaitLateServers } from '../consequences.js';
import type { Releases } from './releases.js';

export interface ReleaseControlOptions {
  readonly supervisor: Pick<Supervisor, 'cluster' | 'groupNames' | 'snapshot'>;
  readonly settingsOf: (group: string) => GroupConfig | undefined;
  readonly releases: Pick<Releases, 'progress' | 'hasApplied'>;
  readonly timers: Timers;
}

/** Longer than the interval at which a host retries, so that a repeated command sees the effect of a repair. */
const WAIT_MS = 12_000;

export async function releaseGroups(options: ReleaseControlOptions, request: ReleaseRequest): Promise<ReleaseDocument> {
  const { supervisor, releases, timers } = options;
  const { revision, effects, warnings } = await retryOnConflict(() => removeGroups(options, request));
  const isAway = (server: ServerId): boolean =>
    supervisor.cluster
      .hosts()
      .some(({ monitor, is_live }) => !is_live && hostOf(monitorId(monitor)) === hostOf(server));
  const describe = () => {
    const progress = releases.progress();
    const withAbsence = (each: ReleasedServer): ReleasedServer =>
      !each.is_released && isAway(serverId(each.server)) ? { ...each, problem: AWAY } : each;
    return [...new Set([...effects.keys(), ...progress.keys()])]
      .filter((group) => (request.group ?? group) === group)
      .map((group) => ({
        group,
        effects: effects.get(group) ?? [],
        servers: progress.get(group)?.map(withAbsence) ?? [],
      }));
  };
  const unreleased = () => describe().flatMap(({ servers }) => servers.filter(({ is_released }) => !is_released));
  const isWorking = () => !releases.hasApplied(revision) || unreleased().some(({ problem }) => problem !== AWAY);
  if (!request.isDryRun) await pollUntil(timers, () => !isWorking(), { timeoutMs: WAIT_MS, everyMs: 50 });
  const done = releases.hasApplied(revision) && unreleased().length === 0 && (!request.isDryRun || effects.size === 0);
  return { done, groups: describe(), warnings };
}

const AWAY = 'its monitor is unreachable, and continues when it returns';

async function removeGroups({ supervisor, settingsOf, timers }: ReleaseControlOptions, request: ReleaseRequest) {
  const selected = request.group === null ? supervisor.groupNames() : [request.group];
  await Promise.all(selected.map((name) => awaitLateServers(() => supervisor.snapshot(name), timers)));
  const { revision, configuration, history, has_quorum } = supervisor.cluster.describe();
  const all = configuration.groups.map(({ name }) => name);
  const names = all.filter((name) => (request.group ?? name) === name);
  // A group that was released before is no error, so that the command can be repeated.
  if (request.group !== null && names.length === 0 && !mentionsGroup(history, request.group)) {
    const hint = all.length === 0 ? 'The cluster has no groups.' : `The groups are ${all.join(', ')}.`;
    throw new AppError('E_UNKNOWN_GROUP', `there is no group "${request.group}"`, { hint });
  }
  const running = names.map((name) => ({ name, config: settingsOf(name), snapshot: supervisor.snapshot(name) }));
  const effects = new Map(running.map(({ name, config, snapshot }) => [name, effectsOf(config, snapshot)]));
  if (names.length === 0) return { revision, effects, warnings: [] };
  const obstacles = running.flatMap(({ name, config, snapshot }) => {
    const obstacle = config === undefined || snapshot === undefined ? null : obstacleIn(config, snapshot);
    return obstacle === null ? [] : `${name} cannot be released now: ${obstacle}`;
  });
  if (obstacles.length > 0 && !request.isForced) {
    const remedy = has_quorum
      ? 'Repeat the command when ts status shows no problem. With --force, the other servers are released now, and the missing ones when they return.'
      : NO_MAJORITY_HINT;
    throw new AppError('E_NOT_READY', obstacles.join('\n'), { hint: `Nothing was changed. ${remedy}` });
  }
  const groups = configuration.groups.filter(({ name }) => !names.includes(name));
  const change = { ...request, isConfirmed: true, baseRevision: revision, configuration: { ...configuration, groups } };
  const applied = await supervisor.cluster.apply(change);
  return { revision: applied.revision, effects, warnings: [...obstacles, ...applied.warnings] };
}

/** Why a server of the group could not be released at once; null if all could. */
function obstacleIn({ engine, isWatched }: GroupConfig, snapshot: GroupSnapshot): string | null {
  const { version, phase, nextVoters, servers, monitors } = snapshot;
  if (isWatched || version === 0 || !('releaseEffects' in engineOf(engine))) return null;
  if (phase !== 'stable') return `a ${phase === 'switchover' ? phase : 'failover'} is in progress`;
  if (nextVoters !== null) return 'a change of its members is in progress';
  const absent = monitors.filter(({ monitor, isLive }) => !isLive && servers.some((s) => s.localMonitor === monitor));
  if (absent.length > 0)
    return `the monitor on ${absent.map(({ monitor }) => hostOf(monitor)).join(' and ')} is unreachable`;
  const failing = servers.filter((server) => !isServing(server) && !isMerelyNoted(server));
  if (failing.length === 0) return null;
  return failing.map(({ server }) => `${server} is unreachable or not healthy`).join(', and ');
}

/** A concern such as a changed password or a missing permission does not keep a server from its role. */
function isMerelyNoted({ status, role, isLinked, isSdown }: GroupSnapshot['servers'][number]): boolean {
  return status.kind === 'concern' && !isSdown && (role === 'master' || isLinked);
}

function effectsOf(config: GroupConfig | undefined, snapshot: GroupSnapshot | undefined): readonly string[] {
  if (config === undefined) return ['It is removed from the cluster configuration, and its servers are released.'];
  const kind = engineOf(config.engine);
  if (config.isWatched || kind.elects === 'servers') return ['Quorate stops watching it. Its servers are not changed.'];
  const addresses = [...config.virtualAddresses, ...(config.readerAddresses ?? [])].map(
    (each) => `The virtual address ${virtualAddressText(each)} is removed.`,
  );
  if (kind.guardsOnlyAddress === true) return ['Its servers keep running.', ...addresses];
  if (kind.releaseEffects === undefined) return ['Its master stops working, because it loses its lease.', ...addresses];
  const master = snapshot?.master ?? null;
  const roles = master === null ? 'The servers keep their roles' : `${master} stays master, and its replicas follow it`;
  return [
    `${roles}. Nothing fails over or is fenced any more.`,
    ...kind.releaseEffects(config.engineKeys),
    ...addresses,
  ];
}
