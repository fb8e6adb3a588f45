// Releases groups: checks that they are at rest, removes them from the cluster configuration, and waits while each host
// releases its servers.

import * as z from 'zod/mini';
import { hostOf, type GroupSnapshot } from '../../../../sentinel/index.js';
import type { ConfigChangeDocument } from '../../../api/config.js';
import { isServing } from '../../../api/group-status.js';
import { mentionsGroup } from '../../../config/cluster/changes.js';
import { virtualAddressText, type GroupConfig } from '../../../config/config.js';
import { engineOf } from '../../../engines/registry.js';
import { splitAddress } from '../../../platform/endpoint/host-port.js';
import { AppError } from '../../../platform/errors.js';
import { pollUntil } from '../../../platform/timers.js';
import { abridged } from '../../../texts/maintenance-text.js';
import { awaitLateServers } from '../../cluster/consequences.js';
import type { ReleasedServer } from '../../release/releases.js';
import { BRIEF_MS, defineKind } from './kind.js';
import type { Services } from './parts.js';
import type { Context } from './actions.js';

const argsSchema = z.object({
  /** Null for all groups. */
  group: z.nullable(z.string()),
  /** The revision that the operator has seen. A group that was added after it is not released. */
  revision: z.int(),
  by: z.string(),
  reason: z.string(),
  isForced: z.boolean(),
});
type Args = z.output<typeof argsSchema>;

/** Longer than the interval at which a host retries, so that a repeated command sees the effect of a repair. */
const WAIT = { timeoutMs: 12_000, everyMs: 50 };
const AWAY = 'its monitor is unreachable, and continues when it returns';

export const RELEASE = defineKind<Args>({
  role: 'admin',
  fields: ['group', 'reason', 'force'],
  args: argsSchema,
  async plan({ group = null, by, reason = '', force: isForced = false }, services) {
    const { supervisor, groups, timers } = services;
    const { revision, configuration, history } = supervisor.cluster.describe();
    const args = { group, revision, by, reason, isForced };
    const [all, names] = [configuration.groups.map(({ name }) => name), namesIn(services, args)];
    // A group that was released before is no error, so that the command can be repeated.
    if (group !== null && names.length === 0 && !mentionsGroup(history, group)) {
      const hint = all.length === 0 ? 'The cluster has no groups.' : `The groups are ${all.join(', ')}.`;
      throw new AppError('E_UNKNOWN_GROUP', `there is no group "${group}"`, { hint });
    }
    const title = `release ${group ?? 'all groups'}`;
    if (names.length === 0) {
      const open = progressOf(services, group).filter(({ isReleased, problem }) => !isReleased || problem !== null);
      return open.length === 0 ? 'Nothing to change.' : { title, args, lines: abridged(open.map(serverText)) };
    }
    await Promise.all(names.map((name) => awaitLateServers(() => supervisor.snapshot(name), timers)));
    const running = names.map((name) => ({ name, config: groups.settings(name), snapshot: supervisor.snapshot(name) }));
    const obstacles = obstaclesTo(services, args);
    if (obstacles.length > 0 && !isForced) {
      throw new AppError('E_NOT_READY', obstacles.join('\n'), {
        hint: 'Nothing was changed. Repeat the command when ts status shows no problem. With --force, the other servers are released now, and the missing ones when they return.',
      });
    }
    const { warnings } = await removeGroups(services, args, true);
    const lines = running.flatMap(({ name, config, snapshot }) => [
      `${name}:`,
      ...effectsOf(config, snapshot).map((effect) => `  ${effect}`),
    ]);
    const losses =
      warnings.length > 0 ? warnings : [`${names.join(', ')} would be removed from the cluster configuration`];
    return { title, args, lines, risks: obstacles, losses };
  },
  steps: (args) => [
    {
      title: 'Removing the groups from the cluster configuration',
      async run(context) {
        const { revision } = await context.retry(() => {
          const obstacles = args.isForced ? [] : obstaclesTo(context, args);
          if (obstacles.length > 0) throw new AppError('E_NOT_READY', obstacles.join('\n'));
          return removeGroups(context, args, false);
        }, BRIEF_MS);
        await context.waitFor(() => (context.releases.hasApplied(revision) ? null : 'the groups are being stopped'));
        context.amend({ revision });
      },
      leaves: 'The groups may have been removed: see ts config show.',
    },
    {
      title: 'Releasing the servers',
      run: (context) => awaitServers(context, args),
      leaves: 'The monitors keep trying. Fix the causes, and repeat the command before you remove Quorate.',
    },
  ],
});

function namesIn({ supervisor }: Services, { group, revision }: Args): readonly string[] {
  const { configuration, history } = supervisor.cluster.describe();
  const later = history.filter((entry) => entry.revision > revision).flatMap(({ changes }) => changes);
  const isNew = (name: string) =>
    later.some(({ path, before }) => path.join() === `groups,${name}` && before === undefined);
  return configuration.groups.map(({ name }) => name).filter((name) => (group ?? name) === name && !isNew(name));
}

function obstaclesTo(services: Services, args: Args): readonly string[] {
  return namesIn(services, args).flatMap((name) => {
    const [config, snapshot] = [services.groups.settings(name), services.supervisor.snapshot(name)];
    const obstacle = config === undefined || snapshot === undefined ? null : obstacleIn(config, snapshot);
    return obstacle === null ? [] : `${name} cannot be released now: ${obstacle}`;
  });
}

function removeGroups(services: Services, args: Args, isDryRun: boolean): Promise<ConfigChangeDocument> {
  const { cluster } = services.supervisor;
  const [{ revision: baseRevision, configuration }, names] = [cluster.describe(), namesIn(services, args)];
  const groups = configuration.groups.filter(({ name }) => !names.includes(name));
  const { by, reason, isForced } = args;
  return cluster.apply({
    by,
    reason,
    isForced,
    confirmation: true,
    isDryRun,
    baseRevision,
    configuration: { ...configuration, groups },
  });
}

async function awaitServers(context: Context, { group, revision }: Args): Promise<void> {
  const { releases, timers, signal, say } = context;
  const unreleased = () => progressOf(context, group).filter(({ isReleased }) => !isReleased);
  const isOver = () => releases.hasApplied(revision) && unreleased().every(({ problem }) => problem === AWAY);
  await pollUntil(timers, () => signal.aborted || isOver(), WAIT);
  const servers = progressOf(context, group);
  const troubled = servers.filter(({ isReleased, problem }) => !isReleased || problem !== null);
  for (const line of abridged([...troubled, ...servers.filter((each) => !troubled.includes(each))].map(serverText)))
    say(line);
  if (troubled.length > 0 || !releases.hasApplied(revision))
    throw new AppError(
      'E_NOT_READY',
      unreleased().length > 0 ? 'not all servers are released yet' : 'some servers need your attention',
    );
  say(`Quorate no longer manages ${group ?? 'any group'}.`);
}

function progressOf({ releases, supervisor }: Services, selected: string | null) {
  const away = supervisor.cluster
    .hosts()
    .flatMap(({ monitor, is_live }) => (is_live ? [] : splitAddress(monitor).host));
  return [...releases.progress()]
    .filter(([group]) => (selected ?? group) === group)
    .flatMap(([group, servers]) =>
      servers.map((each) => ({
        group,
        ...each,
        ...(!each.isReleased && away.includes(hostOf(each.server)) && { problem: AWAY }),
      })),
    );
}

function serverText({ group, server, isReleased, problem }: ReleasedServer & { readonly group: string }): string {
  const state = `${group}: ${server} is ${isReleased ? 'released' : 'not released yet'}`;
  return problem === null
    ? `${state}.`
    : `${state}${isReleased ? ', but' : ':'} ${problem.replace(`${server} `, 'it ')}`;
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
