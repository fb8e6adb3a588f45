// Decides from evidence which guarantees are in force for a group. What cannot be seen is unknown. The texts name no
// group and no time, so that groups with the same cause share a line, which changes only when something happens.

import type { Forecast, GroupSnapshot, HostLoss, Safeguards, ServerSnapshot, View } from '../../../sentinel/index.js';
import { groupStatus } from '../../api/group-status.js';
import { GUARANTEES, type GuaranteeDocument } from '../../api/guarantee.js';
import type { GroupConfig } from '../../config/config.js';
import type { LedKind } from '../../engines/contract/engine-kind.js';
import { engineOf } from '../../engines/registry.js';
import { countText } from '../../platform/values/measure-text.js';
import { listText } from '../../texts/outcome-text.js';

export interface GuaranteeEvidence {
  readonly snapshot: GroupSnapshot;
  readonly config: GroupConfig;
  /** What the loss of each host would lead to. */
  readonly losses: Forecast['hosts'];
  /** The Helm chart starts every server fenced. */
  readonly isInPod: boolean;
}

type Verdict = Omit<GuaranteeDocument, 'guarantee'>;

/** "No silent data loss" is omitted if Quorate tracks no data for the engine. */
export function guaranteesOf(evidence: GuaranteeEvidence): readonly GuaranteeDocument[] {
  const kind = engineOf(evidence.config.engine);
  if (evidence.config.isWatched || kind.elects === 'servers')
    return GUARANTEES.map((guarantee) => ({ guarantee, ...notGiven('Quorate only watches the servers.') }));
  return [
    { guarantee: 'never-two-masters', ...neverTwoMasters(evidence, kind) },
    { guarantee: 'always-a-master', ...alwaysAMaster(evidence) },
    ...(kind.hasData ? [{ guarantee: 'no-silent-data-loss', ...noSilentDataLoss(evidence, kind) } as const] : []),
  ];
}

function neverTwoMasters({ snapshot, config, isInPod }: GuaranteeEvidence, kind: LedKind): Verdict {
  if (kind.guardsOnlyAddress === true) return notGiven('Quorate moves only the address, and stops no server.');
  if (config.isWatchdogOff === true && !isInPod)
    return notInForce('The watchdog is off, so a server that restarts does not start closed.', WATCHDOG_ON);
  const master = masterSafeguards(snapshot);
  if (master === null) return unreported(snapshot);
  if (!kind.hasData) return inForce('The master must stop by itself when its lease ends.');
  if (snapshot.servers.some(isUnattendedRival))
    return unknown('Another server claims to be master, and its monitor is absent.', 'Start quorated on its host.');
  const stop = stopOf(snapshot, config, master);
  if (stop.is_in_force !== true || isInPod) return stop;
  const open = snapshot.servers
    .flatMap((server) => safeguardsOf(server) ?? [])
    .filter((each) => each.startsClosed !== true);
  if (open.length === 0) return stop;
  return open.every((each) => each.startsFenced)
    ? inForce(`${stop.reason} A server that restarts is fenced by its own configuration, and does not start closed.`)
    : unknown(
        'A server does not start closed, and its configuration is not known to fence it after a restart.',
        'See docs/concepts/watchdog.md#without-a-packet-filter',
      );
}

/** A former master is closed or blocked while its monitor is absent, unless somebody has opened it. */
function isUnattendedRival({ role, views, localMonitor }: ServerSnapshot): boolean {
  const isClaiming = views.some(({ view }) => view.role === 'master' && view.evidence === null);
  return role === 'replica' && isClaiming && views.every(({ monitor }) => monitor !== localMonitor);
}

const WATCHDOG_ON = 'To switch it on: ts config set watchdog true';

/** What keeps the master from accepting writes beside a successor. */
function stopOf({ lease, servers }: GroupSnapshot, { hasPowerFence }: GroupConfig, master: Safeguards): Verdict {
  if (hasPowerFence === true) return inForce('A master that does not confirm its fence is powered off.');
  if (lease.isDisarmed === true) return inForce('The master is replaced only when it is known to have stopped.');
  if (master.watchdog === undefined && servers.some((each) => each.role === 'master' && isFenced(ownViewOf(each))))
    return inForce('The master is fenced until its watchdog is armed.');
  if (master.watchdog === undefined)
    return notInForce('The watchdog of the master is not armed.', 'For the cause: ts show server');
  const watchdog = master.watchdog === 'guard' ? 'A guard' : 'The packet filter';
  return inForce(`${watchdog} stops the master when its lease ends.`);
}

/** In force if the master accepts writes, and they would continue, without an operator, after the loss of any one host. */
function alwaysAMaster({ snapshot, config, losses }: GuaranteeEvidence): Verdict {
  if (!snapshot.hasQuorum) return notInForce('There is no quorum.');
  if (snapshot.servers.some(({ role, isOdown }) => role === 'master' && isOdown))
    return notInForce('The master is down.');
  if (groupStatus(snapshot) === 'no-writes')
    return notInForce('The master refuses writes.', 'For the cause: ts show server');
  const failures = losses.flatMap((loss) => {
    const cause = causeOf(loss);
    return cause === null ? [] : { host: loss.host, cause };
  });
  const [first] = failures;
  if (first !== undefined) {
    const hosts = failures.flatMap(({ host, cause }) => (cause === first.cause ? host : [])).toSorted();
    const subject = hosts.length === 1 ? hosts.join() : `any of ${listText(hosts)}`;
    return notInForce(`Writes would stop if ${subject} were lost: ${first.cause}.`, 'For details: ts why');
  }
  if (losses.length === 0 || masterSafeguards(snapshot) === null) return unreported(snapshot);
  if (config.hasPowerFence === true && snapshot.servers.some((each) => safeguardsOf(each)?.hasPowerFenceFailed))
    return notInForce('The check of the power fence fails.', 'For the cause: ts show server');
  return inForce('Writes would continue after the loss of any one host.');
}

/** Null if clients could write after the loss. */
function causeOf(loss: HostLoss): string | null {
  switch (loss.kind) {
    case 'masterStays':
    case 'masterReplaced':
      return loss.stop === null ? null : 'the master would refuse them';
    case 'quorumLost':
      return loss.master === null ? 'there would be no quorum' : null;
    case 'noSuccessor':
      return 'no server could replace the master';
    case 'paused':
      return 'automatic failovers are paused';
    case 'masterNotStopped':
      return 'the master has no armed watchdog, so a failover would have to be forced';
    case 'backoff':
      return 'the next failover is delayed';
  }
}

function noSilentDataLoss({ snapshot, config }: GuaranteeEvidence, kind: LedKind): Verdict {
  const unsafe = kind.unsafeSetting?.(config.engineKeys) ?? null;
  if (unsafe !== null)
    return notInForce(`Acknowledged writes can be lost, because ${unsafe}.`, 'See ts config show, and remove that.');
  const master = masterSafeguards(snapshot);
  if (master === null) return unreported(snapshot);
  const { required = 0, guaranteed = 0 } = snapshot.acknowledgements ?? {};
  if (required === 0)
    return inForce(
      'Replication is asynchronous: a failover can lose the last writes. They are saved if the old master returns with them.',
    );
  if (guaranteed === 0) return notInForce('Replication is not synchronous yet.');
  return (master.waitsFor ?? 0) < guaranteed || snapshot.notes.some((note) => note.kind === 'syncLost')
    ? notInForce('The master acknowledges writes without its synchronous replicas.', 'Start or repair the replicas.')
    : inForce(`Each acknowledged write is on ${countText(guaranteed, 'replica')}.`);
}

/** Null without a current report from the master's own monitor. */
function masterSafeguards({ phase, servers }: GroupSnapshot): Safeguards | null {
  const master = servers.find(({ role }) => role === 'master');
  return phase !== 'stable' || master === undefined ? null : safeguardsOf(master);
}

function safeguardsOf(server: ServerSnapshot): Safeguards | null {
  const view = ownViewOf(server);
  const isCurrent = view?.role === server.role && view.fault === null && (view.evidence === null || isFenced(view));
  return isCurrent ? (view.safeguards ?? null) : null;
}

/** The views include only the monitors that are present. */
function ownViewOf({ views, localMonitor }: ServerSnapshot): View | undefined {
  return views.find(({ monitor }) => monitor === localMonitor)?.view;
}

/** By the server's own report. A master that has only lost its lease may still accept writes. */
function isFenced(view: View | undefined): boolean {
  return view?.evidence === 'fenced' || view?.evidence === 'unfence-failed';
}

function unreported({ phase, monitors, lease }: GroupSnapshot): Verdict {
  if (phase === 'unsettled') return unknown('There is no group state yet.');
  if (phase !== 'stable') return unknown('The master is being changed.');
  return monitors.some(({ monitor, isLive }) => monitor === lease.localMonitor && isLive)
    ? unknown('The master has not reported to its monitor.')
    : unknown('The monitor of the master is absent.', 'Start quorated on its host, or repair the network.');
}

function inForce(reason: string): Verdict {
  return { is_in_force: true, reason, advice: null };
}

function notInForce(reason: string, advice: string | null = null): Verdict {
  return { is_in_force: false, reason, advice };
}

function notGiven(reason: string): Verdict {
  return { ...notInForce(reason), is_by_design: true };
}

function unknown(reason: string, advice: string | null = null): Verdict {
  return { is_in_force: null, reason, advice };
}
