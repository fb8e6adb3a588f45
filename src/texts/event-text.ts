import type { FailoverSummary, EventData } from '../../sentinel/index.js';
import { eventDetail } from './announcement-text.js';
import { powerFenceText } from './refusals.js';
import { causeText } from './write-stop-text.js';
import { durationText } from '../platform/values/measure-text.js';

type Kind = EventData['kind'];

/** The event of this kind; some kinds share one shape. */
type EventOf<K extends Kind, Each = EventData> = Each extends { readonly kind: infer Kinds }
  ? K extends Kinds
    ? Each
    : never
  : never;

/** One sentence about an event, without a full stop. `by` is the monitor that reports it. */
export function eventText<K extends Kind>(event: EventOf<K> & { readonly kind: K }, by: string): string {
  const text: (event: EventOf<K>, by: string) => string = TEXTS[event.kind];
  return text(event, by);
}

const TEXTS: { readonly [K in Kind]: (event: EventOf<K>, by: string) => string } = {
  masterChanged: ({ master, former }) => `${master} is the master now, in the place of ${former}`,
  orderChanged: ({ order }) => `the order of the servers is now ${order.join(', ')}`,
  memberAdded: (event) => `${memberOf(event)} was added to the group`,
  memberRemoved: (event) => `${memberOf(event)} was removed from the group`,
  pauseEnded: () => 'the pause is over: automatic failovers are on again',
  hostRemoved: ({ monitor }) => `the host of ${monitor} was removed from the group`,

  serverDown: ({ server, evidence }, by) => `${by} finds ${server} down (${evidence})`,
  problemDetected: ({ text }) => text,
  problemResolved: ({ text }) => `this is over: ${text}`,
  serverUp: ({ server }, by) => `${by} finds ${server} up again`,
  masterDown: ({ server, agreeing, quorum, confirmMs }) =>
    `the master ${server} is down (monitors that agree: ${agreeing}, needed: ${quorum})` +
    (confirmMs === undefined ? '' : `; it is replaced if it stays down for ${durationText(confirmMs)}`),
  masterUp: ({ server }) => `the master ${server} is up again`,
  writesRefused: ({ server, cause }) => `the master ${server} refuses writes: ${causeText(cause)}`,
  writesResumed: ({ server }) => `the master ${server} takes writes again`,
  writesLost: ({ server, bytes }) =>
    `${server} is the master without ${bytes === null ? 'the data' : `the last ${bytes} bytes`} that the group had before: writes may be lost`,
  serverRestarted: ({ server }) => `${server} was restarted`,
  roleMatches: ({ server, role }) => `${server} is ${role} now, as the group state says`,
  roleMismatch: ({ server, role }) => `${server} is ${role} now, but the group state says otherwise`,
  serverDemoted: ({ server }) => `${server} said that it was master, and was made a replica`,
  replicaCorrected: ({ server }) => `${server} followed the wrong server, and was told to follow the master`,
  serverFenced: ({ server }) => `${server} refuses writes now`,
  serverUnfenced: ({ server }) => `${server} takes writes now`,
  divergedWritesSaved: ({ server, text }) => `writes that only ${server} had were kept: ${text}`,
  divergedWritesNotSaved: ({ server, text }) => `writes that only ${server} has could not be kept: ${text}`,
  divergedWritesDiscarded: ({ server, text }) => `writes that only ${server} had were given up: ${text}`,

  monitorConnected: ({ monitor }, by) => `${by} hears ${monitor}`,
  monitorDisconnected: ({ monitor }, by) => `${by} does not hear ${monitor} any more`,
  monitorMuted: (event) => `${event.monitor} cannot vote: ${eventDetail(event)}`,
  stateOutdated: (event) => `${event.monitor} cannot vote: ${eventDetail(event)}`,
  monitorUnmuted: ({ monitor }) => `${monitor} can vote again`,
  monitorPaused: ({ pauseMs }, by) => `${by} was paused for ${pauseMs} ms`,
  monitorResumed: (_event, by) => `${by} works again after a pause`,
  leaseTaken: (_event, by) => `${by} has a lease for the master on its host`,
  leaseReleased: (_event, by) => `${by} gave its lease back`,

  epochPromised: ({ epoch }, by) => `${by} promised epoch ${epoch}`,
  electionStarted: ({ epoch }, by) => `${by} stands for election in epoch ${epoch}`,
  voteGranted: ({ epoch, monitor }, by) => `${by} voted for ${monitor} in epoch ${epoch}`,
  leaderElected: ({ epoch }, by) => `${by} was elected in epoch ${epoch}`,
  electionLost: (event, by) => `${by} was not elected in epoch ${event.epoch}: ${eventDetail(event)}`,
  leadershipLost: ({ epoch, phase }, by) =>
    `${by} does not lead epoch ${epoch} any more; it gave up in the state ${phase}`,
  epochIgnored: (event, by) => `${by} ignores an epoch: ${eventDetail(event)}`,
  groupStateReceived: ({ monitor }, by) => `${by} got the new group state from ${monitor}`,

  selectionStarted: (_event, by) => `${by} chooses a new master`,
  successorSelected: ({ server }) => `${server} was chosen as the new master`,
  promotionStarted: ({ server }) => `${server} is being promoted`,
  promotionPending: ({ server }, by) => `${by} waits for ${server} to become master`,
  serverPromoted: ({ server }) => `${server} says that it is master`,
  reconfigurationStarted: ({ server }) => `the other servers are told to follow ${server}`,
  replicaReconfigured: ({ server }) => `${server} was told to follow the master`,
  replicaConnected: ({ server }) => `${server} follows the master`,
  failoverEnded: ({ failover }) => failoverText(failover),
  noSuccessor: () => 'no replica can be promoted',
  powerFenceStarted: ({ server }, by) => `${by} switches off the host of ${server}: its fence is not confirmed`,
  powerFenceDone: ({ server }) => `the host of ${server} is switched off`,
  powerFenceFailed: powerFenceText,
  promotionFailed: ({ server }) => `${server} could not be promoted, and there is no other replica to try`,
  autoSwitchoverStarted: ({ server, cause }) => `the master ${server} gives its role away: ${causeText(cause)}`,
  switchoverRolledBack: (event) => `the switchover to ${event.server} was undone: ${eventDetail(event)}`,
  rollbackFailed: (event) => `a switchover was undone, but ${eventDetail(event)}`,

  addressAcquired: (_event, by) => `the virtual addresses are on the host of ${by}`,
  addressReleased: (_event, by) => `the virtual addresses were removed from the host of ${by}`,
  addressError: addressText,
  addressWarning: addressText,
  addressConflict: addressText,
  addressRepaired: addressText,
  addressWarningCleared: (_event, by) => `the virtual addresses on the host of ${by} are as they should be again`,
};

function addressText({ text }: EventOf<'addressError'>, by: string): string {
  return `virtual addresses on the host of ${by}: ${text}`;
}

function memberOf(event: EventOf<'memberAdded'>): string {
  return 'server' in event ? event.server : `the monitor ${event.monitor}`;
}

const CAUSES: Readonly<Record<FailoverSummary['cause'], string>> = {
  'master-down': 'the failover',
  switchover: 'the switchover',
  'auto-switchover': 'the automatic move',
  resumed: 'the failover that an earlier leader had begun',
};

const OUTCOMES: Readonly<Record<FailoverSummary['outcome'], string>> = {
  done: 'is complete',
  'went-back': 'was undone',
  'no-good-replica': 'failed, because no replica can be promoted',
  'not-elected': 'failed, because no monitor was elected',
  deposed: 'was left to another monitor',
};

function failoverText({ cause, outcome, phases }: FailoverSummary): string {
  const totalMs = phases.reduce((sum, { durationMs }) => sum + durationMs, 0);
  const parts = phases.map(({ phase, durationMs }) => `${phase} ${Math.round(durationMs)}`).join(', ');
  return `${CAUSES[cause]} ${OUTCOMES[outcome]}; it took ${Math.round(totalMs)} ms (${parts})`;
}
