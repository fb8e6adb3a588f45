// The message and error code for each outcome of an operator's request.

import type {
  ActionRefusal,
  Change,
  MasterNotStopped,
  Outcome,
  ServerOutlook,
  AbortCause,
} from '../../sentinel/index.js';
import { splitAddress } from '../platform/endpoint/host-port.js';
import { AppError, type ErrorCode } from '../platform/errors.js';
import { countText, durationText } from '../platform/values/measure-text.js';
import { acceptLossText, forceText, replicasText, unfitText } from './exclusion-text.js';
import { pauseText, restoreText } from './maintenance-text.js';
import { muteText, refusedVotesText, voterCountText } from './voting-text.js';

/** The codes are listed in docs/reference/errors.md. */
export type Answer =
  | { readonly isDone: true; readonly text: string }
  | { readonly isDone: false; readonly code: RefusalCode; readonly text: string; readonly hint?: string };

export type RefusalCode = Extract<
  ErrorCode,
  | 'E_UNKNOWN_SERVER'
  | 'E_DUPLICATE_SERVER'
  | 'E_MISSING_SERVER'
  | 'E_NO_QUORUM'
  | 'E_BUSY'
  | 'E_CONFLICT'
  | 'E_NO_REPLICA'
  | 'E_NO_MASTER'
  | 'E_NOT_ELIGIBLE'
  | 'E_IS_MASTER'
  | 'E_NOT_READY'
  | 'E_NOT_MEMBER'
  | 'E_WATCH_ONLY'
  | 'E_ENGINE_OPERATION'
  | 'E_UNSAFE'
  | 'E_ROLLED_BACK'
  | 'E_TIMEOUT'
>;

/** `prospects` supplies the figures for excluded replicas, and may be empty. */
export function answerOf(outcome: Outcome, prospects: readonly ServerOutlook[] = []): Answer {
  const [code, write, hint] = ANSWERS[outcome.kind];
  const text = (write as WriteText<Outcome>)(outcome, prospects);
  return code === 'done' ? { isDone: true, text } : { isDone: false, code, text, ...(hint !== undefined && { hint }) };
}

/** The description of the result. Throws a refusal as an AppError. */
export function textOf(answer: Answer): string {
  if (answer.isDone) return answer.text;
  throw new AppError(answer.code, answer.text, { hint: answer.hint ?? '' });
}

type OutcomeOf<K extends Outcome['kind']> = Extract<Outcome, { readonly kind: K }>;
type WriteText<O extends Outcome> = (outcome: O, prospects: readonly ServerOutlook[]) => string;
type Row<K extends Outcome['kind']> = readonly [
  code: RefusalCode | 'done',
  write: WriteText<OutcomeOf<K>>,
  hint?: string,
];

/** A hint rather than part of the text, because `ts join` quotes the text after it has changed its own host. */
const UNCHANGED = 'Nothing was changed.';

export const NO_MAJORITY_HINT =
  'Start the missing monitors or repair the network, and try again. If they are permanently lost: ts reset-cluster';

const ANSWERS: { readonly [K in Outcome['kind']]: Row<K> } = {
  masterSwitched: ['done', switchedText],
  orderSet: [
    'done',
    ({ order, master, isNew }) =>
      `The order is ${order.join(', ')}${isNew ? '' : ' already'}; ${master} is the master.`,
  ],
  masterSettled: ['done', ({ master }) => `${master} is the master already.`],
  restoreSet: ['done', ({ restore }) => (restore === null ? 'The restore has ended.' : restoreText(restore))],
  pauseSet: ['done', ({ pause }) => (pause === null ? 'Automatic failovers are enabled.' : `${pauseText(pause)}.`)],
  membersSet: ['done', membersText],
  stored: ['done', ({ revision }) => `Revision ${revision} of the cluster configuration is stored.`],
  memberSettled: [
    'done',
    ({ change, member }) =>
      `${splitAddress(member).host} ${change === 'add' ? 'is already a member' : 'was already removed'}.`,
  ],

  notMember: [
    'E_NOT_MEMBER',
    ({ monitor, group, voters }) =>
      `${monitor} is not a member of ${group}; send the request to one of ${voters.join(', ')}`,
  ],
  onlyWatched: [
    'E_WATCH_ONLY',
    ({ group }) => `the servers of ${group} elect their own master, and Quorate only watches them; use their own tools`,
  ],
  noHostNamed: ['E_MISSING_SERVER', () => 'no host was specified'],
  duplicateServer: ['E_DUPLICATE_SERVER', ({ server }) => `${server} is listed twice`],
  serverUnknown: [
    'E_UNKNOWN_SERVER',
    ({ server, servers }) => `${server} is not a server of this group; its servers are ${servers.join(', ')}`,
  ],
  serversMissing: [
    'E_MISSING_SERVER',
    ({ servers }) =>
      servers.length === 0
        ? 'the order is empty'
        : `the order must list every server of the group; missing: ${servers.join(', ')}`,
  ],
  memberUnknown: [
    'E_UNKNOWN_SERVER',
    ({ member, members }) =>
      `${splitAddress(member).host} is not a member of this group; its members are ${[...new Set(members.map((id) => splitAddress(id).host))].join(', ')}`,
  ],
  duplicateHost: [
    'E_DUPLICATE_SERVER',
    ({ other }) => `${splitAddress(other).host} is already in this group as ${other}; remove that first`,
  ],

  changeEnding: ['E_BUSY', () => 'another change is finishing; try again'],
  failoverUnderway: ['E_BUSY', () => 'a failover is in progress; try again when it completes'],
  otherRequest: ['E_BUSY', ({ change }) => `another request is in progress: ${changeText(change)}`],
  otherChangeFinished: ['E_BUSY', () => 'another change was completed first; check ts show server and try again'],
  otherLeader: ['E_BUSY', () => 'another monitor is now the leader; check ts show server and try again'],
  levelTooLow: ['E_CONFLICT', ({ level }) => `the feature level is ${level}, and cannot be lowered`],
  levelUnsupported: [
    'E_NOT_READY',
    ({ level, monitors }) =>
      `feature level ${level} needs every host, but is not available on ${monitors.join(', ')}; see ts upgrade status`,
  ],
  revisionConflict: [
    'E_CONFLICT',
    ({ revision }) => `the cluster configuration has changed in the meantime, and is at revision ${revision}`,
  ],
  resetWaits: [
    'E_BUSY',
    ({ waitMs }) => `the lost hosts must stay silent for ${durationText(waitMs)}, until all leases have expired`,
  ],
  masterSuspect: [
    'E_BUSY',
    ({ master }) => `${master} is not responding, but no quorum has declared it down yet; try again`,
  ],
  masterDown: [
    'E_BUSY',
    ({ master }) => `the master ${master} is down; try again after the failover. To replace it now: ts failover`,
  ],
  masterDownInPause: [
    'E_NO_MASTER',
    ({ master }) => `the master ${master} is down, and automatic failovers are paused; to replace it now: ts failover`,
  ],
  fixedMasterDown: [
    'E_NO_MASTER',
    ({ master }) => `the fixed master ${master} is down; restart it, or to replace it: ts failover`,
  ],
  restoreConflict: [
    'E_CONFLICT',
    ({ restore }) =>
      restore === null ? 'the restore was ended by another command' : 'a restore is in progress; see ts show server',
  ],
  tooManyRequests: ['E_BUSY', () => 'too many requests are pending'],

  monitorMuted: ['E_NO_QUORUM', ({ monitor, cause }) => `${monitor} cannot vote: ${muteText(cause)}`],
  noQuorum: ['E_NO_QUORUM', ({ counts }) => voterCountText(counts), NO_MAJORITY_HINT],
  notElected: ['E_NO_QUORUM', ({ refusals }) => `the election failed: ${refusedVotesText(refusals)}`],
  membersNotAgreed: ['E_NO_QUORUM', () => 'too few monitors agreed in time; the membership is unchanged'],
  majorityLost: ['E_NO_QUORUM', () => 'the majority was lost before the change was committed'],
  votersAbsent: [
    'E_NO_QUORUM',
    ({ count: { voters, usable, needed, missing } }) =>
      `of ${voters} voters only ${usable} would be available, and ${needed} are needed; ` +
      `start first: ${missing.join(', ')}`,
    UNCHANGED,
  ],

  noMaster: [
    'E_NO_MASTER',
    () => 'the group has no master yet; to choose one, use the command that ts show server suggests',
  ],
  onlyServer: ['E_NO_REPLICA', ({ server }) => `${server} is the only server of the group`],
  noReplica: ['E_NO_REPLICA', noReplicaText],
  masterUp: [
    'E_NOT_ELIGIBLE',
    ({ master, server }) =>
      `the master ${master} is up, and --force replaces only a lost master. To switch over without loss: ts switchover ${server}. ` +
      `To abandon the writes on ${master}, stop it first. Nothing was changed`,
  ],
  noReplicaLeft: ['E_NO_REPLICA', () => 'the master failed during the change, and no replica can be promoted'],
  promotionFailed: [
    'E_NO_REPLICA',
    ({ server }) =>
      `${server} could not be promoted, and no other replica is eligible; to choose one: ts failover ADDRESS --force`,
  ],
  powerFenceFailed: ['E_NOT_ELIGIBLE', powerFenceText],
  masterNotStopped: ['E_NOT_ELIGIBLE', masterNotStoppedText],
  serverSilent: ['E_NOT_ELIGIBLE', ({ server }) => `${server} is unreachable; nothing was changed`],
  serverUnfit: [
    'E_NOT_ELIGIBLE',
    ({ server, unfit }) => `${server} cannot be master: ${unfitText(unfit)}; nothing was changed`,
  ],
  writesWouldEnd: ['E_NOT_ELIGIBLE', writesText],

  memberIsMaster: ['E_IS_MASTER', masterText],
  hostAlive: [
    'E_NOT_ELIGIBLE',
    ({ member }) =>
      `${member} is still responding, so its host is not lost: start quorated there and repair the network, or stop Quorate and the servers on that host. Nothing was changed`,
  ],
  noServerLeft: [
    'E_NO_REPLICA',
    () => 'no server is reachable on the remaining hosts: start one and try again. Nothing was changed',
  ],
  groupTooLarge: ['E_NOT_ELIGIBLE', ({ max }) => `a group can have at most ${max} servers and voters`],
  masterFixed: [
    'E_NOT_ELIGIBLE',
    () => 'a group with a fixed master has at most two hosts. To add a third, first run: ts config unset fixed_master',
    'To replace a host that is lost, make sure that it is off, and first run: ts reset-cluster',
  ],
  serverUnmonitored: [
    'E_NOT_ELIGIBLE',
    ({ server }) => `${server} would have no local monitor, and cannot be managed remotely`,
    UNCHANGED,
  ],
  tooFewReplicas: [
    'E_NOT_ELIGIBLE',
    ({ min, left }) =>
      `min_healthy_replicas is ${min}, and ${left} would be left: the master would refuse writes; ` +
      `add a host first, or lower it: ts config set min_healthy_replicas ${left}`,
  ],
  tooFewAcknowledgers: [
    'E_NOT_ELIGIBLE',
    ({ acknowledgements, left }) =>
      `acknowledgements is ${acknowledgements}, and ${left} replicas would be left; nothing was changed; ` +
      `use ts replace host OLD NEW, or lower it: ts config set postgres.acknowledgements ${left}`,
  ],
  noDataQuorum: [
    'E_NOT_ELIGIBLE',
    ({ server, acknowledgements, behind }) =>
      `${server} was not removed: ${acknowledgements} of the other replicas must have every acknowledged write, ` +
      `and these are lagging or unreachable: ${behind.join(', ')}; try again when ts show server --wide shows that they have caught up`,
  ],
  stillAcknowledging: [
    'E_NOT_ELIGIBLE',
    ({ server, master }) =>
      `${server} was not removed: the master ${master} still counts it as a synchronous replica; ` +
      "check that the monitor and the agent are running on the master's host, and try again",
  ],
  quorumTooHigh: [
    'E_NOT_ELIGIBLE',
    ({ quorum, left }) =>
      `the quorum is ${quorum}, more than the ${left} remaining voters; ` +
      'return to a majority first: ts config unset quorum',
  ],

  newMonitorSilent: [
    'E_NOT_READY',
    ({ monitor, by }) =>
      `the monitor ${monitor} is not connected to ${by}: start quorated there, ` +
      'with all members among its peers and the same secret',
    UNCHANGED,
  ],
  newMonitorMuted: [
    'E_NOT_READY',
    ({ monitor, cause }) => `the monitor ${monitor} cannot vote: ${muteText(cause)}`,
    UNCHANGED,
  ],
  newMonitorForeign: [
    'E_NOT_READY',
    ({ monitor }) =>
      `the monitor ${monitor} holds the group state of another group: stop it, remove its state file, and start it again`,
    UNCHANGED,
  ],
  newServerFaulty: [
    'E_NOT_READY',
    ({ server, detail }) => `the server ${server} cannot be supervised: ${detail}`,
    UNCHANGED,
  ],
  newServerSilent: ['E_NOT_READY', ({ server }) => `the server ${server} is unreachable: start it`, UNCHANGED],
  newServerFollowed: [
    'E_NOT_READY',
    ({ server, replicas }) =>
      `the server ${server} is a master with replicas of its own (${replicas.join(', ')}): detach them first`,
    UNCHANGED,
  ],

  late: ['E_TIMEOUT', () => 'the request timed out; check ts show server'],
  coordinatorAbstains: [
    'E_TIMEOUT',
    ({ coordinator, leftMs }) =>
      `the master's monitor ${coordinator} has restarted, and must wait for a lease to expire; try again in ${Math.ceil(leftMs / 1000)} s`,
  ],
  coordinatorTimeout: [
    'E_TIMEOUT',
    ({ coordinator }) => `the request timed out on its coordinator ${coordinator}; check ts show server`,
  ],
  coordinatorLost: [
    'E_TIMEOUT',
    ({ coordinator }) => `lost contact with the request's coordinator ${coordinator}; check ts show server`,
  ],
  localMonitorSilent: [
    'E_TIMEOUT',
    ({ localMonitor, by }) =>
      `${localMonitor}, the local monitor of the master, is not responding to ${by}: start it or repair the network between the two, ` +
      'or use another monitor with --monitor; check ts show server',
  ],
  rollbackTimeout: ['E_TIMEOUT', ({ master }) => `${master} was not restored as master in time; check ts show server`],
  paused: ['E_TIMEOUT', () => 'this monitor was suspended during the request; check ts show server and try again'],
  unanswered: ['E_TIMEOUT', () => 'timed out waiting for a response; check ts show server'],

  rolledBack: [
    'E_ROLLED_BACK',
    ({ master, abortCause }) => `${abortCauseText(abortCause)}; ${master} remains the master, and no writes were lost`,
  ],
};

function switchedText({ master, former, followers }: OutcomeOf<'masterSwitched'>): string {
  const was = former === null ? '' : ` (was ${former})`;
  const follow = followers.length === 0 ? '' : `; ${followers.join(', ')} follow${followers.length > 1 ? '' : 's'} it`;
  return `${master} is the master now${was}${follow}.`;
}

function membersText({ servers, voters }: OutcomeOf<'membersSet'>): string {
  const warning = evenText(voters.length);
  return `The group now has ${countText(servers.length, 'server')} (${servers.join(', ')}) and ${countText(voters.length, 'voter')}.${warning === null ? '' : ` ${warning}`}`;
}

/** The warning about an even number of voters; null for an odd number. */
export function evenText(voters: number, subject = 'group'): string | null {
  if (voters % 2 === 1) return null;
  return `With ${voters} voters the ${subject} tolerates no more failures than with ${voters - 1}: add an arbiter, or remove a voter.`;
}

function changeText(change: Change): string {
  if (change.kind === 'order') return `the order ${change.order.join(', ')}`;
  if (change.kind === 'failover') return change.isPlanned === true ? 'a switchover' : 'a failover';
  if (change.kind === 'restore') return 'a step of a restore';
  if (change.kind === 'reset') return 'a cluster reset';
  if (change.kind === 'store')
    return change.value.level === 0 ? 'a checkpoint' : 'a change of the cluster configuration';
  if (change.kind === 'force') return `the forced promotion of ${change.server}`;
  if (change.kind === 'pause') return change.pause === null ? 'to end the pause' : 'a pause';
  return `to ${change.kind} ${splitAddress(change.server ?? change.monitor ?? '').host}`;
}

function writesText({ servers }: OutcomeOf<'writesWouldEnd'>): string {
  const who = servers.map(({ server, cause }) => `${server} (${cause.replace('-', ' ')})`).join(' and ');
  const room = servers.some(({ cause }) => cause === 'cannot-save') ? ['free disk space, or check the server log'] : [];
  const memory = servers.some(({ cause }) => cause === 'memory-full') ? ['raise the memory limit, or remove data'] : [];
  const isMisconfigured = servers.some(({ cause }) => cause === 'misconfigured');
  const advice = [...room, ...memory, ...(isMisconfigured ? ['see the note in ts show server'] : [])].join('; ');
  return `${who} would ${isMisconfigured ? 'fail' : 'refuse writes'} as master: ${advice}. Nothing was changed`;
}

function masterText({ master, others }: OutcomeOf<'memberIsMaster'>): string {
  const advice = others.length === 0 ? 'it is the only server' : 'switch over first: ts switchover';
  return `${splitAddress(master).host} is the master; ${advice}. Nothing was changed`;
}

function noReplicaText(
  { replicas, forceCandidate }: OutcomeOf<'noReplica'>,
  prospects: readonly ServerOutlook[],
): string {
  const advice = acceptLossText(prospects) ?? (forceCandidate === undefined ? null : forceText(forceCandidate));
  const reasons = `no replica can be promoted: ${replicasText(replicas, prospects)}`;
  return advice === null ? reasons : `${reasons}; to promote one anyway, ${advice}`;
}

export function masterNotStoppedText({ master, forceCandidate }: MasterNotStopped): string {
  return (
    `${master} may still accept writes, because its watchdog is not armed and its monitor has not confirmed a fence; ` +
    `start quorated on its host, or make sure that the server has stopped and run: ts failover ${forceCandidate ?? 'ADDRESS'} --force`
  );
}

export function powerFenceText({ server, target, abortCause }: Extract<Outcome, { kind: 'powerFenceFailed' }>): string {
  const way = `if you know that it is off: ts failover ${target} --force`;
  return `the host of ${server} could not be powered off (${abortCauseText(abortCause)}); ${way}`;
}

/** Why a switchover was rolled back. */
export function abortCauseText(abortCause: AbortCause): string {
  switch (abortCause.kind) {
    case 'successorLate':
      return `the successor did not catch up within ${abortCause.timeoutMs} ms`;
    case 'masterLost':
      return 'the master went down during the switchover';
    case 'addressStays':
      return abortCause.reason ?? 'a virtual address could not be released on this host';
    case 'actionFailed':
      return abortCause.reason;
    case 'localMonitorAbsent':
      return `the local monitor of ${abortCause.server} is unavailable`;
    case 'localMonitorLate':
      return `${abortCause.localMonitor} did not respond in time`;
    case 'localMonitorRefused':
      return actionRefusalText(abortCause.refusal);
    case 'leaderLost':
      return 'the leader failed during the switchover';
    case 'notPromoted':
      return `${abortCause.server} could not be promoted`;
  }
}

/** Why a monitor rejected a leader's action. */
export function actionRefusalText(refusal: ActionRefusal): string {
  switch (refusal.kind) {
    case 'notLocalMonitor':
      return `${refusal.monitor} is not its local monitor`;
    case 'epochImpossible':
      return `epoch ${refusal.epoch} is implausible`;
    case 'epochPromised':
      return `promised epoch ${refusal.epoch}`;
    case 'tooLate':
      return 'the request arrived too late';
  }
}
