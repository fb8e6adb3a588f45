// Models what src/host/fence/ does to a local server that does not respond: inspect, block, suspend or kill it.

import type { ActionResult, Input, LastResort, ServerId } from '../../../sentinel/index.js';
import type { Cluster } from '../model/cluster.js';
import type { Host } from '../model/host.js';
import { NO_PROCESS, type ModelServer } from '../model/model-server.js';

/** What these effects need from the monitor's process. */
export interface ProcessContext {
  readonly cluster: Cluster;
  readonly feed: (host: Host, input: Input) => void;
  /** Schedules `run`, which is dropped if the monitor's process exits first. */
  readonly later: (host: Host, ms: number, run: () => void) => void;
  readonly killServer: (server: ModelServer) => void;
}

export function inspect(host: Host, id: ServerId, { cluster, feed, later }: ProcessContext): void {
  const seen = cluster.servers.get(id)?.inspect() ?? NO_PROCESS;
  const process = { ...seen, isBlockable: cluster.watchdog === 'filter' };
  later(host, 1, () => feed(host, { kind: 'inspected', server: id, process }));
}

export function wake(host: Host, id: ServerId, { cluster, feed, later }: ProcessContext): void {
  cluster.servers.get(id)?.unsuspend();
  later(host, 1, () => feed(host, { kind: 'performed', action: 'wake', server: id, result: DONE }));
}

/** Stops the writes of a server that has not responded to a fence. */
export function escalate(
  server: ModelServer,
  lastResort: LastResort,
  context: ProcessContext & { host: Host },
): ActionResult {
  const { cluster, host, killServer } = context;
  if (!server.isUp) return DONE;
  if (cluster.watchdog === 'filter') {
    cluster.note(host, () => `blocks server ${server.n}`);
    server.isBlocked = true;
    return DONE;
  }
  if (lastResort === 'none') return { isDone: false, reason: 'no answer' };
  cluster.note(host, () => `${lastResort}s server ${server.n}`);
  if (lastResort === 'kill') {
    server.onDestroy?.('a kill');
    killServer(server);
  } else server.suspend();
  return { ...DONE, process: lastResort === 'kill' ? 'killed' : 'suspended' };
}

/** Sets the time at which the watchdog stops the server; Infinity disarms it. */
export function armWatchdog(cluster: Cluster, server: ModelServer, untilMs: number): void {
  if (cluster.watchdog === 'filter') return void (server.passesUntilMs = untilMs);
  if (server.guardedUntilMs === untilMs) return;
  server.guardedUntilMs = untilMs;
  if (cluster.watchdog === 'bypassed' || untilMs === Number.POSITIVE_INFINITY) return;
  cluster.scheduler.later(Math.max(0, untilMs - cluster.scheduler.now), () => {
    if (server.guardedUntilMs !== untilMs || !server.isUp || server.role !== 'master' || server.isFenced) return;
    cluster.note(null, () => `the guard ${server.isHung ? 'suspends' : 'fences'} server ${server.n}`);
    if (server.isHung) server.suspend();
    else server.fence(true);
  });
}

/** A blocked server that responds again is fenced, and then unblocked. */
export function maybeReadmit(server: ModelServer): void {
  if (!server.isBlocked || !server.isUp || server.fault !== null) return;
  if (server.role === 'master') server.fence(true);
  server.isBlocked = false;
}

/** Models src/host/fence/admission.ts: a new process that has answered its monitor is fenced, and then opened. */
export function maybeAdmit(host: Host, server: ModelServer, { cluster, later }: ProcessContext): void {
  const { gate, instance } = server;
  const isWaiting = (): boolean =>
    server.isClosed && server.instance === instance && server.isRunning && server.fault === null;
  if (gate === null || !isWaiting()) return;
  later(host, gate.admissionMs, () => {
    if (!isWaiting()) return;
    if (server.role === 'master') server.fence(true);
    if (server.role === 'master' && !gate.opensMaster) return;
    cluster.note(host, () => `opens server ${server.n}`);
    server.isClosed = false;
  });
}

const DONE = { isDone: true, position: null } as const;
