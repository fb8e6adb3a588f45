import {
  MAX_CONCERNS,
  type ActionResult,
  type ProbeResult,
  type ServerId,
  type ServerReport,
} from '../../../sentinel/index.js';
import type { Engine, EngineServer } from '../../engines/contract/engine.js';
import type { LineCoprocess } from '../../platform/processes/coprocess.js';
import { escalate, createServerProcess, type EscalationOptions } from './escalation.js';
import type { Log } from '../../platform/log.js';
import type { Timers } from '../../platform/timers.js';
import type { PortBlock } from './port-block.js';
import type { FenceAttempt } from './method.js';
import type { Watchdog } from './watchdog.js';
import { ActionQueue } from './action-queue.js';

export interface FencerOptions {
  readonly engine: Engine;
  readonly timers: Timers;
  readonly log: Log;
  readonly portBlock: PortBlock;
  /** Absent where the group has none. */
  readonly watchdogs?: readonly Watchdog[];
  readonly onFenceAttempt: (report: FenceAttempt) => void;
  /** Opens the program `quorate-process`. */
  readonly openProcesses: () => LineCoprocess;
}

/**
 * The limits of a fence after the watchdog has stopped the server, in ms. No promise is left to keep, and a monitor that
 * has just started or woken up is slow: it must not kill a server for its own lateness.
 */
const UNHURRIED = { askMs: 800, timeoutMs: 1600 };

/** Fences and unfences the servers of a group. Each server gets one action at a time, and the latest request wins. */
export interface Fencer {
  /** Must be called before connecting to a server: its process can only be stopped if the PID was learnt in time. */
  watch(engineServer: EngineServer): void;
  /** Sets how many healthy replicas a master needs at present. Must be called before a server is opened or fenced. */
  require(minReplicas: number): void;
  /** Stops writes to the server, by stronger means if weaker ones fail. Ends within the limit. */
  fence(server: ServerId, options: FenceOptions): Promise<ActionResult>;
  /** Lets the server take writes. Waits for a running fence. */
  unfence(server: ServerId, timeoutMs: number, token?: number): Promise<ActionResult>;
  /**
   * Adds to the answer of a server what only this host knows: while nftables block it, it is fenced, whatever its
   * settings say. The block is removed when the server refuses writes by itself: others must see it, too.
   */
  completeProbe(server: ServerId, result: ProbeResult): ProbeResult;
  /** Whether nobody but this monitor can reach the server. */
  isBlocked(server: ServerId): boolean;
  /** Waits for running actions. Fenced servers stay fenced. */
  close(): Promise<void>;
}

/** How a server is to be fenced. */
export interface FenceOptions {
  /** Limit for asking the server to refuse writes, and limit for all means together, in ms. */
  readonly askMs: number;
  readonly timeoutMs: number;
  /** For a switchover. Default: false. */
  readonly keepsClients?: boolean;
}

/** Does nothing by itself. */
export function createFencer(options: FencerOptions): Fencer {
  let minReplicas = 0;
  const fences = new Map<ServerId, ServerFence>();
  return {
    watch: (engineServer) => void fences.set(engineServer.server, fenceFor(options, engineServer)),
    require: (count) => {
      minReplicas = count;
      options.engine.requireReplicas?.(count);
    },
    fence: async (server, request) => {
      const expired = options.watchdogs?.find((watchdog) => watchdog.hasExpired());
      // Behind a closed port the server would seem to hang, and be killed.
      if (expired !== undefined) await expired.settled();
      const found = fences.get(server);
      const patient =
        expired === undefined || request.timeoutMs >= UNHURRIED.timeoutMs ? request : { ...request, ...UNHURRIED };
      return found === undefined ? unknown(server) : requestFence(options, found, patient);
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

/** The means to act on one server. */
interface ServerFence {
  readonly engineServer: EngineServer;
  readonly escalation: EscalationOptions;
  readonly queue: ActionQueue;
  /** When its block is set again, or looked for; null while it certainly has none. */
  renewAtMs: number | null;
}

function fenceFor(options: FencerOptions, engineServer: EngineServer): ServerFence {
  const { log, onFenceAttempt, openProcesses, portBlock, timers } = options;
  const { server } = engineServer;
  const serverProcess = createServerProcess(server, engineServer.stop === undefined ? openProcesses : null);
  engineServer.onProcess?.((processId) => serverProcess.learn(processId));
  const escalation = { engineServer, serverProcess, portBlock, timers, log, onFenceAttempt };
  return { engineServer, escalation, queue: new ActionQueue(), renewAtMs: null };
}

function unknown(server: ServerId): Promise<ActionResult> {
  return Promise.resolve({ isDone: false, reason: `${server} is not among the servers to fence` });
}

/** The part of its limit that a fence waits for a running unfence. */
const PATIENCE_PART = 0.25;
/** The part of its timeout that a fence may lose to a slow disk. */
const SAVE_PART = 0.1;

function requestFence(options: FencerOptions, { escalation, queue }: ServerFence, request: FenceOptions) {
  const { timers } = options;
  const { askMs, timeoutMs, keepsClients = false } = request;
  const untilMs = timers.nowMs() + timeoutMs;
  const saveTimeoutMs = SAVE_PART * timeoutMs;
  return queue.ask({
    name: keepsClients ? 'fence, keep clients' : 'fence',
    yields: false,
    begin: () =>
      escalate(escalation, { askMs, timeoutMs: Math.max(1, untilMs - timers.nowMs()), keepsClients, saveTimeoutMs }),
    patience: () => new Promise((resolve) => void timers.after(PATIENCE_PART * timeoutMs, resolve)),
  });
}

function requestUnfence(options: FencerOptions, { engineServer, queue }: ServerFence, request: UnfenceRequest) {
  const begin = (isWanted: () => boolean) => unfence(options, engineServer, request, isWanted);
  // A running unfence does not satisfy a request for a different number of replicas.
  const name = `unfence with ${request.minReplicas} replicas`;
  return queue.ask({ name, yields: true, begin, patience: null });
}

/** Other monitors only see a silent server, so this one says why. */
function blockedReport(server: ServerId, report: ServerReport): ServerReport {
  const text =
    `Quorate has blocked ${server} with nftables (table inet quorate), because the server could not be made to refuse writes. ` +
    'The block is lifted when its monitor has the lease again, or the server is a replica';
  const concerns = [{ word: null, text }, ...(report.concerns ?? [])].slice(0, MAX_CONCERNS);
  return { ...report, isFenced: true, concerns };
}

/** Time between two renewals of a block, in ms. A reload of the firewall removes all rules. */
const RENEW_MS = 1000;

async function maybeRenewBlock({ log, portBlock, timers }: FencerOptions, fence: ServerFence): Promise<void> {
  const { server } = fence.engineServer;
  fence.renewAtMs = portBlock.mayBeBlocked(server) ? (fence.renewAtMs ?? timers.nowMs() + RENEW_MS) : null;
  if (fence.renewAtMs === null || timers.nowMs() < fence.renewAtMs) return;
  fence.renewAtMs = Number.POSITIVE_INFINITY;
  const { result, detail } = await portBlock.renew(server, RENEW_MS);
  fence.renewAtMs = null;
  if (result !== 'done') log.warn({ server, port: detail }, 'the block cannot be renewed');
}

/** Limit for asking a blocked server to refuse writes, and for removing its block, in ms. */
const READMIT_TIMEOUT_MS = 1000;

/** A replica refuses writes by itself. A master is asked again to do so: the script that kept it busy may have ended. */
function maybeReadmit(options: FencerOptions, { engineServer, queue }: ServerFence, { role }: ServerReport): void {
  const { log, portBlock } = options;
  const { server } = engineServer;
  if (!portBlock.isBlocked(server) || !queue.isIdle()) return;
  const timeoutMs = READMIT_TIMEOUT_MS;
  const begin = async (isWanted: () => boolean): Promise<ActionResult> => {
    if (role === 'master') {
      const refused = await engineServer.fence({ timeoutMs, saveTimeoutMs: SAVE_PART * timeoutMs });
      if (!refused.isDone || !isWanted()) return refused;
    }
    const { detail } = await portBlock.unblock(server, timeoutMs);
    log.info({ server, port: detail }, 'unblock');
    return { isDone: true, position: null };
  };
  void queue.ask({ name: 'readmit', yields: true, begin, patience: null });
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
  const beganAtMs = timers.nowMs();
  // The watchdog is armed first: this monitor may die at any moment after it has opened the server.
  for (const watchdog of options.watchdogs ?? []) await watchdog.settled();
  const result = await engineServer.unfence({ timeoutMs, token, isWanted });
  if (!result.isDone || !isWanted()) return result;
  const freed = await portBlock.unblock(server, Math.max(1, timeoutMs - (timers.nowMs() - beganAtMs)));
  log.info({ server, minReplicas, port: freed.detail, durationMs: Math.round(timers.nowMs() - beganAtMs) }, 'unfence');
  return freed.result === 'done' ? result : { isDone: false, reason: `${server} ${freed.detail}` };
}
