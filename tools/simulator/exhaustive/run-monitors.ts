// Runs the real core in a small world, and checks the safety rules as its effects are performed.

import {
  create,
  deadline,
  endWrite,
  hostOf,
  isLinkMessage,
  livenessDeadline,
  pushEffects,
  renew,
  step,
  stepLiveness,
  takeEffects,
  tick,
  watchdogCommand,
  type CoreConfig,
  type Effect,
  type GroupState,
  type Input,
  type LivenessInput,
  type MonitorId,
  type OutgoingEffect,
  type Performer,
  type Requester,
  type ServerId,
  type WatchdogCommand,
} from '../../../sentinel/index.js';
import { unpersistedPromise } from '../checkers/durability.js';
import { Violation } from '../model/violation.js';
import { hasCopy, withEffect, withRecord } from './facts.js';
import { execute, isWritable, reportOf, type SmallAction } from './small-server.js';
import type { SmallMonitor, SmallWorld } from './small-world.js';

/** Messages that are delivered in every possible order. All others arrive immediately. */
const QUEUED: ReadonlySet<string> = new Set([
  'voteRequest',
  'vote',
  'write',
  'written',
  'release',
  'actionRequest',
  'actionResult',
]);

const PROBE_MS = 2;

/** Gives an input to a monitor and performs its effects. */
export function feed(world: SmallWorld, monitor: SmallMonitor, input: Input): void {
  if (monitor.state === null) return;
  if (input.kind === 'received' && isLinkMessage(input.message))
    return stepLinks(world, monitor, { ...input, message: input.message });
  if (input.kind === 'linked' || input.kind === 'unlinked') stepLinks(world, monitor, input);
  step(monitor.state, input, world.now);
  flush(world, monitor);
}

/** Like src/monitor/core/core-host.ts. */
function stepLinks(world: SmallWorld, monitor: SmallMonitor, input: LivenessInput | null): void {
  const { state } = monitor;
  if (state === null) return;
  for (const effect of stepLiveness(state.liveness, input, world.now)) {
    if (effect.kind === 'send') send(world, monitor, effect);
    else if (effect.kind === 'renewed') renew(state);
    else tick(state, world.now);
    if (effect.kind !== 'send') flush(world, monitor);
  }
}

/** Starts a monitor with the record on its disk. */
export function start(world: SmallWorld, monitor: SmallMonitor, config: CoreConfig): void {
  monitor.state = create(config, { seed: 1, now: world.now, record: monitor.disk });
  flush(world, monitor);
  for (const other of world.monitors.values()) {
    if (other === monitor || other.state === null || !isOpen(world, monitor.id, other.id)) continue;
    feed(world, monitor, { kind: 'linked', peer: other.id });
    feed(world, other, { kind: 'linked', peer: monitor.id });
  }
}

/** Advances the clock to the next deadline or probe response. */
export function passTime(world: SmallWorld): void {
  const next = [...world.monitors.values()].map((monitor) => nextMs(world, monitor));
  world.now = Math.max(world.now, Math.min(world.left.untilMs, ...next));
  for (const monitor of world.monitors.values())
    if (monitor.state !== null && livenessDeadline(monitor.state.liveness) <= world.now)
      stepLinks(world, monitor, null);
  for (const monitor of world.monitors.values()) {
    for (const server of monitor.probes.splice(0)) probe(world, monitor, server);
    if (monitor.state === null || deadline(monitor.state) > world.now) continue;
    tick(monitor.state, world.now);
    flush(world, monitor);
  }
}

function nextMs(world: SmallWorld, { state, probes }: SmallMonitor): number {
  if (state === null) return Number.POSITIVE_INFINITY;
  return probes.length > 0 ? world.now + PROBE_MS : Math.min(deadline(state), livenessDeadline(state.liveness));
}

/** Completes the pending disk write. */
export function endWriting(world: SmallWorld, monitor: SmallMonitor): void {
  const { writing } = monitor.pipeline;
  if (writing === null) return;
  monitor.disk = writing;
  world.facts = withRecord(world.facts, monitor.id, writing);
  endWrite(monitor.pipeline, true, performerOf(world, monitor));
  feed(world, monitor, { kind: 'persisted', record: writing });
}

/** Completes the monitor's pending action and gives it the result. */
export function endAction(world: SmallWorld, monitor: SmallMonitor): void {
  const { action } = monitor;
  if (action === null) return;
  monitor.action = null;
  act(world, monitor, action, action.requester);
}

/** Messages that are in flight still arrive. */
export function cutOffFirstHost(world: SmallWorld): void {
  world.cutOff = new Set([...world.monitors.keys()].slice(0, 1).map(hostOf));
}

export function isOpen({ cutOff }: SmallWorld, a: MonitorId | ServerId, b: MonitorId | ServerId): boolean {
  return hostOf(a) === hostOf(b) || (!cutOff.has(hostOf(a)) && !cutOff.has(hostOf(b)));
}

/** Performs the effects of the latest step. */
function flush(world: SmallWorld, monitor: SmallMonitor): void {
  if (monitor.state === null) return;
  followWatchdog(world, watchdogCommand(monitor.state));
  pushEffects(monitor.pipeline, takeEffects(monitor.state), performerOf(world, monitor));
  storeWithoutPromise(world, monitor);
}

function followWatchdog(world: SmallWorld, command: WatchdogCommand | null): void {
  const server = command === null ? undefined : world.servers.get(command.server);
  if (command === null || server === undefined || command.kind === 'expire') return;
  const closesAtMs = command.kind === 'renew' ? command.untilMs : Number.POSITIVE_INFINITY;
  if (closesAtMs === server.closesAtMs) return;
  world.servers.set(server.id, { ...server, closesAtMs });
  checkWriters(world);
}

function performerOf(world: SmallWorld, monitor: SmallMonitor): Performer {
  return { write: () => undefined, perform: (effect) => perform(world, monitor, effect) };
}

/**
 * A record without a new promise is stored immediately, because its timing makes no difference. With
 * `persist-before-send` disabled, promises do not wait for the disk.
 */
function storeWithoutPromise(world: SmallWorld, monitor: SmallMonitor): void {
  const { disk, pipeline } = monitor;
  const record = pipeline.writing;
  if (record === null) return;
  const isPromise =
    disk?.promised !== record.promised || disk.votedFor !== record.votedFor || disk.groupState !== record.groupState;
  if (!isPromise) endWriting(world, monitor);
  else if (world.sabotage.has('persist-before-send')) releasePromises(world, monitor);
}

/** Sends promises although the record is not on disk. */
function releasePromises(world: SmallWorld, monitor: SmallMonitor): void {
  for (const promise of monitor.pipeline.afterWriting.splice(0)) perform(world, monitor, promise);
}

function perform(world: SmallWorld, monitor: SmallMonitor, effect: OutgoingEffect): void {
  world.facts = withEffect(world.facts, monitor.id, effect);
  switch (effect.kind) {
    case 'send':
      return send(world, monitor, effect);
    case 'promote':
    case 'unfence':
    case 'follow':
    case 'saveDivergedWrites':
    case 'hold':
    case 'resume':
    case 'fence':
      return begin(world, monitor, effect, null);
    case 'performFor':
      return begin(world, monitor, effect.action, effect.requester);
    case 'probe':
      return void monitor.probes.push(effect.server);
    case 'inspect':
    case 'wake':
    case 'powerOff':
    case 'link':
    case 'unlink':
    case 'contact':
    case 'detach':
    case 'prepareVirtualAddress':
    case 'claimVirtualAddress':
    case 'releaseVirtualAddress':
    case 'event':
    case 'answer':
  }
}

/** Only a promotion takes time. `requester` is the leader that has delegated the action, if one has. */
function begin(world: SmallWorld, monitor: SmallMonitor, action: SmallAction, requester: Requester | null): void {
  if (action.kind !== 'promote') return act(world, monitor, action, requester);
  if (!action.isReturn) checkPromotion(world, monitor, action);
  monitor.action = { ...action, requester };
}

function send(world: SmallWorld, monitor: SmallMonitor, { to, message }: Extract<Effect, { kind: 'send' }>): void {
  const lengthMs = monitor.state?.config.lease.lengthMs ?? 0;
  const promise = unpersistedPromise(message, { to, disk: monitor.disk, lengthMs });
  if (promise !== null) throw new Violation('persist-before-send', `${monitor.id}: ${message.kind} ${promise}`);
  const receiver = world.monitors.get(to);
  if (receiver === undefined || receiver.state === null || !isOpen(world, monitor.id, to)) return;
  const link = `${monitor.id}>${to}`;
  if (!QUEUED.has(message.kind)) return feed(world, receiver, { kind: 'received', from: monitor.id, message });
  const envelopes = world.links.get(link) ?? [];
  envelopes.push({ from: monitor.id, to, message });
  world.links.set(link, envelopes);
}

function probe(world: SmallWorld, monitor: SmallMonitor, id: ServerId): void {
  const server = world.servers.get(id);
  if (server === undefined) return;
  if (!isOpen(world, monitor.id, id))
    return feed(world, monitor, { kind: 'probed', server: id, result: { kind: 'silent' } });
  const master = server.master === null ? undefined : world.servers.get(server.master);
  const hasMaster = master?.isUp === true && master.role === 'master' && isOpen(world, id, master.id);
  feed(world, monitor, { kind: 'probed', server: id, result: reportOf(server, hasMaster) });
}

function act(world: SmallWorld, monitor: SmallMonitor, action: SmallAction, requester: Requester | null): void {
  const before = world.servers.get(action.server);
  const isReached = before !== undefined && isOpen(world, monitor.id, action.server);
  const { server, result } = isReached ? execute(before, action) : UNREACHED;
  if (server !== null) world.servers.set(action.server, server);
  checkWriters(world);
  if (requester === null)
    feed(world, monitor, { kind: 'performed', action: action.kind, server: action.server, result });
  else feed(world, monitor, { kind: 'performedFor', requester, server: action.server, result });
}

const UNREACHED = { server: null, result: { isDone: false, reason: 'no answer' } } as const;

function checkWriters({ servers, now }: SmallWorld): void {
  const writers = [...servers.values()].flatMap((server) => (isWritable(server, now) ? server.id : []));
  if (writers.length > 1) throw new Violation('one-writer', `${writers.join(' and ')} accept writes at the same time`);
}

/** A majority of the plan's voters must have it on disk, or its sole voter. The leader need not be among them. */
function checkPromotion(world: SmallWorld, { id }: SmallMonitor, { server }: SmallAction): void {
  const plans = [...world.monitors.values()].flatMap(({ disk }) =>
    disk?.groupState?.target === server ? disk.groupState : [],
  );
  const isStored = ({ epoch, version, voters, soleVoter }: GroupState): boolean => {
    const deciding = soleVoter === undefined ? voters : [soleVoter];
    return 2 * deciding.filter((voter) => hasCopy(world.facts, `${epoch}/${version}`, voter)).length > deciding.length;
  };
  if (plans.some(isStored)) return;
  throw new Violation('group-state-before-promotion', `${id} promotes ${server}, but too few disks have the plan`);
}
