// The state machine for watched groups. It probes servers and reports what it sees, but never changes a server.

import { periodsOf, type CoreConfig } from '../model/config.js';
import type { EventData } from '../model/event.js';
import { epoch, hostOf, type MonitorId, type ServerId } from '../model/ids.js';
import type { Input } from '../model/input.js';
import type { Message, Observation } from '../model/message.js';
import type { ProbeResult } from '../model/report.js';
import { ServerHealth } from '../state/health.js';
import type { Liveness } from '../state/liveness.js';
import { unixMs } from '../state/state.js';
import { isDue, startTimer } from '../state/timers.js';
import { evaluateHealth, forgetSilence, healthEvent, onProbed } from '../detection/detector.js';
import { probeSoon } from '../probes/probe.js';
import { concernsIn } from '../show/notes.js';
import {
  agreementOn,
  electedMaster,
  freshObservations,
  heardAtMs,
  isAgreedDown,
  ownObservation,
} from './watch-state.js';
import type { Watch, WatchEffect } from './watch-state.js';

export function createWatch(config: CoreConfig, now: number, liveness: Liveness): Watch {
  const others = config.voters.filter((voter) => voter !== config.self);
  return {
    config,
    periods: periodsOf(config),
    liveness,
    now,
    timers: new Map(),
    unixOffsetMs: config.unixOffsetMs,
    serverHealth: new Map(config.servers.map((server) => [server, new ServerHealth(server, now)])),
    peers: new Map(others.map((peer) => [peer, { isLinked: false, heardAtMs: null, observation: null }])),
    master: null,
    isMasterDown: false,
    isDrained: false,
    changedUnixMs: new Map(config.servers.map((server) => [server, Math.round(now + config.unixOffsetMs)])),
    findings: [],
    problems: [],
    reported: null,
    effects: others.map((peer) => ({ kind: 'link', peer, isFormer: false })),
  };
}

/** Processes one input, or null if only time has passed, and returns the effects. */
export function stepWatch(watch: Watch, input: Input | null, clock: WatchClock): readonly WatchEffect[] {
  passTime(watch, clock);
  watch.timers.clear();
  // Half the tilt threshold, so that a slight delay does not trigger it.
  startTimer(watch, 'tick', watch.now + watch.periods.tiltTriggerMs / 2);
  if (input !== null) onInput(watch, input);
  for (const health of watch.serverHealth.values()) evaluateServer(watch, health);
  if (watch.config.isActiveActive !== true) findMaster(watch);
  if (input?.kind === 'probed') reportProblems(watch);
  for (const health of watch.serverHealth.values()) maybeProbe(watch, health);
  maybeBroadcast(watch);
  const { effects } = watch;
  watch.effects = [];
  return effects;
}

/** Ends the group on a monitor that keeps running. Its peers would otherwise go on counting its last observation. */
export function leaveWatch({ peers }: Watch): readonly WatchEffect[] {
  const message: Observation = { kind: 'observation', views: [], master: null };
  return [...peers].flatMap(([to, { isLinked }]) => (isLinked ? { kind: 'send', to, message } : []));
}

/** The time on the monotonic clock, and Unix time minus that, in ms. */
export type WatchClock = Pick<Watch, 'now' | 'unixOffsetMs'>;

/** After a suspension, responses missed in the meantime do not count against the servers. */
function passTime(watch: Watch, { now, unixOffsetMs }: WatchClock): void {
  watch.unixOffsetMs = unixOffsetMs;
  const isPaused = now - watch.now > watch.periods.tiltTriggerMs;
  watch.now = Math.max(watch.now, now);
  if (isPaused) for (const health of watch.serverHealth.values()) forgetSilence(health, watch.now);
}

function onInput(watch: Watch, input: Input): void {
  switch (input.kind) {
    case 'probed':
      watch.findings = input.findings ?? [];
      return onAnswer(watch, input.server, input.result);
    case 'connectionLost':
      return probeSoon(watch, input.server);
    case 'received':
      return onMessage(watch, input.from, input.message);
    case 'linked':
    case 'unlinked':
      return onLink(watch, input.peer, input.kind === 'linked');
    case 'drained':
      watch.isDrained = input.isDrained;
      watch.reported = null;
      return;
    case 'backupFailed':
    case 'restartAttempted':
      return emitEvent(watch, input);
    case 'requested': {
      const outcome = { kind: 'onlyWatched', group: watch.config.group } as const;
      return void watch.effects.push({ kind: 'answer', id: input.id, outcome });
    }
    default:
      // Everything else concerns groups that are led.
      return;
  }
}

function onAnswer({ now, periods, serverHealth }: Watch, server: ServerId, result: ProbeResult): void {
  const health = serverHealth.get(server);
  if (health === undefined) return;
  const askedAtMs = health.askedAtMs ?? now;
  onProbed(health, result, now);
  health.nextProbeAtMs = askedAtMs + (result.kind === 'refused' ? periods.refusalGapMs : periods.probeMs);
}

function onLink(watch: Watch, monitor: MonitorId, isLinked: boolean): void {
  const peer = watch.peers.get(monitor);
  if (peer === undefined) return;
  peer.isLinked = isLinked;
  if (!isLinked) return void (peer.heardAtMs = heardAtMs(watch, monitor));
  // Either side may have missed a change.
  peer.observation = null;
  watch.reported = null;
}

/** The sender's configuration may name other servers. */
function onMessage(watch: Watch, from: MonitorId, message: Message): void {
  const { now, peers, serverHealth } = watch;
  const peer = peers.get(from);
  if (peer === undefined || message.kind !== 'observation') return;
  const master = message.master !== null && serverHealth.has(message.master.server) ? message.master : null;
  peer.heardAtMs = now;
  const views = message.views.filter(({ server }) => serverHealth.has(server));
  peer.observation = message.views.length === 0 ? null : { ...message, master, views };
  if (message.wantsReply === true) watch.reported = null;
}

function evaluateServer(watch: Watch, health: ServerHealth): void {
  const wasDown = health.isDown;
  const isLocalMonitor = hostOf(health.server) === hostOf(watch.config.self);
  evaluateHealth(health, { isLocalMonitor }, watch);
  if (health.isDown === wasDown) return;
  watch.changedUnixMs.set(health.server, unixMs(watch));
  emitEvent(watch, healthEvent(health));
}

function findMaster(watch: Watch): void {
  const observations = freshObservations(watch);
  const former = watch.master?.server ?? null;
  watch.master = electedMaster(observations, watch.master, unixMs(watch));
  const server = watch.master?.server;
  if (server === undefined) return;
  const isDown = isAgreedDown(observations, server);
  if (former !== null && former !== server) {
    emitEvent(watch, { kind: 'masterChanged', former, master: server });
  } else if (isDown !== watch.isMasterDown) {
    const down = { kind: 'masterDown', server, ...agreementOn(observations, server, (view) => view.isDown) } as const;
    emitEvent(watch, isDown ? down : { kind: 'masterUp', server });
  }
  watch.isMasterDown = isDown;
}

/** All monitors keep the list, and the first one reports its changes. */
function reportProblems(watch: Watch): void {
  const observations = freshObservations(watch);
  const views = observations.flatMap((each) => each.views);
  const faults = views.flatMap(({ server, faultDetail }) => (faultDetail === null ? [] : `${server}: ${faultDetail}`));
  const concerns = views.flatMap(concernsIn).flatMap(({ text }) => text ?? []);
  const [before, present] = [watch.problems, [...new Set([...faults, ...watch.findings, ...concerns])]];
  watch.problems = present;
  if (observations[0]?.monitor !== watch.config.self) return;
  for (const text of before) if (!present.includes(text)) emitEvent(watch, { kind: 'problemResolved', text });
  for (const text of present) if (!before.includes(text)) emitEvent(watch, { kind: 'problemDetected', text });
}

function maybeProbe(watch: Watch, health: ServerHealth): void {
  if (health.askedAtMs !== null || !isDue(watch, 'probe', health.nextProbeAtMs)) return;
  health.askedAtMs = watch.now;
  const timeoutMs = watch.periods.probeTimeoutMs;
  watch.effects.push({ kind: 'probe', server: health.server, depth: 'report', timeoutMs });
}

function maybeBroadcast(watch: Watch): void {
  const message = ownObservation(watch);
  const summary = summaryOf(message);
  if (summary === watch.reported) return;
  watch.reported = summary;
  for (const [to, { isLinked, observation }] of watch.peers) {
    const request = observation === null ? ({ wantsReply: true } as const) : {};
    if (isLinked) watch.effects.push({ kind: 'send', to, message: { ...message, ...request } });
  }
}

/** What the observation says, apart from the numbers that change by themselves. */
function summaryOf({ views, ...rest }: Observation): string {
  return JSON.stringify([rest, views.map((view) => ({ ...view, position: null, answeredAgoMs: null }))]);
}

function emitEvent(watch: Watch, data: EventData): void {
  const { master } = watch;
  // The monitors of a watched group elect nobody.
  const version = master === null ? null : { epoch: epoch(0), version: master.version };
  const event = { atUnixMs: unixMs(watch), version, master: master?.server ?? null, ...data };
  watch.effects.push({ kind: 'event', event });
}
