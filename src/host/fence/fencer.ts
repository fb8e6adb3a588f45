// Fences and unfences the servers of a group, and maintains their port blocks.

import {
  MAX_CONCERNS,
  type ActionResult,
  type LastResort,
  type ProbeResult,
  type ProcessReport,
  type ServerAction,
  type ServerId,
  type ServerReport,
} from '../../../sentinel/index.js';
import type { Engine, EngineServer, ServerProcess } from '../../engines/contract/engine.js';
import { splitAddress } from '../../platform/endpoint/host-port.js';
import type { Resolving } from '../../platform/endpoint/resolver.js';
import type { LineCoprocess } from '../../platform/processes/coprocess.js';
import { runToEnd } from '../../platform/processes/run-command.js';
import { isoTime } from '../../platform/values/times.js';
import { escalate, UNHURRIED, type EscalationOptions } from './escalation.js';
import { SingleProcess } from './server-process.js';
import type { Log } from '../../platform/log.js';
import type { Cancel, Timers } from '../../platform/timers.js';
import type { PortBlock } from './port-block.js';
import type { FenceAttempt } from './method.js';
import { whyUnguarded, type Watchdog } from './watchdog.js';
import { ActionQueue } from './action-queue.js';
import { Admission } from './admission.js';
import type { Gate } from './gate.js';

export interface FencerOptions extends Resolving {
  readonly engine: Engine;
  readonly timers: Timers;
  readonly log: Log;
  readonly nowUnixMs: () => number;
  /** A deadline for `quorate-process`, in seconds since boot. */
  readonly uptimeAfter: (afterMs: number) => string;
  readonly portBlock: PortBlock;
  /** Absent unless the local server starts closed. */
  readonly gate?: Gate | undefined;
  /** Whether a port block keeps out every TCP client. False without nftables, and on loopback addresses. */
  readonly hasPacketFilter: boolean;
  readonly watchdogs?: readonly Watchdog[];
  /** Whether this monitor is behind with its work, and may not have read a response. Default: never. */
  readonly isBusy?: () => boolean;
  readonly onFenceAttempt: (report: FenceAttempt) => void;
  /** Starts `quorate-process`. */
  readonly openProcesses: () => LineCoprocess;
}

/** Runs one action per server at a time. The latest request wins. */
export interface Fencer {
  /** Call before connecting: the server reports its PID on connection, which identifies its process. */
  attach(engineServer: EngineServer): void;
  /**
   * Sets the number of healthy replicas that a master needs, and how many of them it can do without if the watchdog
   * covers all its clients. Call before fencing or unfencing.
   */
  require(minReplicas: number, waived?: number): void;
  /** Escalates until writes have stopped. Resolves within the timeout, unless a watchdog stops the server. */
  fence(server: ServerId, options: FenceOptions): Promise<ActionResult>;
  /** Continues a process that a fence has suspended. */
  wake(server: ServerId, timeoutMs: number): Promise<ActionResult>;
  /** Looks at the process of a local server. Null if the engine controls none. */
  inspect(server: ServerId): Promise<ProcessReport | null>;
  /** Waits for a running fence first. Fails unless the watchdog is armed, or the options say that it need not be. */
  unfence(server: ServerId, timeoutMs: number, options?: UnfenceOptions): Promise<ActionResult>;
  /**
   * Adds local knowledge to a probe: a blocked or closed server is fenced regardless of its settings. Opens it once the
   * server itself refuses writes, so that the other monitors can see it again.
   */
  completeProbe(server: ServerId, result: ProbeResult): ProbeResult;
  /** Whether only this monitor can reach the server. */
  isBlocked(server: ServerId): boolean;
  /** Whether the server's next process starts closed, also after a reboot. */
  startsClosed(server: ServerId): boolean;
  /** Waits for running actions. Fenced servers stay fenced. */
  close(): Promise<void>;
}

export interface FenceOptions {
  /** Timeout of the first fencing method. `timeoutMs` covers the whole escalation. */
  readonly askMs: number;
  readonly timeoutMs: number;
  /** For a switchover. Default: false. */
  readonly keepsClients?: boolean;
  /** Default: `none`. */
  readonly lastResort?: LastResort;
}

type UnfenceOptions = Pick<Extract<ServerAction, { kind: 'unfence' }>, 'token' | 'isDisarmed'>;

export function createFencer(options: FencerOptions): Fencer {
  let required = { minReplicas: 0, waived: 0 };
  const fences = new Map<ServerId, ServerFence>();
  return {
    attach: (engineServer) => void fences.set(engineServer.server, fenceFor(options, engineServer)),
    require: (minReplicas, waived = 0) => {
      required = { minReplicas, waived };
      options.engine.requireReplicas?.(minReplicas);
    },
    fence: async (server, request) => {
      const expired = options.watchdogs?.find((watchdog) => watchdog.hasExpired());
      // Until the watchdog admits this monitor, the server would appear hung.
      if (expired !== undefined) await expired.settled();
      const found = fences.get(server);
      // A monitor that has just started or resumed must not blame a server for its own slowness.
      const adjusted =
        expired === undefined || request.timeoutMs >= UNHURRIED.timeoutMs ? request : { ...request, ...UNHURRIED };
      return found === undefined ? unknown(server) : requestFence(options, found, adjusted);
    },
    wake: (server, timeoutMs) => {
      const found = fences.get(server);
      if (found !== undefined) found.demoteAtMs = null;
      return found?.escalation.serverProcess?.signal('wake', timeoutMs) ?? unknown(server);
    },
    inspect: async (server) => {
      const found = await fences.get(server)?.escalation.serverProcess?.inspect(INSPECT_MS);
      if (found === undefined) return null;
      const { hasOtherListener, ...report } = found;
      return { ...report, isBlockable: options.hasPacketFilter && hasOtherListener !== true };
    },
    unfence: (server, timeoutMs, given) => {
      const found = fences.get(server);
      return found === undefined
        ? unknown(server)
        : requestUnfence(options, found, { ...given, timeoutMs, ...required });
    },
    completeProbe: (server, probed) => {
      const isBlocked = options.portBlock.isBlocked(server);
      const found = fences.get(server);
      if (found === undefined) return probed;
      const result = found.admission?.completeProbe(probed) ?? probed;
      maybeRenewBlock(options, found);
      maybeDemote(options, found, result);
      if (result.kind !== 'answered') return result;
      maybeReadmit(options, found, result);
      return withKillNotice(options, found, isBlocked ? blockedReport(server, result) : result);
    },
    isBlocked: (server) => options.portBlock.isBlocked(server),
    startsClosed: (server) => options.gate?.startsClosed(server) === true,
    close: async () => {
      await Promise.all([...fences.values()].map(({ queue }) => queue.close()));
      for (const fence of fences.values()) fence.cancelRenewal?.();
      fences.clear();
    },
  };
}

const INSPECT_MS = 2000;

interface ServerFence {
  readonly engineServer: EngineServer;
  readonly escalation: EscalationOptions;
  readonly queue: ActionQueue;
  /** Null unless the server starts closed. */
  readonly admission: Admission | null;
  /** Ends the periodic renewal of the block; null if the server is known to be unblocked. */
  cancelRenewal: Cancel | null;
  /** When a fence last killed the server; null if none has. */
  killedAtUnixMs: number | null;
  /** When to demote the server, which a fence has suspended; null if it is not suspended. */
  demoteAtMs: number | null;
  /** How many fences the server itself has confirmed. */
  confirmations: number;
}

function fenceFor(options: FencerOptions, engineServer: EngineServer): ServerFence {
  const { log, onFenceAttempt, portBlock, hasPacketFilter, timers } = options;
  const escalation = {
    engineServer,
    portBlock,
    hasPacketFilter,
    timers,
    log,
    onFenceAttempt,
    serverProcess: engineServer.process ?? singleProcessOf(options, engineServer),
    mayAskAgain: () => mayWait(options),
  };
  const queue = new ActionQueue();
  return {
    engineServer,
    escalation,
    queue,
    admission: admissionOf(options, engineServer, queue),
    cancelRenewal: null,
    killedAtUnixMs: null,
    demoteAtMs: null,
    confirmations: 0,
  };
}

function admissionOf({ gate, resolver, timers, log }: FencerOptions, engineServer: EngineServer, queue: ActionQueue) {
  const isLocal = splitAddress(engineServer.server).host === resolver?.self.address;
  return gate !== undefined && isLocal ? new Admission({ gate, engineServer, queue, timers, log }) : null;
}

function singleProcessOf(
  { openProcesses, resolver, timers, uptimeAfter }: FencerOptions,
  engineServer: EngineServer,
): ServerProcess | null {
  if (engineServer.onProcess === undefined) return null;
  const isStopping = async (unit: string, timeoutMs: number): Promise<boolean> => {
    const command = ['systemctl', 'show', '--property=ActiveState', '--value', '--', unit];
    return (await runToEnd({ command, timeoutMs, timers, output: 'keep' })).output?.trim() === 'deactivating';
  };
  const hasOtherListener = (): boolean => engineServer.hasOtherListener?.() === true;
  const single = new SingleProcess(engineServer.server, {
    open: openProcesses,
    resolver,
    uptimeAfter,
    isStopping,
    hasOtherListener,
  });
  engineServer.onProcess((processId) => single.learn(processId));
  return single;
}

/** Hundreds of fences at once delay each other. That is no reason to escalate against a server that the kernel stops anyway. */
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
  const { askMs, timeoutMs, keepsClients = false, lastResort = 'none' } = request;
  const untilMs = timers.nowMs() + timeoutMs;
  const saveTimeoutMs = SAVE_FRACTION * timeoutMs;
  fence.admission?.guard();
  // A server that has confirmed an earlier fence since this request accepts no writes, so there is no hurry.
  const mayAskAgain = async () => fence.confirmations > confirmations || escalation.mayAskAgain();
  return queue.submit({
    name: keepsClients ? 'fence, keep clients' : 'fence',
    isCancellable: false,
    start: async () => {
      const times = { askMs, timeoutMs: Math.max(1, untilMs - timers.nowMs()), saveTimeoutMs };
      const result = await escalate({ ...escalation, mayAskAgain }, { ...times, keepsClients, lastResort });
      if (result.isDone && result.process === 'killed') fence.killedAtUnixMs = options.nowUnixMs();
      if (result.isDone) fence.demoteAtMs = result.process === 'suspended' ? timers.nowMs() + DEMOTE_AFTER_MS : null;
      maybeRenewBlock(options, fence);
      if (result.isDone && result.position !== null) fence.confirmations += 1;
      return result;
    },
    deadline: () => new Promise((resolve) => void timers.after(WAIT_FRACTION * timeoutMs, resolve)),
  });
}

function requestUnfence(options: FencerOptions, fence: ServerFence, request: UnfenceRequest) {
  fence.admission?.guard();
  const open = fence.admission?.prepareOpening();
  const start = async (isWanted: () => boolean): Promise<ActionResult> => {
    const result = await unfence(options, fence, request, isWanted);
    const opened = result.isDone && isWanted() ? await open?.() : undefined;
    return opened?.isDone === false ? opened : result;
  };
  // A running unfence does not satisfy a request for a different number of replicas, or with the watchdog.
  const name = `unfence with ${request.minReplicas} replicas, ${request.waived} waived${request.isDisarmed ? ', disarmed' : ''}`;
  return fence.queue.submit({ name, isCancellable: true, start, deadline: null });
}

/** To the other monitors the server is merely unresponsive, so report the cause. */
function blockedReport(server: ServerId, report: ServerReport): ServerReport {
  const text =
    `Quorate has blocked ${server} with nftables (table inet quorate), because the server could not be fenced otherwise. ` +
    'The block is removed when its monitor regains the lease, or the server becomes a replica';
  const concerns = [{ word: null, text }, ...(report.concerns ?? [])].slice(0, MAX_CONCERNS);
  return { ...report, isFenced: true, concerns };
}

/** How long the table tells of a kill. A service manager restarts the server before anybody can see it down. */
const KILL_NOTICE_MS = 600_000;

function withKillNotice({ nowUnixMs }: FencerOptions, fence: ServerFence, report: ServerReport): ServerReport {
  const { engineServer, killedAtUnixMs } = fence;
  if (killedAtUnixMs === null || nowUnixMs() - killedAtUnixMs > KILL_NOTICE_MS) return report;
  const text =
    `Quorate killed ${engineServer.server} at ${isoTime(killedAtUnixMs)}, because it did not respond and the packet ` +
    'filter could not stop it. To forbid that: ts config set allow_kill false';
  const concerns = [{ word: null, text, isNotice: true } as const, ...(report.concerns ?? [])].slice(0, MAX_CONCERNS);
  return { ...report, concerns };
}

/** Blocks are reapplied at this interval, because a firewall reload removes all rules. */
const RENEW_MS = 1000;

/** Has a timer of its own, because the probes of a silent server are seconds apart. */
function maybeRenewBlock(options: FencerOptions, fence: ServerFence): void {
  const { log, portBlock, timers } = options;
  const { server } = fence.engineServer;
  if (fence.cancelRenewal !== null || !portBlock.mayBeBlocked(server)) return;
  let isCancelled = false;
  const renew = async (): Promise<void> => {
    const { result, detail } = await portBlock.renew(server, RENEW_MS);
    if (result !== 'done') log.warn({ server, port: detail }, 'cannot renew the port block');
    fence.cancelRenewal = null;
    if (!isCancelled) maybeRenewBlock(options, fence);
  };
  const cancel = timers.after(RENEW_MS, () => void renew());
  fence.cancelRenewal = () => {
    isCancelled = true;
    cancel();
  };
}

/** Until then, a suspended master may regain its lease and keep its sessions. Also the interval between attempts. */
const DEMOTE_AFTER_MS = 10_000;

/** Ends a suspension that neither a lease nor a successor has ended, so that the server serves reads again. */
function maybeDemote({ log, portBlock, timers }: FencerOptions, fence: ServerFence, { kind }: ProbeResult): void {
  const { engineServer, escalation, queue } = fence;
  const { server } = engineServer;
  const demote = escalation.serverProcess?.demote;
  if (kind === 'answered' || kind === 'refused') fence.demoteAtMs = null;
  if (demote === undefined || fence.demoteAtMs === null || timers.nowMs() < fence.demoteAtMs || !queue.isIdle()) return;
  fence.demoteAtMs = timers.nowMs() + DEMOTE_AFTER_MS;
  const start = async (isWanted: () => boolean): Promise<ActionResult> => {
    const isBlockable = escalation.hasPacketFilter && portBlock.isBlocked(server);
    const isBlocked = isBlockable && (await portBlock.renew(server, RENEW_MS)).result === 'done';
    if (!isWanted() || fence.demoteAtMs === null) return { isDone: false, reason: 'superseded by a later request' };
    const result = await demote(isBlocked, ACTION_TIMEOUT_MS);
    if (result.isDone) fence.demoteAtMs = null;
    log.info({ server, ...(!result.isDone && { reason: result.reason }) }, 'demote the suspended server');
    return result;
  };
  void queue.submit({ name: 'demote', isCancellable: true, start, deadline: null });
}

/** For each action that the fencer starts by itself: demoting, fencing again and unblocking. */
const ACTION_TIMEOUT_MS = 1000;

/** A replica already refuses writes. A master is fenced again: the script that kept it busy may have finished. */
function maybeReadmit(options: FencerOptions, { engineServer, queue }: ServerFence, { role }: ServerReport): void {
  const { log, portBlock } = options;
  const { server } = engineServer;
  if (!portBlock.isBlocked(server) || !queue.isIdle()) return;
  const timeoutMs = ACTION_TIMEOUT_MS;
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

interface UnfenceRequest extends UnfenceOptions {
  readonly timeoutMs: number;
  readonly minReplicas: number;
  readonly waived: number;
}

/** Changes the settings before it removes the port block: no client is served under the old settings. */
async function unfence(
  options: FencerOptions,
  { engineServer, escalation }: ServerFence,
  { timeoutMs, token, isDisarmed, minReplicas, waived }: UnfenceRequest,
  isWanted: () => boolean,
): Promise<ActionResult> {
  const { log, portBlock, timers } = options;
  const { server } = engineServer;
  const startedAtMs = timers.nowMs();
  // Arm the watchdog first: this monitor may die immediately after unfencing the server.
  const { watchdogs = [] } = options;
  for (const watchdog of watchdogs) await watchdog.settled();
  const whyNot = (): string | null => (isDisarmed === true ? null : whyUnguarded(watchdogs));
  const problem = whyNot();
  if (problem !== null) return { isDone: false, reason: `the watchdog of ${server} is not armed: ${problem}` };
  // This process may be stopped at any moment, until after the guard has fenced the server.
  const isAllowed = (): boolean => isWanted() && whyNot() === null;
  const waivedReplicas = waived > 0 && (await isCoveredByWatchdog(options, escalation)) ? waived : 0;
  const result = await engineServer.unfence({ timeoutMs, token, isWanted: isAllowed, waivedReplicas });
  if (!result.isDone || !isWanted()) return result;
  const freed = await portBlock.unblock(server, Math.max(1, timeoutMs - (timers.nowMs() - startedAtMs)));
  log.info(
    {
      server,
      minReplicas: minReplicas - waivedReplicas,
      port: freed.detail,
      durationMs: Math.round(timers.nowMs() - startedAtMs),
    },
    'unfence',
  );
  return freed.result === 'done' ? result : { isDone: false, reason: `${server} ${freed.detail}` };
}

/** Whether the kernel would stop every client of the server if this monitor died now. */
async function isCoveredByWatchdog({ watchdogs = [] }: FencerOptions, { serverProcess }: EscalationOptions) {
  if (!watchdogs.some((watchdog) => watchdog.isFiltering())) return false;
  return (await serverProcess?.inspect(INSPECT_MS))?.hasOtherListener === false;
}
