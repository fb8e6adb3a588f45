// Fences and unfences the servers of a group, and maintains their port blocks.

import {
  MAX_CONCERNS,
  type ActionResult,
  type ProbeResult,
  type ServerId,
  type ServerReport,
} from '../../../sentinel/index.js';
import type { Engine, EngineServer } from '../../engines/contract/engine.js';
import type { Resolving } from '../../platform/endpoint/resolver.js';
import type { LineCoprocess } from '../../platform/processes/coprocess.js';
import { escalate, createServerProcess, UNHURRIED, type EscalationOptions } from './escalation.js';
import type { Log } from '../../platform/log.js';
import type { Timers } from '../../platform/timers.js';
import type { PortBlock } from './port-block.js';
import type { FenceAttempt } from './method.js';
import type { Watchdog } from './watchdog.js';
import { ActionQueue } from './action-queue.js';

export interface FencerOptions extends Resolving {
  readonly engine: Engine;
  readonly timers: Timers;
  readonly log: Log;
  readonly portBlock: PortBlock;
  readonly watchdogs?: readonly Watchdog[];
  /** Whether this monitor is behind with its work, and may not have read a response. Default: never. */
  readonly isBusy?: () => boolean;
  readonly onFenceAttempt: (report: FenceAttempt) => void;
  /** Starts `quorate-process`. */
  readonly openProcesses: () => LineCoprocess;
}

/** Runs one action per server at a time. The latest request wins. */
export interface Fencer {
  /** Call before connecting: the server reports its PID on connection, and cannot be stopped without it. */
  attach(engineServer: EngineServer): void;
  /** Sets the number of healthy replicas that a master needs. Call before fencing or unfencing. */
  require(minReplicas: number): void;
  /** Escalates until writes have stopped. Resolves within the timeout, unless a watchdog stops the server. */
  fence(server: ServerId, options: FenceOptions): Promise<ActionResult>;
  /** Waits for a running fence first. */
  unfence(server: ServerId, timeoutMs: number, token?: number): Promise<ActionResult>;
  /**
   * Adds local knowledge to a probe: a blocked server is fenced regardless of its settings. Removes the block once the
   * server itself refuses writes, so that the other monitors can see it again.
   */
  completeProbe(server: ServerId, result: ProbeResult): ProbeResult;
  /** Whether only this monitor can reach the server. */
  isBlocked(server: ServerId): boolean;
  /** Waits for running actions. Fenced servers stay fenced. */
  close(): Promise<void>;
}

export interface FenceOptions {
  /** Timeout of the first fencing method. `timeoutMs` covers the whole escalation. */
  readonly askMs: number;
  readonly timeoutMs: number;
  /** For a switchover. Default: false. */
  readonly keepsClients?: boolean;
}

export function createFencer(options: FencerOptions): Fencer {
  let minReplicas = 0;
  const fences = new Map<ServerId, ServerFence>();
  return {
    attach: (engineServer) => void fences.set(engineServer.server, fenceFor(options, engineServer)),
    require: (count) => {
      minReplicas = count;
      options.engine.requireReplicas?.(count);
    },
    fence: async (server, request) => {
      const expired = options.watchdogs?.find((watchdog) => watchdog.hasExpired());
      // Until the watchdog admits this monitor, the server would appear hung and be killed.
      if (expired !== undefined) await expired.settled();
      const found = fences.get(server);
      // A monitor that has just started or resumed must not kill a server because of its own slowness.
      const adjusted =
        expired === undefined || request.timeoutMs >= UNHURRIED.timeoutMs ? request : { ...request, ...UNHURRIED };
      return found === undefined ? unknown(server) : requestFence(options, found, adjusted);
    },
    unfence: (server, timeoutMs, token) => {
      const found = fences.get(server);
      return found === undefined ? unknown(server) : requestUnfence(options, found, { timeoutMs, token, minReplicas });
    },
    completeProbe: (server, result) => {
      const isBlocked = options.portBlock.isBlocked(server);
      const found = fences.get(server);
      if (found !== undefined) void maybeRenewBlock(options, found);
      if (result.kind !== 'answered') return result;
      if (found !== undefined) maybeReadmit(options, found, result);
      return isBlocked ? blockedReport(server, result) : result;
    },
    isBlocked: (server) => options.portBlock.isBlocked(server),
    close: async () => {
      await Promise.all([...fences.values()].map(({ queue }) => queue.close()));
    },
  };
}

interface ServerFence {
  readonly engineServer: EngineServer;
  readonly escalation: EscalationOptions;
  readonly queue: ActionQueue;
  /** When to reapply or check the block; null if the server is known to be unblocked. */
  renewAtMs: number | null;
  /** How many fences the server itself has confirmed. */
  confirmations: number;
}

function fenceFor(options: FencerOptions, engineServer: EngineServer): ServerFence {
  const { log, onFenceAttempt, openProcesses, portBlock, timers } = options;
  const { server } = engineServer;
  const serverProcess = createServerProcess(
    server,
    engineServer.stop === undefined ? openProcesses : null,
    options.resolver,
  );
  engineServer.onProcess?.((processId) => serverProcess.learn(processId));
  const mayAskAgain = () => mayWait(options);
  const escalation = { engineServer, serverProcess, portBlock, timers, log, onFenceAttempt, mayAskAgain };
  return { engineServer, escalation, queue: new ActionQueue(), renewAtMs: null, confirmations: 0 };
}

/** Hundreds of fences at once delay each other. That is no reason to kill a server that the kernel stops anyway. */
async function mayWait({ watchdogs = [], isBusy }: FencerOptions): Promise<boolean> {
  if (isBusy?.() !== true || watchdogs.length === 0 || !watchdogs.every((each) => each.isFiltering())) return false;
  for (const watchdog of watchdogs) await watchdog.settled();
  return true;
}

function unknown(server: ServerId): Promise<ActionResult> {
  return Promise.resolve({ isDone: false, reason: `${server} is unknown to the fencer` });
}

/** The fraction of its timeout that a fence waits for a running unfence. */
const WAIT_FRACTION = 0.25;
/** The fraction of its timeout that a fence waits for a slow disk. */
const SAVE_FRACTION = 0.1;

function requestFence(options: FencerOptions, fence: ServerFence, request: FenceOptions) {
  const { escalation, queue, confirmations } = fence;
  const { timers } = options;
  const { askMs, timeoutMs, keepsClients = false } = request;
  const untilMs = timers.nowMs() + timeoutMs;
  const saveTimeoutMs = SAVE_FRACTION * timeoutMs;
  // A server that has confirmed an earlier fence since this request accepts no writes, and must not be killed in haste.
  const mayAskAgain = async () => fence.confirmations > confirmations || escalation.mayAskAgain();
  return queue.submit({
    name: keepsClients ? 'fence, keep clients' : 'fence',
    isCancellable: false,
    start: async () => {
      const times = { askMs, timeoutMs: Math.max(1, untilMs - timers.nowMs()), saveTimeoutMs };
      const result = await escalate({ ...escalation, mayAskAgain }, { ...times, keepsClients });
      if (result.isDone && result.position !== null) fence.confirmations += 1;
      return result;
    },
    deadline: () => new Promise((resolve) => void timers.after(WAIT_FRACTION * timeoutMs, resolve)),
  });
}

function requestUnfence(options: FencerOptions, { engineServer, queue }: ServerFence, request: UnfenceRequest) {
  const start = (isWanted: () => boolean) => unfence(options, engineServer, request, isWanted);
  // A running unfence does not satisfy a request for a different number of replicas.
  const name = `unfence with ${request.minReplicas} replicas`;
  return queue.submit({ name, isCancellable: true, start, deadline: null });
}

/** To the other monitors the server is merely unresponsive, so report the cause. */
function blockedReport(server: ServerId, report: ServerReport): ServerReport {
  const text =
    `Quorate has blocked ${server} with nftables (table inet quorate), because the server could not be fenced otherwise. ` +
    'The block is removed when its monitor regains the lease, or the server becomes a replica';
  const concerns = [{ word: null, text }, ...(report.concerns ?? [])].slice(0, MAX_CONCERNS);
  return { ...report, isFenced: true, concerns };
}

/** Blocks are reapplied at this interval, because a firewall reload removes all rules. */
const RENEW_MS = 1000;

async function maybeRenewBlock({ log, portBlock, timers }: FencerOptions, fence: ServerFence): Promise<void> {
  const { server } = fence.engineServer;
  fence.renewAtMs = portBlock.mayBeBlocked(server) ? (fence.renewAtMs ?? timers.nowMs() + RENEW_MS) : null;
  if (fence.renewAtMs === null || timers.nowMs() < fence.renewAtMs) return;
  fence.renewAtMs = Number.POSITIVE_INFINITY;
  const { result, detail } = await portBlock.renew(server, RENEW_MS);
  fence.renewAtMs = null;
  if (result !== 'done') log.warn({ server, port: detail }, 'cannot renew the port block');
}

/** Applies separately to fencing a blocked server and to unblocking it. */
const READMIT_TIMEOUT_MS = 1000;

/** A replica already refuses writes. A master is fenced again: the script that kept it busy may have finished. */
function maybeReadmit(options: FencerOptions, { engineServer, queue }: ServerFence, { role }: ServerReport): void {
  const { log, portBlock } = options;
  const { server } = engineServer;
  if (!portBlock.isBlocked(server) || !queue.isIdle()) return;
  const timeoutMs = READMIT_TIMEOUT_MS;
  const start = async (isWanted: () => boolean): Promise<ActionResult> => {
    if (role === 'master') {
      const refused = await engineServer.fence({ timeoutMs, saveTimeoutMs: SAVE_FRACTION * timeoutMs });
      if (!refused.isDone || !isWanted()) return refused;
    }
    const { detail } = await portBlock.unblock(server, timeoutMs);
    log.info({ server, port: detail }, 'unblock');
    return { isDone: true, position: null };
  };
  void queue.submit({ name: 'readmit', isCancellable: true, start, deadline: null });
}

interface UnfenceRequest {
  readonly timeoutMs: number;
  readonly token: number | undefined;
  readonly minReplicas: number;
}

/** Changes the settings before it removes the port block: no client is served under the old settings. */
async function unfence(
  options: FencerOptions,
  engineServer: EngineServer,
  { timeoutMs, token, minReplicas }: UnfenceRequest,
  isWanted: () => boolean,
): Promise<ActionResult> {
  const { log, portBlock, timers } = options;
  const { server } = engineServer;
  const startedAtMs = timers.nowMs();
  // Arm the watchdog first: this monitor may die immediately after unfencing the server.
  for (const watchdog of options.watchdogs ?? []) await watchdog.settled();
  const result = await engineServer.unfence({ timeoutMs, token, isWanted });
  if (!result.isDone || !isWanted()) return result;
  const freed = await portBlock.unblock(server, Math.max(1, timeoutMs - (timers.nowMs() - startedAtMs)));
  log.info(
    { server, minReplicas, port: freed.detail, durationMs: Math.round(timers.nowMs() - startedAtMs) },
    'unfence',
  );
  return freed.result === 'done' ? result : { isDone: false, reason: `${server} ${freed.detail}` };
}
