// Tries the fencing methods in turn, from a changed setting to the last resort, until no write can be acknowledged.

import type { ActionResult, LastResort } from '../../../sentinel/index.js';
import type { EngineServer, FenceResult, ServerProcess } from '../../engines/contract/engine.js';
import { errorMessage } from '../../platform/errors.js';
import { within, type Timers } from '../../platform/timers.js';
import type { Log } from '../../platform/log.js';
import type { PortBlock } from './port-block.js';
import { done, failed, skipped, type FenceMethod, type FenceOutcome, type FenceAttempt } from './method.js';

export interface EscalationOptions {
  readonly engineServer: EngineServer;
  /** Null if the engine controls no process. */
  readonly serverProcess: ServerProcess | null;
  readonly portBlock: PortBlock;
  /** Whether a port block keeps out every TCP client. False without nftables, and on loopback addresses. */
  readonly hasPacketFilter: boolean;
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
  readonly lastResort: LastResort;
}

type Method = Exclude<FenceMethod, 'refuse'>;

const INTERRUPT_FRACTION = 0.3;
const RETRY_FRACTION = 0.5;
const DISCONNECT_FRACTION = 0.9;

/** The deadline of each method after a failed refusal, as a fraction of the total timeout. */
const FRACTIONS: Readonly<Record<Method, number>> = {
  disconnect: 0.55,
  stop: 0.8,
  block: 0.85,
  kill: 0.95,
  suspend: 1,
};

/** Each method has a deadline at a fixed fraction of the timeout, so unused time passes to the next one. */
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
  return force(escalation, { ...refused, lastResort: request.lastResort, leftMs });
}

interface Unfenced extends Extract<FenceResult, { isDone: false }> {
  readonly lastResort: LastResort;
  readonly leftMs: (fraction: number) => number;
}

/** Stops the writes of a server that did not refuse them. */
async function force(escalation: EscalationOptions, unfenced: Unfenced): Promise<ActionResult> {
  const { server, reason, leftMs } = unfenced;
  const inspection = server === 'silent' ? escalation.serverProcess?.inspect(leftMs(FRACTIONS.block)) : undefined;
  const reasons = [reason];
  for (const method of methodsFor(escalation, unfenced)) {
    const fraction = method === 'block' && escalation.serverProcess === null ? 1 : FRACTIONS[method];
    const { result, detail } = await attempt(escalation, method, leftMs(fraction), false);
    const isBypassed = method === 'block' && result === 'done' && (await inspection)?.hasOtherListener === true;
    if (result === 'done' && method !== 'disconnect' && !isBypassed)
      return { isDone: true, position: null, ...MARKS[method] };
    reasons.push(
      `${method}: ${isBypassed ? 'it does not stop the clients of a Unix socket or a second port' : detail}`,
    );
  }
  return { isDone: false, reason: reasons.join('; ') };
}

const MARKS: Readonly<Partial<Record<Method, { readonly process: 'suspended' | 'killed' }>>> = {
  suspend: { process: 'suspended' },
  kill: { process: 'killed' },
};

/** A server that must not be killed after all, because it has begun to save, is suspended instead. */
function methodsFor(escalation: EscalationOptions, { server, lastResort }: Unfenced): readonly Method[] {
  const isSilent = server === 'silent';
  if (escalation.serverProcess === null) return isSilent ? ['stop', 'block'] : ['disconnect', 'block', 'stop'];
  const harmless: readonly Method[] = !isSilent ? ['disconnect', 'block'] : escalation.hasPacketFilter ? ['block'] : [];
  return [...harmless, ...LAST_RESORTS[lastResort]];
}

const LAST_RESORTS: Readonly<Record<LastResort, readonly Method[]>> = {
  none: [],
  suspend: ['suspend'],
  kill: ['kill', 'suspend'],
};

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
  method: Method,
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

async function act(escalation: EscalationOptions, method: Method, timeoutMs: number): Promise<FenceOutcome> {
  const { engineServer, portBlock, serverProcess } = escalation;
  switch (method) {
    case 'disconnect': {
      const result = await engineServer.dismiss(timeoutMs);
      return result.isDone ? done('clients were disconnected') : failed(result.reason);
    }
    case 'block':
      if (engineServer.isUnblockable === true) return skipped('blocking the port would not stop it');
      return portBlock.block(engineServer.server, timeoutMs);
    case 'stop':
      return outcomeOfAction(await engineServer.stop?.(timeoutMs), 'it has stopped');
    case 'suspend':
      return outcomeOfAction(await serverProcess?.signal(method, timeoutMs), 'all its processes were suspended');
    case 'kill':
      return outcomeOfAction(await serverProcess?.signal(method, timeoutMs), 'all its processes were killed');
  }
}

function outcomeOfAction(result: ActionResult | undefined, text: string): FenceOutcome {
  if (result === undefined) return skipped('the engine has no such method');
  if (result.isDone) return done(result.text ?? text);
  return result.isForbidden === true ? skipped(result.reason) : failed(result.reason);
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
