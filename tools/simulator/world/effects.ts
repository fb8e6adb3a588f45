// Performs a monitor's effects in the simulated world: probes, actions on servers, messages and virtual addresses.

import {
  actionTimeoutMs,
  minReplicas,
  waivedReplicas,
  type ActionResult,
  type Requester,
  type Effect,
  type Position,
  type ProbeResult,
  type ServerId,
  type Message,
  type MonitorId,
} from '../../../sentinel/index.js';
import { withFetchedAncestry } from '../../../src/monitor/groups/gather-writes.js';
import { worldTime, type Host } from '../model/host.js';
import { commonOffset } from '../model/lineage.js';
import { perform, SUPERSEDED, type ModelAction, type ModelServer } from '../model/model-server.js';
import { answerProbe, limitFullSyncs } from '../model/replication.js';
import type { Cluster } from '../model/cluster.js';
import { escalate, maybeAdmit, maybeReadmit, type ProcessContext } from './server-process.js';
import { gatherWrites, prepareSuccessor, type WitnessCheck } from './synchronous-replication.js';
import { masterIn } from '../model/voters.js';

/** What an effect needs from the process that runs it. */
export interface EffectContext extends ProcessContext {
  readonly receive: (host: Host, from: MonitorId, message: Message) => void;
}

type ProbeEffect = Extract<Effect, { kind: 'probe' }>;

/** The server builds its report when the probe arrives, and the response takes as long again to get back. */
export function probe(host: Host, effect: ProbeEffect, context: EffectContext): void {
  const { server: id, depth, timeoutMs, fullSync } = effect;
  const { cluster } = context;
  const server = serverOf(cluster, id);
  let isOver = false;
  const finish = (result: ProbeResult): void => {
    if (isOver) return;
    isOver = true;
    context.feed(host, { kind: 'probed', server: id, result });
  };
  const { incarnation } = host;
  const delayMs = latencyMs(cluster, host, server);
  const timeOut = (): void => context.later(host, timeoutMs, () => finish({ kind: 'silent' }));
  const respond = (): void => {
    if (host.incarnation !== incarnation) return;
    if (host.n === server.n) {
      maybeReadmit(server);
      maybeAdmit(host, server, context);
    }
    const result = answerProbe(cluster.servers, server, { depth, instances: host.instances });
    if (!cluster.network.reaches(host.n, server.n)) return timeOut();
    if (depth === 'report' && result.kind === 'answered') limitFullSyncs(cluster.servers, server, fullSync);
    context.later(host, delayMs / 2, () => finish(result));
  };
  const send = (retryMs: number): void => {
    if (isOver) return;
    if (cluster.network.reaches(host.n, server.n)) return context.later(host, delayMs / 2, arrive);
    if (retryMs === FIRST_RETRANSMISSION_MS) timeOut();
    if (retryMs < timeoutMs) context.later(host, retryMs, () => send(2 * retryMs));
  };
  const arrive = (): void => {
    if (!server.isHung || !server.isUp) return respond();
    server.backlog.push(respond);
    server.retries.push(() => host.incarnation === incarnation && send(FIRST_RETRANSMISSION_MS));
    timeOut();
  };
  send(FIRST_RETRANSMISSION_MS);
}

/** TCP repeats a lost handshake after this time, and doubles it. Other lost segments are repeated sooner. */
const FIRST_RETRANSMISSION_MS = 1000;

/** Sends an action to a server, optionally for a leader. The server may perform it even if the response is lost. */
export function act(host: Host, action: ModelAction, context: EffectContext, requester: Requester | null = null): void {
  const { cluster } = context;
  const server = serverOf(cluster, action.server);
  const timeoutMs = timeoutOf(host, action);
  const delayMs = latencyMs(cluster, host, server);
  let isOver = false;
  let fetched: Position | null = null;
  const end = (outcome: ActionResult): void => {
    if (isOver) return;
    isOver = true;
    const result = withFetchedAncestry(outcome, fetched);
    const { kind, server: acted } = action;
    if (requester === null) context.feed(host, { kind: 'performed', action: kind, server: acted, result });
    else context.feed(host, { kind: 'performedFor', requester, server: acted, result });
  };
  const { instance } = server;
  context.later(host, timeoutMs, () => {
    if (isOver) return;
    // A replica accepts no writes, and a process that has restarted has not been asked.
    const isEscalated = action.kind === 'fence' && !action.keepsClients && server.instance === instance;
    end(
      isEscalated ? escalate(server, action.lastResort, { ...context, host }) : { isDone: false, reason: 'no answer' },
    );
  });
  if (!cluster.network.admits(host.n, server.n)) return;
  const isWanted = host.n === server.n ? trackFenceRequest(host, action) : always;
  const execute = (): void => {
    const isGone = !server.isUp || server.instance !== instance;
    const result = isGone ? GONE[action.kind] : isWanted() ? apply(host, server, action, cluster) : SUPERSEDED;
    if (!cluster.network.isCut(server.n, host.n)) context.later(host, delayMs / 2, () => end(result));
  };
  const send = (): void =>
    cluster.scheduler.later(server.enqueue(cluster.scheduler.now + delayMs / 2) - cluster.scheduler.now, () => {
      if (server.isHung) server.backlog.push(execute);
      else execute();
    });
  if (action.kind === 'promote' && action.source !== undefined) {
    fetched = fetchWrites(cluster, host, { successor: server, source: serverOf(cluster, action.source) });
    return context.later(host, delayMs + WITNESS_POLL_MS, send);
  }
  const witnesses = action.kind === 'promote' ? (action.witnesses ?? 0) : 0;
  const { groupState = null, promised: epoch } = host.state?.record ?? {};
  if (witnesses === 0 || groupState === null || epoch === undefined) return send();
  const lost = serverOf(cluster, masterIn(groupState));
  const check = { cluster, host, successor: server, epoch, lost, covered: new Set<ModelServer>() };
  gather(check, context, {
    witnesses,
    untilMs: cluster.scheduler.now + timeoutMs / 2,
    onEnd: (isConfirmed) => (isConfirmed ? send() : end(UNCONFIRMED)),
  });
}

/**
 * Models `fetchWrites` of src/monitor/groups/gather-writes.ts. As in Redis, the source first becomes a fenced master.
 *
 * @returns the position of the source; null if it does not respond
 */
function fetchWrites(
  cluster: Cluster,
  host: Host,
  { successor, source }: Record<'successor' | 'source', ModelServer>,
): Position | null {
  const responds = ({ isUp, isHung, n }: ModelServer): boolean => isUp && !isHung && cluster.network.reaches(host.n, n);
  if (!responds(source)) return null;
  if (cluster.configOf(host.monitor).actsFrom !== 'own-host') source.promote({ isReturn: true });
  const { offset } = successor.position;
  const isBehind = offset < source.position.offset && commonOffset(successor.stream, source.stream) === offset;
  if (responds(successor) && isBehind) {
    successor.follow(source.id);
    if (cluster.network.reaches(successor.n, source.n)) successor.catchUp(source.stream);
  }
  return source.position;
}

interface WitnessGoal {
  readonly witnesses: number;
  readonly untilMs: number;
  readonly onEnd: (isConfirmed: boolean) => void;
}

const WITNESS_POLL_MS = 5;

const UNCONFIRMED: ActionResult = { isDone: false, reason: 'may be missing acknowledged writes' };

const always = (): boolean => true;

/** A host's files and processes are out of reach of other hosts. */
const NOT_LOCAL: ActionResult = { isDone: false, reason: 'only the local monitor can do that' };

/**
 * The results if the server has exited; its next process never sees these commands. A fence succeeds, because a dead
 * process accepts no writes.
 */
const GONE: Readonly<Record<ModelAction['kind'], ActionResult>> = {
  promote: { isDone: false, reason: 'connection refused' },
  follow: { isDone: false, reason: 'connection refused' },
  saveDivergedWrites: { isDone: false, reason: 'connection refused' },
  hold: { isDone: false, reason: 'connection refused' },
  resume: { isDone: false, reason: 'connection refused' },
  unfence: { isDone: false, reason: 'connection refused' },
  fence: { isDone: true, position: null },
};

interface Envelope {
  readonly to: MonitorId;
  readonly message: Message;
}

/** The message may be lost or duplicated. It is also lost if the network is cut while it is in flight. */
export function sendMessage(host: Host, { to, message }: Envelope, context: EffectContext): void {
  const { network, scheduler } = context.cluster;
  const receiver = hostOfMonitor(context.cluster, to);
  const atMs = network.carries(host.n, receiver.n) ? network.arrivalMs(host.n, receiver.n, scheduler.now) : null;
  if (atMs === null) return;
  const { incarnation } = receiver;
  const arrive = (): void => {
    if (receiver.incarnation === incarnation && network.carries(host.n, receiver.n))
      context.later(receiver, 0, () => context.receive(receiver, host.monitor, message));
  };
  scheduler.later(atMs - scheduler.now, arrive);
  if (network.isDuplicated()) scheduler.later(atMs - scheduler.now, arrive);
}

/** How long a host takes to add or remove its virtual addresses. */
const CHANGE_MS = 2;

type VirtualAddressAction = Extract<Effect, { kind: 'claimVirtualAddress' | 'releaseVirtualAddress' }>;

/**
 * The kernel holds the addresses until the claim expires, even if the monitor dies. A later release cancels a claim.
 */
export function moveVirtualAddress(
  host: Host,
  action: VirtualAddressAction,
  { cluster, feed, later }: EffectContext,
): void {
  const { incarnation } = host;
  if (action.kind === 'releaseVirtualAddress') host.addressRequests += 1;
  const request = host.addressRequests;
  const execute = (): void => {
    if (host.incarnation !== incarnation) return;
    if (action.kind === 'releaseVirtualAddress') host.addressUntilMs = Number.NEGATIVE_INFINITY;
    else if (request === host.addressRequests) host.addressUntilMs = worldTime(host, action.untilMs);
    later(host, 0, () => feed(host, { kind: 'virtualAddressMoved', action: action.kind, result: { isDone: true } }));
  };
  cluster.scheduler.later(CHANGE_MS, execute);
}

/** Polls the witnesses until the successor has the writes of enough of them. */
function gather(check: WitnessCheck, context: EffectContext, goal: WitnessGoal): void {
  const { cluster, host, covered } = check;
  gatherWrites(check);
  context.later(host, cluster.network.latencyMs() + WITNESS_POLL_MS, () => {
    if (cluster.scheduler.now >= goal.untilMs) goal.onEnd(false);
    else if (covered.size >= goal.witnesses) goal.onEnd(true);
    else gather(check, context, goal);
  });
}

/** As in src/host/fence/, an unfence is dropped if the local monitor has requested a fence since. */
function trackFenceRequest(host: Host, { kind }: ModelAction): () => boolean {
  if (kind !== 'fence' && kind !== 'unfence') return always;
  const { incarnation } = host;
  host.requests += 1;
  const request = host.requests;
  return () => kind === 'fence' || (host.requests === request && host.incarnation === incarnation);
}

function apply(host: Host, server: ModelServer, action: ModelAction, cluster: Cluster): ActionResult {
  if (host.n !== server.n && cluster.configOf(host.monitor).actsFrom === 'own-host') return NOT_LOCAL;
  const { replicaRule } = server;
  if (action.kind === 'unfence' && replicaRule !== null && host.state !== null) {
    const waived = cluster.watchdog === 'filter' ? waivedReplicas(host.state) : 0;
    server.replicaRule = { ...replicaRule, minReplicas: minReplicas(host.state) - waived };
  }
  if (action.kind === 'promote' && host.state !== null) prepareSuccessor(server, host.state);
  if (action.kind === 'unfence') Object.assign(server, { isBlocked: false, isClosed: false });
  const result = perform(server, action);
  cluster.observers.onAction(server, action, host);
  return result;
}

/** A monitor measures timeouts on its own clock. */
function timeoutOf(host: Host, action: ModelAction): number {
  const usualMs = host.state === null ? 0 : actionTimeoutMs(host.state, action.server);
  const ownMs = action.kind === 'fence' ? action.timeoutMs : usualMs;
  return worldTime(host, ownMs) - worldTime(host, 0);
}

function latencyMs(cluster: Cluster, host: Host, server: ModelServer): number {
  return host.n === server.n ? 1 : cluster.network.latencyMs();
}

function serverOf(cluster: Cluster, id: ServerId): ModelServer {
  const found = cluster.servers.get(id);
  if (found === undefined) throw new RangeError(`no server ${id}`);
  return found;
}

export function hostOfMonitor(cluster: Cluster, monitor: MonitorId): Host {
  const found = cluster.hosts.get(monitor);
  if (found === undefined) throw new RangeError(`no monitor ${monitor}`);
  return found;
}
