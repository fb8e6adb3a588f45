import type { ActionResult } from '../../../sentinel/index.js';
import type { EngineServer, FenceResult } from '../../engines/contract/engine.js';
import { errorMessage } from '../../platform/errors.js';
import { within, type Timers } from '../../platform/timers.js';
import type { Log } from '../../platform/log.js';
import type { PortBlock } from './port-block.js';
import { done, failed, skipped, type FenceMethod, type FenceOutcome, type FenceAttempt } from './method.js';
import type { ServerProcess } from './server-process.js';

export interface EscalationOptions {
  readonly engineServer: EngineServer;
  readonly serverProcess: ServerProcess;
  readonly portBlock: PortBlock;
  readonly timers: Timers;
  readonly log: Log;
  readonly onFenceAttempt: (report: FenceAttempt) => void;
}

export interface ClimbOptions {
  /** Limit for the first fencing method, and limit for all fencing methods together, in ms. */
  readonly askMs: number;
  readonly timeoutMs: number;
  /** For a replica: clients stay connected, and only the first fencing method is used. */
  readonly keepsClients: boolean;
  readonly saveTimeoutMs: number;
}

/** The ways to stop writes to one server, from a changed setting to the end of its process. */
export interface Escalation {
  /** Tries one fencing method after the other until writes are certainly refused. Ends within the limit. */
  climb(options: ClimbOptions): Promise<ActionResult>;
}

/**
 * Every fencing method must end at a fixed part of the limit; time that it does not use goes to the next one. A server that
 * answers but cannot be fenced is blocked first and stopped later. A server that hangs is stopped first: it could wake
 * up and execute what clients have sent meanwhile.
 */
export function createEscalation(options: EscalationOptions): Escalation {
  return { climb: (climb) => climbAll(options, climb) };
}

interface Step {
  readonly method: Exclude<FenceMethod, 'refuse'>;
  /** The fencing method must end when this part of the whole limit is over. */
  readonly part: number;
}

const INTERRUPTION_PART = 0.3;
const SECOND_REFUSAL_PART = 0.5;
const DISMISSAL_PART = 0.9;
const WAYS: Readonly<Record<'answers' | 'silent', readonly Step[]>> = {
  answers: [
    { method: 'disconnect', part: 0.55 },
    { method: 'block', part: 0.75 },
    { method: 'stop', part: 1 },
  ],
  silent: [
    { method: 'stop', part: 0.8 },
    { method: 'block', part: 1 },
  ],
};

async function climbAll(escalation: EscalationOptions, climb: ClimbOptions): Promise<ActionResult> {
  const { timeoutMs, keepsClients } = climb;
  const beganAtMs = escalation.timers.nowMs();
  const leftMs = (part: number): number => Math.max(1, beganAtMs + part * timeoutMs - escalation.timers.nowMs());
  let refused = await refuse(escalation, climb, Math.min(climb.askMs, leftMs(1)));
  const mayInterrupt = !refused.isDone && refused.server === 'answers' && !keepsClients;
  if (
    mayInterrupt &&
    (await escalation.engineServer.interrupt?.(leftMs(INTERRUPTION_PART)).catch(() => false)) === true
  ) {
    refused = await refuse(escalation, climb, leftMs(SECOND_REFUSAL_PART));
  }
  if (refused.isDone) {
    await take(escalation, 'disconnect', leftMs(DISMISSAL_PART), keepsClients);
    return { isDone: true, position: refused.position };
  }
  if (refused.server === 'gone') return { isDone: true, position: null };
  // A replica takes no writes: one that is too busy to answer (it may be loading a copy) is asked again, not cut off.
  if (keepsClients) return { isDone: false, reason: refused.reason };
  const reasons = [refused.reason];
  for (const { method, part } of WAYS[refused.server]) {
    const { result, detail } = await take(escalation, method, leftMs(part), keepsClients);
    if (result === 'done' && method !== 'disconnect') return { isDone: true, position: null };
    reasons.push(`${method}: ${detail}`);
  }
  return { isDone: false, reason: reasons.join('; ') };
}

async function refuse(
  escalation: EscalationOptions,
  { saveTimeoutMs }: ClimbOptions,
  timeoutMs: number,
): Promise<FenceResult> {
  const { engineServer, timers } = escalation;
  const beganAtMs = timers.nowMs();
  const result = await engineServer.fence({ timeoutMs, saveTimeoutMs }).catch(brokenFence);
  report(escalation, 'refuse', beganAtMs, outcomeOf(result));
  return result;
}

/** A defect must not keep the escalation from its upper fencing methods. */
function brokenFence(error: unknown): FenceResult {
  return { isDone: false, reason: broken(error).detail, server: 'answers' };
}

function broken(error: unknown): FenceOutcome {
  return failed(`broke: ${errorMessage(error)}`);
}

function outcomeOf(result: FenceResult): FenceOutcome {
  if (result.isDone) return done(result.doubt ?? 'writes are refused, as a write has proved or a replica does anyway');
  return result.server === 'gone' ? done(`nothing to fence: ${result.reason}`) : failed(result.reason);
}

async function take(
  escalation: EscalationOptions,
  method: Step['method'],
  timeoutMs: number,
  keepsClients: boolean,
): Promise<FenceOutcome> {
  const { timers } = escalation;
  const beganAtMs = timers.nowMs();
  const outcome = await within({
    timers,
    timeoutMs,
    work:
      method === 'disconnect' && keepsClients
        ? Promise.resolve(KEPT)
        : act(escalation, method, timeoutMs).catch(broken),
    onTimeout: () => failed(`did not end within ${Math.round(timeoutMs)} ms`),
  });
  report(escalation, method, beganAtMs, outcome);
  return outcome;
}

/** Not a failure: the caller wants the clients to stay. */
const KEPT: FenceOutcome = skipped('the clients are to stay');

async function act(escalation: EscalationOptions, method: Step['method'], timeoutMs: number): Promise<FenceOutcome> {
  const { engineServer, portBlock, serverProcess } = escalation;
  switch (method) {
    case 'disconnect': {
      const result = await engineServer.dismiss(timeoutMs);
      return result.isDone ? done('the clients are disconnected') : failed(result.reason);
    }
    case 'block':
      if (engineServer.isUnblockable === true) return skipped('a blocked port would not stop its work');
      return portBlock.block(engineServer.server, timeoutMs);
    case 'stop': {
      const result = await engineServer.stop?.(timeoutMs);
      if (result === undefined) return serverProcess.stop(timeoutMs);
      return result.isDone ? done(result.text ?? 'all its processes are killed') : failed(result.reason);
    }
  }
}

function report(escalation: EscalationOptions, method: FenceMethod, beganAtMs: number, outcome: FenceOutcome): void {
  const { engineServer, log, onFenceAttempt, timers } = escalation;
  const { server } = engineServer;
  const durationMs = timers.nowMs() - beganAtMs;
  const fields = { server, method, ...outcome, durationMs: Math.round(durationMs * 100) / 100 };
  if (outcome.result === 'done' || outcome === KEPT) log.info(fields, 'fence');
  else log.warn(fields, 'fence');
  onFenceAttempt({ server, method, ...outcome, durationMs });
}
