// The definition of every event: its sentence, its channel and payload for Sentinel clients, its place in the history,
// and its row in docs/reference/events.md. The compiler requires one entry for each kind in sentinel/model/event.ts.

import type { EventData, FailoverSummary, Forecast, GroupSnapshot, MonitorId, ServerId } from '../../sentinel/index.js';
import { durationText, sizeText } from '../platform/values/measure-text.js';
import { replicasText } from './exclusion-text.js';
import { removalText } from './notes.js';
import { powerFenceText, abortCauseText } from './refusals.js';
import { muteText, refusedVotesText } from './voting-text.js';
import { causeText } from './status-text.js';

type Kind = EventData['kind'];
type EventOf<K extends Kind> = EventData & { readonly kind: K };
type Definitions = { readonly [K in Kind]: EventDefinition<EventOf<K>> };

export interface EventDefinition<E = EventData> {
  /** When the event occurs, as Markdown for the reference page. */
  readonly description: string;
  /** One sentence without a full stop. `by` is the reporting monitor. */
  text(event: E, by: string): string;
  /** A short explanation for logs and traces, which already show the name and the fields. */
  detail?(event: E): string;
  /** Context that is not in the event itself, for the history and notifications. */
  remark?(event: E, group: GroupAtEvent): EventRemark | null;
  /** The Pub/Sub channel. Where Redis Sentinel has the same event, channel and payload must match it exactly. */
  readonly channel: `${'+' | '-'}${string}`;
  /** Defaults to `parts.instance`. */
  payload?(event: E, parts: PayloadParts): string;
  /** For changes of the group state, which all monitors report under one ID: the last segments of that ID. */
  sharedId?(event: E): readonly string[];
  /** Left out of `ts history` and, by default, of notifications. */
  readonly isVerbose?: true;
  /** Whether the event starts or continues the list of steps shown for a failover or switchover. */
  readonly progress?: 'start' | 'step';
  /** A configuration that uses this name is rejected with a pointer to the current one. */
  readonly formerName?: string;
}

export interface GroupAtEvent {
  snapshot(): GroupSnapshot;
  forecast(): Forecast | null;
}

/** Appended to the sentence and the fields of an event. */
export interface EventRemark {
  readonly text: string;
  readonly data: Readonly<Record<string, unknown>>;
}

/** The building blocks of a payload, in Sentinel's format. */
interface PayloadParts {
  readonly group: string;
  /** The server or monitor that the event concerns. */
  readonly instance: string;
  readonly address: (server: ServerId) => string;
  readonly runId: (monitor: MonitorId) => string;
}

const SERVERS = {
  serverDown: {
    description: 'This monitor considers the server down. `evidence` gives the reason.',
    text: ({ server, evidence }, by) => `${by} considers ${server} down (${evidence})`,
    detail: ({ evidence }) => evidence,
    channel: '+sdown',
  },
  serverUp: {
    description: 'This monitor no longer considers the server down.',
    text: ({ server }, by) => `${by} considers ${server} up again`,
    channel: '-sdown',
  },
  masterDown: {
    description:
      'A quorum considers the master down: `agreeing` monitors, with `quorum` required. `silent_ms` is the time since its last reply, and `is_paused` shows whether automatic failover is paused.',
    text: ({ server, agreeing, quorum, confirmMs }) =>
      `the master ${server} is down (quorum ${agreeing}/${quorum})` +
      (confirmMs === undefined ? '' : `; failing over if it stays down for ${durationText(confirmMs)}`),
    channel: '+odown',
    payload: ({ agreeing, quorum }, { instance }) => `${instance} #quorum ${agreeing}/${quorum}`,
    progress: 'start',
  },
  masterUp: {
    description: 'The master is no longer considered down.',
    text: ({ server }) => `the master ${server} is up again`,
    channel: '-odown',
  },
  writesRefused: {
    description:
      'The master is reachable but has refused writes for one second. `cause` has the same values as in [the metrics](metrics.md#events-and-failovers).',
    text: ({ server, cause }) => `the master ${server} is refusing writes: ${causeText(cause)}`,
    channel: '+writes-refused',
  },
  writesResumed: {
    description: 'The same master accepts writes again.',
    text: ({ server }) => `the master ${server} is accepting writes again`,
    channel: '-writes-refused',
  },
  writesLost: {
    description:
      'A new or restarted master is missing part of the replication stream that the monitors have seen. A gap of a few bytes may contain only replication pings.',
    text: ({ server, bytes }) =>
      `the master ${server} is missing ${bytes === null ? "the previous master's data" : `the last ${bytes} bytes`}: writes may have been lost`,
    detail: ({ bytes }) => (bytes === null ? "the previous master's data is missing" : `${bytes} bytes are missing`),
    channel: '+writes-lost',
    payload: withDetail,
  },
  serverRestarted: {
    description: 'The server process restarted. Repeated restarts are logged once a minute, with a count in `times`.',
    text: ({ server }) => `${server} restarted`,
    channel: '+reboot',
    isVerbose: true,
  },
  roleMatches: {
    description: "The server's role changed to `role`, which matches the group state.",
    text: ({ server, role }) => `${server} is now a ${role}, as expected`,
    detail: roleDetail,
    channel: '+role-change',
    payload: rolePayload,
    isVerbose: true,
  },
  roleMismatch: {
    description: "The server's role changed to `role`, which contradicts the group state.",
    text: ({ server, role }) => `${server} unexpectedly became a ${role}`,
    detail: roleDetail,
    channel: '-role-change',
    payload: rolePayload,
    isVerbose: true,
    formerName: 'role-differs',
  },
  problemDetected: {
    description: 'A watched group has a new problem, such as a RabbitMQ alarm. Only one monitor reports it.',
    text: ({ text }) => text,
    channel: '+problem',
    formerName: 'problem-found',
  },
  problemResolved: {
    description: 'A problem in a watched group has cleared.',
    text: ({ text }) => `resolved: ${text}`,
    channel: '-problem',
    formerName: 'problem-ended',
  },
  restartAttempted: {
    description: 'This monitor ran `auto_restart.command`. `text` gives the reason and the result.',
    text: ({ text }) => text,
    channel: '+restart-attempted',
  },
} satisfies Partial<Definitions>;

const ELECTIONS = {
  epochPromised: {
    description: 'This monitor advanced to `epoch` and will reject earlier epochs.',
    text: ({ epoch }, by) => `${by} advanced to epoch ${epoch}`,
    channel: '+new-epoch',
    payload: ({ epoch }) => String(epoch),
    isVerbose: true,
  },
  electionStarted: {
    description: 'This monitor became a candidate in `epoch`, to carry out a failover, a switchover or another change.',
    text: ({ epoch }, by) => `${by} started an election in epoch ${epoch}`,
    channel: '+try-failover',
    isVerbose: true,
    progress: 'start',
  },
  voteGranted: {
    description: 'This monitor voted for `aboutMonitor` in `epoch`.',
    text: ({ epoch, monitor }, by) => `${by} voted for ${monitor} in epoch ${epoch}`,
    channel: '+vote-for-leader',
    payload: ({ epoch, monitor }, { runId }) => `${runId(monitor)} ${epoch}`,
    isVerbose: true,
    formerName: 'vote-given',
  },
  leaderElected: {
    description: 'This monitor won the election in `epoch`.',
    text: ({ epoch }, by) => `${by} was elected leader in epoch ${epoch}`,
    channel: '+elected-leader',
    isVerbose: true,
    progress: 'step',
  },
  electionLost: {
    description: 'This monitor lost the election in `epoch`. `text` gives the reason for each rejection.',
    text: (event, by) => `${by} lost the election in epoch ${event.epoch}: ${eventDetail(event)}`,
    detail: ({ refusals }) => refusedVotesText(refusals),
    channel: '-failover-abort-not-elected',
    progress: 'start',
  },
  leadershipLost: {
    description: 'This monitor stepped down because it lost its majority or advanced to a higher epoch.',
    text: ({ epoch, phase }, by) => `${by} stepped down as leader of epoch ${epoch} while ${phase}`,
    detail: ({ phase }) => `stepped down while ${phase}`,
    channel: '-failover-abort-not-elected',
    progress: 'start',
  },
  epochIgnored: {
    description: 'Another monitor sent an implausibly high epoch, which was ignored.',
    text: ({ monitor, epoch, promised }, by) =>
      `${by} ignored epoch ${epoch} from ${monitor}: the current epoch is ${promised}`,
    detail: ({ monitor, epoch, promised }) => `${monitor} sent epoch ${epoch}, far above ${promised}: ignored`,
    channel: '+impossible-epoch',
    payload: withDetail,
  },
} satisfies Partial<Definitions>;

const FAILOVERS = {
  selectionStarted: {
    description: 'The leader is selecting a new master.',
    text: (_event, by) => `${by} is selecting a new master`,
    channel: '+failover-state-select-slave',
    isVerbose: true,
    formerName: 'successor-sought',
  },
  successorSelected: {
    description: 'The leader selected this server for promotion.',
    text: ({ server }) => `selected ${server} as the new master`,
    channel: '+selected-slave',
    progress: 'step',
    formerName: 'successor-chosen',
  },
  promotionStarted: {
    description:
      'A majority has persisted the plan, and the server is being promoted. If it is behind the failed master, `ts history --all`, HTTP and notifications include `missing_bytes`.',
    text: ({ server }) => `promoting ${server}`,
    remark: missingWrites,
    channel: '+failover-state-send-slaveof-noone',
    isVerbose: true,
    progress: 'step',
  },
  promotionPending: {
    description: 'The leader is waiting for the server to confirm its promotion.',
    text: ({ server }, by) => `${by} is waiting for ${server} to become master`,
    channel: '+failover-state-wait-promotion',
    isVerbose: true,
    formerName: 'promotion-awaited',
  },
  serverPromoted: {
    description: 'The server confirmed its promotion.',
    text: ({ server }) => `promoted ${server}`,
    channel: '+promoted-slave',
    isVerbose: true,
    progress: 'step',
  },
  reconfigurationStarted: {
    description: 'The leader is distributing the new group state and pointing the replicas at the new master.',
    text: ({ server }) => `reconfiguring the replicas to follow ${server}`,
    channel: '+failover-state-reconf-slaves',
    isVerbose: true,
    formerName: 'redirection-started',
  },
  masterChanged: {
    description:
      '`master` has replaced `former`. Emitted once it accepts writes, or after one second at most. **Clients wait for this event.**',
    text: ({ master, former }) => `${master} is now the master, replacing ${former}`,
    channel: '+switch-master',
    payload: ({ master, former }, { group, address }) => `${group} ${address(former)} ${address(master)}`,
    sharedId: ({ master }) => [master],
    progress: 'step',
  },
  groupStateReceived: {
    description: 'This monitor learned of the new master from `aboutMonitor`.',
    text: ({ monitor }, by) => `${by} received the new group state from ${monitor}`,
    channel: '+config-update-from',
    isVerbose: true,
    formerName: 'table-received',
  },
  replicaReconfigured: {
    description: 'The leader pointed a replica at the new master.',
    text: ({ server }) => `reconfigured ${server} to follow the new master`,
    channel: '+slave-reconf-sent',
    isVerbose: true,
    formerName: 'replica-redirected',
  },
  replicaConnected: {
    description: 'The replica connected to the new master.',
    text: ({ server }) => `${server} is replicating from the master`,
    channel: '+slave-reconf-done',
    isVerbose: true,
    formerName: 'replica-follows',
  },
  failoverEnded: {
    description:
      'A failover or switchover ended. `failover` contains its cause, its outcome and the duration of each phase.',
    text: ({ failover }) => failoverText(failover),
    channel: '+failover-end',
    progress: 'step',
  },
  noSuccessor: {
    description:
      'No replica is eligible for promotion. `ts history --all`, HTTP and notifications give the reason for each replica.',
    text: () => 'no replica can be promoted',
    detail: () => 'no replica can be promoted',
    remark: (_event, group) => exclusions(group),
    channel: '-failover-abort-no-good-slave',
    progress: 'step',
  },
  promotionFailed: {
    description: 'The promotion failed, and no other replica is eligible.',
    text: ({ server }) => `could not promote ${server}, and no other replica is eligible`,
    channel: '-failover-abort-slave-timeout',
    progress: 'step',
  },
  autoSwitchoverStarted: {
    description: 'An automatic switchover started. `cause` is `cannot-save`, `memory-full` or `monitor-late`.',
    text: ({ server, cause }) => `switching over from ${server}: ${causeText(cause)}`,
    channel: '+auto-switchover',
    formerName: 'relief-started',
  },
  switchoverRolledBack: {
    description: 'A switchover was rolled back. Writes continue on the original master.',
    text: (event) => `rolled back the switchover to ${event.server}: ${eventDetail(event)}`,
    detail: ({ abortCause }) => abortCauseText(abortCause),
    channel: '+switchover-rolled-back',
    payload: withDetail,
    progress: 'step',
    formerName: 'handover-undone',
  },
  rollbackFailed: {
    description: 'The original master could not be restored in time after a failed switchover. A new election follows.',
    text: (event) => `could not roll back the switchover: ${eventDetail(event)}`,
    detail: ({ former }) => `${former} was not restored as master in time`,
    channel: '-failover-abort-not-elected',
    progress: 'step',
    formerName: 'return-failed',
  },
  pauseEnded: {
    description: 'The pause set by `ts pause` expired.',
    text: () => 'the pause expired: automatic failover is enabled again',
    channel: '-paused',
    sharedId: () => [],
  },
} satisfies Partial<Definitions>;

const MEMBERSHIP = {
  orderChanged: {
    description: 'The server order changed to `order`.',
    text: ({ order }) => `the server order is now ${order.join(', ')}`,
    detail: ({ order }) => order.join(' '),
    channel: '+order-changed',
    payload: withDetail,
    sharedId: () => [],
  },
  memberAdded: {
    description: 'A server or voter was added to the group.',
    text: (event) => `${memberText(event)} was added to the group`,
    channel: '+member',
    sharedId: memberId,
  },
  memberRemoved: {
    description: 'A server or voter was removed from the group.',
    text: (event) => `${memberText(event)} was removed from the group`,
    channel: '-member',
    sharedId: memberId,
  },
  hostRemoved: {
    description: "This monitor's own host was removed from the group.",
    text: ({ monitor }) => `the host of ${monitor} was removed from the group`,
    detail: ({ removal }) => removalText(removal),
    channel: '+removed',
    payload: withDetail,
  },
} satisfies Partial<Definitions>;

const FENCING = {
  serverFenced: {
    description:
      'The local server was fenced. Replicas are fenced too, until they are promoted. A process that exits by itself causes only `server-down`.',
    text: ({ server }) => `fenced ${server}`,
    channel: '+fenced',
    isVerbose: true,
  },
  serverSuspended: {
    description:
      'The process of the local server was suspended, because it did not respond to a fence and the packet filter could not stop it. It keeps its memory.',
    text: ({ server }) => `suspended the process of ${server}, because nothing else could stop its writes`,
    channel: '+suspended',
  },
  serverKilled: {
    description:
      'The process of the local server was killed, because it did not respond to a fence, the packet filter could not stop it, and another server takes over.',
    text: ({ server }) => `killed the process of ${server}, because nothing else could stop its writes`,
    channel: '+killed',
  },
  serverUnfenced: {
    description: 'The server accepts writes. Reported by its local monitor.',
    text: ({ server }) => `${server} is accepting writes`,
    channel: '-fenced',
    isVerbose: true,
    progress: 'step',
    formerName: 'server-opened',
  },
  leaseReleased: {
    description:
      'This monitor released its lease because its server has exited, or is down and fenced. The others need not wait for the lease to expire.',
    text: (_event, by) => `${by} released its lease`,
    detail: () => 'released',
    channel: '-lease',
    isVerbose: true,
  },
  powerFenceStarted: {
    description:
      'The failed master is not known to be fenced, so the leader is [powering off its host](../concepts/watchdog.md#power-fencing).',
    text: ({ server }, by) => `${by} is powering off the host of ${server}: fencing was not confirmed`,
    channel: '+power-fence',
    progress: 'step',
  },
  powerFenceDone: {
    description: 'The host was powered off.',
    text: ({ server }) => `powered off the host of ${server}`,
    channel: '+power-fence-done',
    progress: 'step',
  },
  powerFenceFailed: {
    description: 'The host could not be powered off. The monitors retry before promoting `target`.',
    text: powerFenceText,
    channel: '-power-fence-failed',
    progress: 'step',
  },
} satisfies Partial<Definitions>;

const ADDRESSES = {
  addressAcquired: {
    description: 'This host acquired the [virtual addresses](../guides/virtual-address.md).',
    text: (_event, by) => `${by} acquired the virtual addresses`,
    channel: '+address',
    formerName: 'address-taken',
  },
  addressReleased: {
    description: 'This host released the virtual addresses.',
    text: (_event, by) => `${by} released the virtual addresses`,
    channel: '-address',
  },
  addressError: {
    description: 'This host failed to acquire or release the addresses, and will retry.',
    text: addressText,
    channel: '+address-error',
    payload: withDetail,
    formerName: 'address-problem',
  },
  addressWarning: {
    description:
      'The addresses do not or would not work on this host. `text` gives the cause: the interface, missing privileges, a stopped keepalived or [an edited keepalived.conf](../guides/keepalived.md#troubleshooting).',
    text: addressText,
    channel: '+address-warning',
    payload: withDetail,
    formerName: 'address-doubt',
  },
  addressWarningCleared: {
    description: 'The warning no longer applies.',
    text: (_event, by) => `the virtual address warning on ${by} has cleared`,
    channel: '-address-warning',
    formerName: 'address-doubt-ended',
  },
  addressRepaired: {
    description: 'An address was added or removed manually, and this monitor reverted the change.',
    text: addressText,
    channel: '+address-repaired',
    payload: withDetail,
    formerName: 'address-mended',
  },
  addressConflict: {
    description: 'Another machine is using one of the addresses. `text` includes its MAC address.',
    text: addressText,
    channel: '+address-conflict',
    payload: withDetail,
  },
} satisfies Partial<Definitions>;

const RECONCILIATION = {
  serverDemoted: {
    description: 'A server other than the master reported the master role, and was demoted.',
    text: ({ server }) => `demoted ${server}, which claimed to be the master`,
    channel: '+convert-to-slave',
  },
  replicaCorrected: {
    description: 'A replica was following the wrong server, and was pointed at the master.',
    text: ({ server }) => `reconfigured ${server}, which was following the wrong server`,
    channel: '+fix-slave-config',
    isVerbose: true,
  },
  divergedWritesSaved: {
    description:
      'A server returned with writes that the master does not have. They were [saved](../guides/lost-and-found.md), and the server rejoins as a replica.',
    text: ({ server, text }) => `saved diverged writes from ${server}: ${text}`,
    channel: '+diverged-writes-saved',
    payload: withDetail,
    formerName: 'history-kept',
  },
  divergedWritesNotSaved: {
    description: 'The diverged writes could not be saved. The server does not rejoin until this is resolved.',
    text: ({ server, text }) => `could not save diverged writes from ${server}: ${text}`,
    channel: '-diverged-writes-not-saved',
    payload: withDetail,
    formerName: 'history-not-kept',
  },
  divergedWritesDiscarded: {
    description: 'An operator discarded the diverged writes, and the server rejoins as a replica.',
    text: ({ server, text }) => `discarded diverged writes from ${server}: ${text}`,
    channel: '+diverged-writes-discarded',
    payload: withDetail,
    formerName: 'history-given-up',
  },
} satisfies Partial<Definitions>;

const BACKUPS = {
  backupFailed: {
    description:
      'A [backup](../guides/backups.md), its upload or its verification failed on this host. Failed retries are not reported.',
    text: ({ text }) => text,
    channel: '+backup-failed',
    payload: withDetail,
  },
} satisfies Partial<Definitions>;

const MONITORS = {
  monitorConnected: {
    description: 'This monitor started receiving heartbeats from another monitor.',
    text: ({ monitor }, by) => `${by} connected to ${monitor}`,
    channel: '+monitor-up',
    formerName: 'monitor-heard',
  },
  monitorDisconnected: {
    description: 'This monitor lost its connection to another monitor.',
    text: ({ monitor }, by) => `${by} lost its connection to ${monitor}`,
    channel: '-monitor-up',
    formerName: 'monitor-lost',
  },
  monitorMuted: {
    description: 'This monitor cannot persist its state, and has stopped voting.',
    text: (event) => `${event.monitor} cannot vote: ${eventDetail(event)}`,
    detail: ({ cause }) => muteText(cause),
    channel: '+muted',
    payload: withDetail,
  },
  stateOutdated: {
    description:
      'This monitor has stopped voting because its state file is out of date, for example after a restore from backup.',
    text: (event) => `${event.monitor} cannot vote: ${eventDetail(event)}`,
    detail: ({ by, remembered, promised }) =>
      `its state file is at epoch ${promised}, but ${by} has seen it at epoch ${remembered}`,
    channel: '+muted',
    payload: withDetail,
    formerName: 'memory-outdated',
  },
  monitorUnmuted: {
    description: 'This monitor has resumed voting.',
    text: ({ monitor }) => `${monitor} can vote again`,
    channel: '-muted',
  },
  monitorPaused: {
    description: "This monitor's process stalled for `pauseMs`. That time does not count towards failure detection.",
    text: ({ pauseMs }, by) => `${by} was paused for ${pauseMs} ms`,
    detail: ({ pauseMs }) => `this monitor was paused for ${pauseMs} ms`,
    channel: '+tilt',
    payload: () => '#tilt mode entered',
  },
  monitorResumed: {
    description: 'This monitor resumed probing. Immediately follows `monitor-paused`.',
    text: (_event, by) => `${by} resumed after a pause`,
    channel: '-tilt',
    payload: () => '#tilt mode exited',
  },
} satisfies Partial<Definitions>;

/** Keyed by the headings of the reference page. */
export const EVENT_SECTIONS: Readonly<Record<string, Readonly<Record<string, EventDefinition>>>> = {
  Servers: SERVERS,
  Elections: ELECTIONS,
  'Failovers and switchovers': FAILOVERS,
  Membership: MEMBERSHIP,
  Fencing: FENCING,
  'Virtual addresses': ADDRESSES,
  Reconciliation: RECONCILIATION,
  Backups: BACKUPS,
  Monitors: MONITORS,
};

export const EVENTS: Readonly<Record<Kind, EventDefinition>> = {
  ...SERVERS,
  ...ELECTIONS,
  ...FAILOVERS,
  ...MEMBERSHIP,
  ...FENCING,
  ...ADDRESSES,
  ...RECONCILIATION,
  ...BACKUPS,
  ...MONITORS,
};

/** The name that users see: the kind in kebab case. */
export function eventName({ kind }: { readonly kind: string }): string {
  return kind.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
}

export function eventNames(filter: (definition: EventDefinition) => boolean = () => true): readonly string[] {
  return Object.entries(EVENTS).flatMap(([kind, definition]) => (filter(definition) ? eventName({ kind }) : []));
}

export function eventText(event: EventData, by: string): string {
  return EVENTS[event.kind].text(event, by);
}

/** An event that carries its own `text` needs no `detail` in its definition. */
export function eventDetail(event: EventData): string | undefined {
  return 'text' in event ? event.text : EVENTS[event.kind].detail?.(event);
}

export function remarkOn(event: EventData, group: GroupAtEvent | undefined): EventRemark | null {
  return (group && EVENTS[event.kind].remark?.(event, group)) ?? null;
}

function withDetail(event: EventData, { instance }: PayloadParts): string {
  return `${instance} #${eventDetail(event)}`;
}

function roleDetail({ role }: EventOf<'roleMatches' | 'roleMismatch'>): string {
  return `new reported role is ${role}`;
}

function rolePayload({ role }: EventOf<'roleMatches' | 'roleMismatch'>, { instance }: PayloadParts): string {
  return `${instance} new reported role is ${role === 'master' ? 'master' : 'slave'}`;
}

function missingWrites(event: EventOf<'promotionStarted'>, group: GroupAtEvent): EventRemark | null {
  const { servers, master } = group.snapshot();
  const lagBytes = servers.find(({ server }) => server === event.server)?.lagBytes ?? 0;
  // If an operator had to accept the loss, report the same figure as the preview did.
  const prospect = group.forecast()?.servers.find(({ server }) => server === event.server);
  const missingBytes = prospect !== undefined && 'missingBytes' in prospect ? prospect.missingBytes : lagBytes;
  // In a switchover the server catches up before it is promoted.
  const isFailover = servers.some(({ server, isOdown }) => server === master && isOdown);
  if (!isFailover || missingBytes <= 0) return null;
  return { text: `, which is missing ${sizeText(missingBytes)} of writes`, data: { missing_bytes: missingBytes } };
}

function exclusions(group: GroupAtEvent): EventRemark | null {
  const prospects = group.forecast()?.servers ?? [];
  const replicas = prospects.filter((each) => each.kind === 'excluded');
  return replicas.length === 0 ? null : { text: `: ${replicasText(replicas, prospects)}`, data: {} };
}

const CAUSES: Readonly<Record<FailoverSummary['cause'], string>> = {
  'master-down': 'failover',
  switchover: 'switchover',
  'auto-switchover': 'automatic switchover',
  resumed: 'resumed failover',
};

const OUTCOMES: Readonly<Record<FailoverSummary['outcome'], string>> = {
  done: 'completed in',
  'rolled-back': 'rolled back after',
  'no-good-replica': 'failed with no eligible replica after',
  'not-elected': 'failed with no leader elected after',
  deposed: 'left to another leader after',
};

function failoverText({ cause, outcome, phases }: FailoverSummary): string {
  const totalMs = phases.reduce((sum, { durationMs }) => sum + durationMs, 0);
  const parts = phases.map(({ phase, durationMs }) => `${phase} ${Math.round(durationMs)}`).join(', ');
  return `${CAUSES[cause]} ${OUTCOMES[outcome]} ${Math.round(totalMs)} ms (${parts})`;
}

function memberText(event: EventOf<'memberAdded' | 'memberRemoved'>): string {
  return 'server' in event ? event.server : `monitor ${event.monitor}`;
}

function memberId(event: EventOf<'memberAdded' | 'memberRemoved'>): readonly string[] {
  return ['server' in event ? event.server : event.monitor];
}

function addressText({ text }: Extract<EventData, { text: string }>, by: string): string {
  return `virtual addresses on ${by}: ${text}`;
}
