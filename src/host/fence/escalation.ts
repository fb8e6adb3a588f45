// Tries the fencing methods in turn, from a changed setting to killing the process, until writes are refused.

import type { ActionResult, ServerId } from '../../../sentinel/index.js';
import type { EngineServer, FenceResult } from '../../engines/contract/engine.js';
import { errorMessage } from '../../platform/errors.js';
import { within, type Timers } from '../../platform/timers.js';
import type { Log } from '../../platform/log.js';
import type { PortBlock } from './port-block.js';
import { done, failed, skipped, outcomeOf, type FenceMethod, type FenceOutcome, type FenceAttempt } from './method.js';
import { splitAddress } from '../../platform/endpoint/host-port.js';
import { isThisHost, listenerOf, type Resolver } from '../../platform/endpoint/resolver.js';
import type { LineCoprocess } from '../../platform/processes/coprocess.js';
import { uptimeAfter } from '../../platform/processes/uptime.js';

export interface EscalationOptions {
  readonly engineServer: EngineServer;
  readonly serverProcess: ServerProcess;
  readonly portBlock: PortBlock;
  readonly timers: Timers;
  readonly log: Log;
  readonly onFenceAttempt: (report: FenceAttempt) => void;
  /** Whether a server that did not respond may be asked again, although that exceeds the timeout. */
  readonly mayAskAgain: () => Promise<boolean>;
}

/** Timeouts for a fence that has no deadline to meet, because the watchdog stops the server. */
export const UNHURRIED = { askMs: 800, timeoutMs: 1600 };
/** They double with each further attempt, up to this. */
const LONGEST_ASK_MS = 3200;

export interface EscalationRequest {
  /** Timeout of the first fencing method. `timeoutMs` covers the whole escalation. */
  readonly askMs: number;
  readonly timeoutMs: number;
  /** For a replica: clients stay connected, and only the first fencing method is used. */
  readonly keepsClients: boolean;
  readonly saveTimeoutMs: number;
}

interface Step {
  readonly method: Exclude<FenceMethod, 'refuse'>;
  /** The method's deadline, as a fraction of the total timeout. */
  readonly fraction: number;
}

const INTERRUPT_FRACTION = 0.3;
const RETRY_FRACTION = 0.5;
const DISCONNECT_FRACTION = 0.9;
const STEPS: Readonly<Record<'answers' | 'silent', readonly Step[]>> = {
  answers: [
    { method: 'disconnect', fraction: 0.55 },
    { method: 'block', fraction: 0.75 },
    { method: 'stop', fraction: 1 },
  ],
  silent: [
    { method: 'stop', fraction: 0.8 },
    { method: 'block', fraction: 1 },
  ],
};

/**
 * Each method has a deadline at a fixed fraction of the timeout, so unused time passes to the next one. A responsive
 * server that rejects the fence is blocked before it is stopped. A hung server is stopped first, because it could
 * resume and execute the writes that clients have queued.
 */
export async function escalate(escalation: EscalationOptions, request: EscalationRequest): Promise<ActionResult> {
  const { timeoutMs, keepsClients } = request;
  const startedAtMs = escalation.timers.nowMs();
  const leftMs = (fraction: number): number =>
    Math.max(1, startedAtMs + fraction * timeoutMs - escalation.timers.nowMs());
  let refused = await refuse(escalation, request, Math.min(request.askMs, leftMs(1)));
  const mayInterrupt = !refused.isDone && refused.server === 'answers' && !keepsClients;
  if (
    mayInterrupt &&
    (await escalation.engineServer.interrupt?.(leftMs(INTERRUPT_FRACTION)).catch(() => false)) === true
  ) {
    refused = await refuse(escalation, request, leftMs(RETRY_FRACTION));
  }
  if (refused.isDone) {
    await attempt(escalation, 'disconnect', leftMs(DISCONNECT_FRACTION), keepsClients);
    return { isDone: true, position: refused.position };
  }
  if (refused.server === 'gone') return { isDone: true, position: null };
  // A replica accepts no writes. If it is too busy to respond, as while loading data, retry instead of escalating.
  if (keepsClients) return { isDone: false, reason: refused.reason };
  if (refused.server === 'silent' && request.askMs < LONGEST_ASK_MS && (await escalation.mayAskAgain())) {
    const askMs = Math.min(LONGEST_ASK_MS, Math.max(UNHURRIED.askMs, 2 * request.askMs));
    return escalate(escalation, { ...request, askMs, timeoutMs: 2 * askMs });
  }
  const reasons = [refused.reason];
  for (const { method, fraction } of STEPS[refused.server]) {
    const { result, detail } = await attempt(escalation, method, leftMs(fraction), keepsClients);
    if (result === 'done' && method !== 'disconnect') return { isDone: true, position: null };
    reasons.push(`${method}: ${detail}`);
  }
  return { isDone: false, reason: reasons.join('; ') };
}

async function refuse(
  escalation: EscalationOptions,
  { saveTimeoutMs }: EscalationRequest,
  timeoutMs: number,
): Promise<FenceResult> {
  const { engineServer, timers } = escalation;
  const startedAtMs = timers.nowMs();
  const result = await engineServer.fence({ timeoutMs, saveTimeoutMs }).catch(brokenFence);
  report(escalation, 'refuse', startedAtMs, refusalOutcome(result));
  return result;
}

/** A bug in one method must not prevent escalation to the next. */
function brokenFence(error: unknown): FenceResult {
  return { isDone: false, reason: broken(error).detail, server: 'answers' };
}

function broken(error: unknown): FenceOutcome {
  return failed(`internal error: ${errorMessage(error)}`);
}

function refusalOutcome(result: FenceResult): FenceOutcome {
  if (result.isDone) return done(result.warning ?? 'the server refuses writes');
  return result.server === 'gone' ? done(`nothing to fence: ${result.reason}`) : failed(result.reason);
}

async function attempt(
  escalation: EscalationOptions,
  method: Step['method'],
  timeoutMs: number,
  keepsClients: boolean,
): Promise<FenceOutcome> {
  const { timers } = escalation;
  const startedAtMs = timers.nowMs();
  const outcome = await within({
    timers,
    timeoutMs,
    work:
      method === 'disconnect' && keepsClients
        ? Promise.resolve(CLIENTS_STAY)
        : act(escalation, method, timeoutMs).catch(broken),
    onTimeout: () => failed(`timed out after ${Math.round(timeoutMs)} ms`),
  });
  report(escalation, method, startedAtMs, outcome);
  return outcome;
}

/** Requested by the caller, and therefore not logged as a warning. */
const CLIENTS_STAY: FenceOutcome = skipped('clients stay connected');

async function act(escalation: EscalationOptions, method: Step['method'], timeoutMs: number): Promise<FenceOutcome> {
  const { engineServer, portBlock, serverProcess } = escalation;
  switch (method) {
    case 'disconnect': {
      const result = await engineServer.dismiss(timeoutMs);
      return result.isDone ? done('clients were disconnected') : failed(result.reason);
    }
    case 'block':
      if (engineServer.isUnblockable === true) return skipped('blocking the port would not stop it');
      return portBlock.block(engineServer.server, timeoutMs);
    case 'stop': {
      const result = await engineServer.stop?.(timeoutMs);
      if (result === undefined) return serverProcess.stop(timeoutMs);
      return result.isDone ? done(result.text ?? 'all its processes were killed') : failed(result.reason);
    }
  }
}

function report(escalation: EscalationOptions, method: FenceMethod, startedAtMs: number, outcome: FenceOutcome): void {
  const { engineServer, log, onFenceAttempt, timers } = escalation;
  const { server } = engineServer;
  const durationMs = timers.nowMs() - startedAtMs;
  const fields = { server, method, ...outcome, durationMs: Math.round(durationMs * 100) / 100 };
  if (outcome.result === 'done' || outcome === CLIENTS_STAY) log.info(fields, 'fence');
  else log.warn(fields, 'fence');
  onFenceAttempt({ server, method, ...outcome, durationMs });
}

export interface ServerProcess {
  /** Records the PID that the server reported. */
  learn(processId: number): void;
  /**
   * Kills the process and waits for it to exit, but only if the recorded PID still holds the socket that listens at the
   * server's address on this host.
   */
  stop(timeoutMs: number): Promise<FenceOutcome>;
}

/** The program enforces the timeout itself; its reply may arrive this much later. */
const REPLY_GRACE_MS = 20;

/** Starts `quorate-process` ahead of time only for this host's own server. `open` always returns the same program. */
export function createServerProcess(
  server: ServerId,
  open: (() => LineCoprocess) | null,
  resolver?: Resolver,
): ServerProcess {
  const { host } = splitAddress(server);
  // `isThisHost` lists the network interfaces, which is too slow to do for every server at startup.
  const isOwn = resolver === undefined ? isThisHost(host, resolver) : host === resolver.self.address;
  if (isOwn) open?.();
  let known = 0;
  return {
    learn: (processId) => void (known = processId > 1 ? processId : 0),
    stop: async (timeoutMs) => {
      if (open === null || !(isOwn || isThisHost(host, resolver))) return skipped('it is not on this host');
      return outcomeOf(
        await open().ask(
          `stop ${listenerOf(server, resolver?.self)} ${known} ${uptimeAfter(timeoutMs)}`,
          timeoutMs + REPLY_GRACE_MS,
        ),
      );
    },
  };
}
