// A policy that decides by chance. It reports facts truthfully or not at all, and proposes whatever comes up. Most of
// its proposals are plausible, or no master would ever be unfenced.

import {
  epoch,
  isLinkMessage,
  type GroupState,
  type Heartbeat,
  type Message,
  type MonitorId,
  type ServerId,
} from '../../../sentinel/index.js';
import {
  currentVoters,
  kernel,
  masterFence,
  send,
  serversOf,
  type KernelView,
} from '../../../sentinel/kernel/index.js';
import type { SeededRandom } from '../model/seeded-random.js';
import type { KernelHost } from './host.js';

/** One step of one monitor. */
export interface Turn {
  readonly random: SeededRandom;
  readonly view: KernelView;
  readonly host: KernelHost;
  readonly hosts: readonly KernelHost[];
  /** Whether it is this monitor's time to lead. The others rarely try, or no leader would finish anything. */
  readonly isEager: boolean;
  readonly habits: Habits;
  /** Tells the checks which group state a write in this epoch has replaced. */
  readonly noteWrite: (epoch: number, before: GroupState | null) => void;
}

/** How the policy of one world behaves. Chances are per mille. */
export interface Habits {
  /** Each occurs as often as it is to be picked. */
  readonly moves: readonly Move[];
  readonly changes: readonly Change[];
  /** The chance that a leader leaves a stable group state of its epoch alone. */
  readonly patience: number;
  /** The chance that a write takes the plausible next step. */
  readonly diligence: number;
  /** The chance that a leader writes again at once. */
  readonly haste: number;
  /** The chance that a monitor campaigns although it is not its time. */
  readonly rivalry: number;
}

type Move = (turn: Turn) => unknown;
type Change = (turn: Turn, before: GroupState) => Partial<GroupState>;

/** Each world does a few things often and others never, because an even mix rarely repeats anything (swarm testing). */
export function drawHabits(random: SeededRandom, founders: number): Habits {
  const { master, watchdog, soleVoter, members } = CHANGES;
  const subjects = [Object.values(CHANGES).flat(), master, watchdog, members];
  const changes = founders === 2 && random.chance(350) ? soleVoter : random.pick(subjects);
  const moves = MOVES.flatMap(([weight, move]) =>
    Array.from({ length: weight * random.pick([weight < 10 ? 0 : 1, 1, 1, 3]) }, () => move),
  );
  return {
    moves,
    changes,
    patience: random.pick([700, 930, 930]),
    diligence: random.pick(changes === members ? [50, 700] : [200, 700, 700]),
    haste: random.pick(changes === members ? [0, 800, 800] : [0, 0, 500]),
    rivalry: random.pick([20, 20, 200]),
  };
}

/** What a monitor may do at any time, and how often it does in comparison. */
const MOVES: readonly (readonly [weight: number, move: Move])[] = [
  [30, sendHeartbeat],
  [15, sendLinkHeartbeat],
  [15, ({ view }) => kernel.applyRenewals(view)],
  [20, ({ view }) => kernel.unfence(view, {})],
  [20, writeAnything],
  [8, repeatWrite],
  [15, campaign],
  [3, ({ view }) => kernel.fence(view, { askMs: 0, timeoutMs: 0, keepsClients: false, lastResort: 'kill' })],
  [
    3,
    ({ view, hosts }) =>
      kernel.releaseLease(
        view,
        hosts.map(({ id }) => id),
      ),
  ],
  [3, ({ view, random }) => kernel.wantDisarmed(view, random.chance(600))],
  [2, ({ view }) => kernel.persist(view)],
  [1, ({ view }) => kernel.stopRequesting(view)],
  [1, ({ view }) => kernel.stopRenewing(view)],
  [1, ({ view }) => kernel.leaveLinks(view)],
  [1, ({ view, random }) => kernel.distrustFence(view, random.pick(['unknown', 'unfenced'] as const), view.now)],
  [1, ({ view, random, hosts }) => kernel.resetLink(view.liveness, random.pick(hosts).id)],
  [1, ({ view, random }) => random.chance(100) && kernel.noteLeader(view, epoch(view.record.promised + 1))],
  [2, stopAnyServer],
];

export function receive(turn: Turn, from: MonitorId, message: Message): void {
  const { view, random } = turn;
  if (isLinkMessage(message)) {
    const { ack } = kernel.onLinkMessage(view.liveness, from, message, view.now);
    if (ack !== null) send(view, from, ack);
    return;
  }
  if (message.kind === 'write') return void kernel.onWrite(view, from, message.groupState, {});
  const groupState = 'groupState' in message ? message.groupState : null;
  if (groupState !== null && random.chance(900)) kernel.learn(view, from, groupState, {});
  if (message.kind === 'voteRequest')
    kernel.vote(view, from, message.epoch, random.chance(50) ? { kind: 'busy' } : null);
  if (message.kind === 'vote') kernel.onVote(view, from, message);
  if (message.kind === 'written') kernel.onWritten(view, from, message);
  if (message.kind === 'written' && random.chance(500)) kernel.wantDisarmed(view, true);
  if (message.kind === 'vote') kernel.noteLeader(view, message.promised);
  if ((message.kind === 'vote' || message.kind === 'written') && random.chance(500)) writeAnything(turn);
  if (message.kind === 'leased') kernel.onLeased(view, from, message);
  if (message.kind === 'leased' && view.fence.state !== 'unfenced' && random.chance(500)) kernel.unfence(view, {});
  if (message.kind === 'release') kernel.onRelease(view, from, message.seq);
  if (message.kind !== 'heartbeat') return;
  kernel.onHeartbeat(view, from, message);
  kernel.grantLease(view, from, message, { isRenewed: random.chance(800), recordedMs: 0 });
}

function sendAll({ view, hosts, host }: Turn, message: Message): void {
  for (const { id } of hosts) if (id !== host.id) send(view, id, message);
}

function sendHeartbeat(turn: Turn): void {
  const { view, random, host } = turn;
  const { groupState } = view.record;
  const seq = host.nextSeq();
  const length = random.chance(900) ? view.config.lease : { lengthMs: random.between(1, 1500), marginMs: 0 };
  const beat = { kind: 'heartbeat', seq, version: groupState, lease: kernel.requestLease(view, seq, length) };
  // The kernel reads no other field.
  sendAll(turn, { ...beat, masterFence: masterFence(view) ?? undefined } as Partial<Heartbeat> as Heartbeat);
  if (groupState !== null && random.chance(300)) sendAll(turn, { kind: 'groupState', groupState });
}

function sendLinkHeartbeat({ view }: Turn): void {
  const seq = kernel.beginLinkHeartbeat(view.liveness, view.now);
  const load = { lateMs: 0, backlogMs: 0, postponedMs: 0 };
  for (const [to, { withdrawals }] of view.liveness.links)
    send(view, to, { kind: 'linkHeartbeat', seq, withdrawals, load });
}

function campaign(turn: Turn): void {
  const { view, random } = turn;
  const { promised, groupState } = view.record;
  const isLeading = view.term?.epoch === promised && view.term.isElected;
  if (!random.chance(turn.isEager && !isLeading ? 1000 : turn.habits.rivalry)) return;
  const next = epoch(promised + random.pick([0, 1, 1, 1, 2]));
  if (kernel.campaign(view, next)) sendAll(turn, { kind: 'voteRequest', epoch: next, purpose: 'change', groupState });
}

function repeatWrite(turn: Turn): void {
  const groupState = turn.view.written?.groupState;
  if (groupState !== undefined) sendAll(turn, { kind: 'write', groupState });
}

function writeAnything(turn: Turn): void {
  const { view, random, habits } = turn;
  kernel.takeOffice(view);
  const { groupState, promised } = view.record;
  // A master needs some time under one group state to get its lease.
  if (groupState?.epoch === promised && groupState.phase === 'stable' && random.chance(habits.patience)) return;
  do writeOnce(turn);
  while (random.chance(habits.haste));
}

function writeOnce(turn: Turn): void {
  const { view, random, habits } = turn;
  const { groupState } = view.record;
  const before = groupState ?? firstGroupState(turn);
  const version = { epoch: view.term?.epoch ?? view.record.promised, version: before.version + 1 };
  const first = random.chance(habits.diligence) ? nextStep : random.pick(habits.changes);
  const others = Array.from({ length: random.pick([0, 0, 0, 1, 2]) }, () => random.pick(habits.changes));
  const next = { ...before, ...version };
  for (const change of [first, ...others]) Object.assign(next, change(turn, before));
  if (kernel.write(view, next, {}) !== null) return;
  turn.noteWrite(next.epoch, groupState);
  repeatWrite(turn);
}

/** Completes the change that is in progress, or begins to replace the master. */
function nextStep(turn: Turn, { epoch: written, target, next, version }: GroupState): Partial<GroupState> {
  if (version === 0 || (written !== turn.view.term?.epoch && (target ?? next) !== null)) return {};
  if (target !== null) return { ...STABLE, master: target, soleVoter: undefined, isDisarmed: undefined };
  if (next !== null) return { ...next, next: null, soleVoter: undefined };
  return { phase: turn.random.pick(['promoting', 'promoting', 'switchover'] as const), target: anyServer(turn) };
}

const STABLE = { phase: 'stable', target: null } as const;

/** By what they change. */
const CHANGES: Readonly<Record<'master' | 'watchdog' | 'soleVoter' | 'members', readonly Change[]>> = {
  master: [
    () => STABLE,
    (_, { master, target }) => ({ ...STABLE, master: target ?? master }),
    (turn) => ({ master: anyServer(turn) }),
    (turn) => ({ phase: 'promoting', target: anyServer(turn) }),
    (turn) => ({ phase: 'switchover', target: anyServer(turn) }),
  ],
  watchdog: [({ random }) => ({ isDisarmed: random.chance(400) || undefined })],
  soleVoter: [({ random }, { voters }) => ({ soleVoter: random.chance(700) ? random.pick(voters) : undefined })],
  members: [
    (turn, before) => ({ next: otherMembers(turn, before) }),
    (turn, before) => ({ ...(before.next ?? otherMembers(turn, before)), next: null }),
    () => ({ next: null }),
  ],
};

function anyServer({ random, view }: Turn): ServerId {
  return random.pick(serversOf(view));
}

/** Adds or removes one host, or only its monitor or its server. */
function otherMembers({ random, hosts }: Turn, { voters, order, former }: GroupState): NonNullable<GroupState['next']> {
  const { id, server } = random.pick(hosts);
  const toggled = <T>(list: readonly T[], item: T): readonly T[] =>
    random.chance(200) ? list : list.includes(item) ? list.filter((each) => each !== item) : [...list, item];
  const removal = random.chance(500) ? [{ monitor: id, server, atUnixMs: 0 }] : [];
  return { voters: toggled(voters, id), order: toggled(order, server), former: [...former.slice(-2), ...removal] };
}

function firstGroupState(turn: Turn): GroupState {
  const members = { order: serversOf(turn.view), voters: currentVoters(turn.view), former: [], next: null };
  return { epoch: epoch(0), version: 0, ...STABLE, master: anyServer(turn), ...members, pause: null, sinceUnixMs: 0 };
}

function stopAnyServer({ view, random, hosts }: Turn): void {
  const host = hosts.find(({ server }) => server === view.record.groupState?.master) ?? random.pick(hosts);
  if (view.record.groupState?.phase === 'stable' && random.chance(900)) return;
  host.stopServer();
  kernel.onStopped(view, host.server);
}
