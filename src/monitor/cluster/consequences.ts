// Judges a change before it is made. A risk stops writes or ends a guarantee, and needs `--force`. A loss weakens
// durability, fencing or backups, or discards data, and needs a confirmation. Each is one sentence.

import { isDeepStrictEqual } from 'node:util';
import {
  hostOf,
  votesNeeded,
  type GroupSnapshot,
  type PreviewedChange,
  type ProbeResult,
  type ServerId,
} from '../../../sentinel/index.js';
import { questionDigest, type Consent } from '../../api/consent.js';
import { isServing } from '../../api/group-status.js';
import { GUARANTEE_TITLES, type Guarantee } from '../../api/guarantee.js';
import type { Supervisor } from '../../api/supervisor.js';
import { virtualAddressText, type GroupConfig } from '../../config/config.js';
import { DEFAULT_BACKUP_SETTINGS } from '../../config/file/schema.js';
import { minServers } from '../../config/min-servers.js';
import type { MasterChange } from '../../engines/contract/engine.js';
import { engineOf } from '../../engines/registry.js';
import { AppError } from '../../platform/errors.js';
import { pollUntil, type Timers } from '../../platform/timers.js';
import { countText } from '../../platform/values/measure-text.js';
import { retentionOf } from '../jobs/backup-policy.js';

export interface Consequences {
  readonly risks: readonly string[];
  readonly losses: readonly string[];
}

/** Rejects with E_UNCONFIRMED if the change is a switchover that would lose more than the operator has confirmed. */
export type Judge = (group: string, change: PreviewedChange) => Promise<void>;

/**
 * Returns all consequences. Any loss needs the role admin. A dry run needs no confirmation.
 * @param details further lines for the question, such as the plan of an operation
 * @throws AppError E_UNAUTHORIZED, or E_UNSAFE or E_UNCONFIRMED with one line for each
 */
export function requireConsent(
  { risks, losses }: Consequences,
  consent: Consent,
  details: readonly string[] = [],
): readonly string[] {
  const { confirmation, isForced, isDryRun } = consent;
  const question = [...losses, ...details].join('\n');
  const isConfirmed = confirmation === true || confirmation === questionDigest(question);
  const isUnconfirmed = losses.length > 0 && !isConfirmed && !isDryRun;
  if (losses.length > 0 && !isDryRun) consent.requireAdmin?.();
  if (risks.length > 0 && !isForced) {
    throw new AppError('E_UNSAFE', [...risks, ...losses].join('\n'), {
      hint: `Nothing was changed. To accept this, repeat the command with --force${isUnconfirmed ? ' --yes' : ''}.`,
    });
  }
  if (!isUnconfirmed) return [...risks, ...losses];
  throw new AppError('E_UNCONFIRMED', question, {
    hint: 'Nothing was changed. To confirm this, repeat the command with --yes.',
  });
}

/** What replication would not carry over, such as slots and unlogged tables. Empty unless the change is a switchover. */
export async function switchoverLosses(
  supervisor: Pick<Supervisor, 'preview' | 'cautions'>,
  group: string,
  change: PreviewedChange,
): Promise<readonly string[]> {
  const preview = supervisor.preview(group, change);
  return preview.kind === 'switchover' ? lossesIn(supervisor, group, { from: preview.former, to: preview.master }) : [];
}

/** Without a former master, the result is what a restart of the server loses. */
export async function lossesIn(
  supervisor: Pick<Supervisor, 'cautions'>,
  group: string,
  change: MasterChange,
): Promise<readonly string[]> {
  const cautions = await supervisor.cautions(group, change);
  return cautions.flatMap(({ isLoss, text }) => (isLoss ? `${group}: ${text}` : []));
}

const SUSPICION_TIMEOUT_MS = 2000;

/** One late response makes a server suspect. That should not refuse a change, so wait briefly for the response. */
export async function awaitLateServers(snapshot: () => GroupSnapshot | undefined, timers: Timers): Promise<void> {
  const isLate = () =>
    snapshot()?.servers.some(({ status }) => status.kind === 'suspect' && status.evidence === 'silent');
  await pollUntil(timers, () => isLate() !== true, { timeoutMs: SUSPICION_TIMEOUT_MS, everyMs: 50 });
}

/** For a led group that is running. `after` is undefined if the group is removed. */
export function changeRisks(
  snapshot: GroupSnapshot,
  before: GroupConfig,
  after: GroupConfig | undefined,
): readonly string[] {
  if (before.isWatched || snapshot.version === 0) return [];
  const risks = after === undefined ? removalRisks(snapshot, before) : settingRisks(snapshot, before, after);
  return risks.filter((risk) => risk !== false).map((risk) => `${before.name}: ${risk}`);
}

/** For a group that is running. `after` is undefined if the group is removed. What is a risk is not repeated. */
export function changeLosses(
  snapshot: GroupSnapshot,
  before: GroupConfig,
  after: GroupConfig | undefined,
): readonly string[] {
  const losses =
    after === undefined
      ? [!before.isWatched && 'its servers would be released, and would no longer be fenced or fail over']
      : [...durabilityLosses(snapshot, before, after), ...fencingLosses(before, after)];
  return [...losses, ...backupLosses(before, after)].flatMap((loss) =>
    loss === false ? [] : `${before.name}: ${loss}`,
  );
}

function durabilityLosses(
  snapshot: GroupSnapshot,
  before: GroupConfig,
  after: GroupConfig,
): readonly (string | false)[] {
  const kind = engineOf(after.engine);
  if (after.isWatched || kind.elects === 'servers' || !kind.hasData) return [];
  const [copies = 0, copiesBefore = 0] = [after.acknowledgements, before.acknowledgements];
  const minimumOf = (group: GroupConfig) => minServers({ ...group, acknowledgements: 0 }, snapshot) - 1;
  return [
    copies > 0 &&
      copies < copiesBefore &&
      `each acknowledged write would be on ${countText(copies, 'replica')} instead of ${copiesBefore}`,
    minimumOf(after) < minimumOf(before) &&
      `the master would accept writes with ${countText(minimumOf(after), 'healthy replica')} instead of ${minimumOf(before)}`,
    (after.maxLagBytes > before.maxLagBytes || (after.maxLagMs ?? 0) > (before.maxLagMs ?? 0)) &&
      'a failover could promote a replica that lacks more writes (max_lag)',
    ...(kind.losses?.(before.engineKeys, after.engineKeys) ?? []),
  ];
}

function fencingLosses(before: GroupConfig, after: GroupConfig): readonly (string | false)[] {
  return [
    after.isKillForbidden === true &&
      before.isKillForbidden !== true &&
      'a master that hangs, and that the packet filter cannot stop, would no longer be replaced at once (allow_kill)',
    after.virtualAddressConflict === 'override' &&
      before.virtualAddressConflict !== 'override' &&
      'a virtual address would be claimed even while another machine has it (address_conflict)',
  ];
}

function backupLosses({ backup: before = DEFAULT_BACKUP_SETTINGS }: GroupConfig, group: GroupConfig | undefined) {
  const after = group?.backup ?? DEFAULT_BACKUP_SETTINGS;
  const slowed = (what: string, [from, to]: readonly (number | undefined)[]) =>
    from !== undefined &&
    (to === undefined
      ? `backups would no longer be ${what} on a schedule`
      : to > from && `backups would be ${what} less often`);
  const verifying = [before, after].map((each) => (each.verify ? (each.verify_interval ?? each.interval) : undefined));
  const [kept, keptBefore] = [retentionOf(after), retentionOf(before)];
  return [
    slowed('taken', [before.interval, after.interval]) || slowed('verified', verifying),
    group !== undefined &&
      (kept.keep < keptBefore.keep || kept.maxAgeMs < keptBefore.maxAgeMs) &&
      'backups that are kept now could be removed',
    group !== undefined &&
      after.timeout < before.timeout &&
      'a backup that needs longer than the new timeout would fail',
  ];
}

/** Only the master's own monitor can unfence it and disarm its watchdog, and only while it runs the group. */
function removalRisks(
  { master, lease, monitors, writeStop }: GroupSnapshot,
  { engine, virtualAddresses }: GroupConfig,
): readonly (string | false)[] {
  const kind = engineOf(engine);
  const isUnattended = monitors.some(({ monitor, isLive }) => monitor === lease.localMonitor && !isLive);
  return [
    isUnattended && `the monitor of its master ${master} is unreachable, so that server may stay fenced`,
    !isUnattended && writeStop !== null && `its master ${master} refuses writes now, and may continue to`,
    virtualAddresses.length > 0 &&
      `its virtual addresses would be removed (${virtualAddresses.map(virtualAddressText).join(', ')})`,
    kind.elects === 'monitors' &&
      !kind.hasData &&
      kind.guardsOnlyAddress !== true &&
      'its master would stop working, because nothing would renew its lease',
  ];
}

function settingRisks(snapshot: GroupSnapshot, before: GroupConfig, after: GroupConfig): readonly (string | false)[] {
  const voters = snapshot.monitors.filter(({ isLive, muted }) => isLive && muted === null).length;
  const replicas = snapshot.servers.filter((each) => each.role === 'replica' && isServing(each)).length;
  const [needed, neededBefore] = [minServers(after, snapshot) - 1, minServers(before, snapshot) - 1];
  const removed = before.virtualAddresses
    .map(({ address }) => address)
    .filter((old) => after.virtualAddresses.every(({ address }) => address !== old));
  const addressing = (group: GroupConfig) => [group.virtualAddresses, group.addressMode, group.virtualAddressConflict];
  return [
    after.quorum !== before.quorum &&
      (after.quorum ?? 0) > voters &&
      `a quorum of ${after.quorum} would stop writes, because only ${countText(voters, 'monitor')} can vote now`,
    needed > neededBefore &&
      needed > replicas &&
      `the master would need ${countText(needed, 'replica')} for each write, and has ${replicas} that are healthy`,
    after.isWatchdogOff === true &&
      before.isWatchdogOff !== true &&
      ending('never-two-masters', 'without the watchdog, a server that restarts would not start closed'),
    failoverRisk([snapshot, before], [snapshot, after]),
    dataRisk(before, after),
    before.virtualAddresses.length > 0 &&
      !isDeepStrictEqual(addressing(before), addressing(after)) &&
      (removed.length > 0
        ? `the clients of ${removed.join(', ')} would no longer reach the master`
        : 'its virtual addresses would be released for a moment, which resets the connections to them'),
  ];
}

/** Empty for the master's host, whose removal the monitors refuse in any case. */
export function departureRisks(snapshot: GroupSnapshot, config: GroupConfig, host: string): readonly string[] {
  if (config.isWatched || snapshot.master === null || hostOf(snapshot.master) === host) return [];
  const servers = snapshot.servers.filter(({ server }) => hostOf(server) !== host);
  const monitors = snapshot.monitors.filter(({ monitor }) => hostOf(monitor) !== host);
  const risk = failoverRisk([snapshot, config], [{ ...snapshot, servers, monitors }, config]);
  return risk === false ? [] : [`${config.name}: ${risk}`];
}

type Layout = readonly [GroupSnapshot, GroupConfig];

/** A change must neither end the guarantee now, nor keep it from returning when all members are healthy again. */
function failoverRisk(before: Layout, after: Layout): string | false {
  const [reason] = (['all', 'healthy'] as const).flatMap((counted) =>
    whyNoFailover(before, counted) === null ? (whyNoFailover(after, counted) ?? []) : [],
  );
  return reason !== undefined && ending('always-a-master', reason);
}

/**
 * Why the group could not continue after the loss of some host; null if it could. Unlike a forecast, it judges settings
 * and members that the core does not have yet, and servers as if they were healthy.
 */
function whyNoFailover([snapshot, config]: Layout, counted: 'all' | 'healthy'): string | null {
  const { monitors, servers } = snapshot;
  const voters = monitors.filter(({ isLive, muted }) => counted === 'all' || (isLive && muted === null));
  const replicas = servers.filter((each) => each.role === 'replica' && (counted === 'all' || isServing(each)));
  const votes = votesNeeded(monitors.length, config.quorum ?? 0);
  if (voters.length <= votes)
    return `the loss of one more host would stop writes, because ${votes} of ${countText(monitors.length, 'monitor')} must vote`;
  const hasSuccessor = replicas.some(
    ({ server }) =>
      config.neverPromoted?.includes(server) !== true &&
      voters.some(({ monitor }) => hostOf(monitor) === hostOf(server)),
  );
  if (!hasSuccessor) return 'no server could replace the master';
  const needed = minServers(config, snapshot) - 1;
  if (replicas.length <= needed)
    return `the loss of one more server would stop writes, because the master needs ${countText(needed, 'replica')}`;
  return config.isWatchdogOff === true && config.hasPowerFence !== true
    ? 'nothing would stop a master whose monitor has died, so a failover after the loss of its host would need ts failover --force'
    : null;
}

function dataRisk(before: GroupConfig, after: GroupConfig): string | false {
  const kind = engineOf(after.engine);
  if (kind.elects === 'servers') return false;
  const unsafe = kind.unsafeSetting?.(after.engineKeys) ?? null;
  if (unsafe !== null && unsafe !== kind.unsafeSetting?.(before.engineKeys))
    return ending('no-silent-data-loss', `acknowledged writes can be lost while ${unsafe}`);
  if ((before.acknowledgements ?? 0) === 0) return false;
  const ended = (reason: string) => ending('no-silent-data-loss', reason, ' in its synchronous form');
  if (after.acknowledgements === 0) return ended('a failover could lose the last acknowledged writes');
  return (
    kind.continuesAlone?.(after.engineKeys) === true &&
    !kind.continuesAlone(before.engineKeys) &&
    ended('a master without replicas would acknowledge writes that a failover could lose')
  );
}

function ending(guarantee: Guarantee, reason: string, scope = ''): string {
  return `this ends the guarantee "${GUARANTEE_TITLES[guarantee]}"${scope}: ${reason}`;
}

/** A monitor fences every server that it cannot confirm as the master, so a new group must be in order already. */
export function additionRisks(
  { name, voters }: GroupConfig,
  probes: ReadonlyMap<ServerId, ProbeResult>,
): readonly string[] {
  const masters = [...probes].flatMap(([server, result]) =>
    result.kind === 'answered' && result.role === 'master' ? server : [],
  );
  const rivals =
    masters.length > 1
      ? [`${masters.join(', ')} are all masters, and would refuse writes until you choose one with ts add server`]
      : [];
  const unmonitored = masters
    .filter((master) => !voters.some((voter) => hostOf(voter) === hostOf(master)))
    .map(
      (master) =>
        `the master ${master} has no monitor on its host, so it could never be unfenced, and a failover would have to be forced`,
    );
  return [...loginRisks({ name }, probes), ...[...rivals, ...unmonitored].map((risk) => `${name}: ${risk}`)];
}

/** The servers that do not respond to a probe with the new settings, or that reject its login. */
export function loginRisks(
  { name }: Pick<GroupConfig, 'name'>,
  probes: ReadonlyMap<ServerId, ProbeResult>,
): readonly string[] {
  return [...probes].flatMap(([server, result]) => {
    if (result.kind === 'faulty') return `${name}: ${server} cannot be supervised: ${result.detail}`;
    return result.kind === 'silent' || result.kind === 'refused' ? `${name}: ${server} does not respond` : [];
  });
}
