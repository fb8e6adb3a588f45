import { connect } from 'node:net';
import type { Timers } from '../../../platform/timers.js';
import type { CopyOrder, CopyResult, CopySink } from '../../contract/history-copy.js';
import { codeOf, reasonOf } from '../sql/session.js';
import { linesOf } from './lines.js';
import { answerShape, hostNowMs } from './messages.js';
import type { Answer, Order } from './messages.js';

/** Where the agent is. */
export interface AgentPlace {
  readonly socket: string;
  readonly timers: Timers;
}

/** No answer came. `late`: the time was over. `absent`: the agent does not run. */
export interface NoAnswer {
  readonly kind: 'late' | 'absent';
  readonly reason: string;
}

/** Sends one order on a connection of its own. The agent gives up an order whose connection ends. Never rejects. */
export async function askAgent(agent: AgentPlace, order: Order, limitMs: number): Promise<Answer | NoAnswer> {
  for await (const answer of answersTo(agent, order, limitMs)) return answer;
  return GONE;
}

const GONE: NoAnswer = { kind: 'absent', reason: 'lost its agent quorate-postgres in the middle of an action' };

/** The limit is for each line. */
async function* answersTo(agent: AgentPlace, order: Order, limitMs: number): AsyncGenerator<Answer | NoAnswer> {
  const socket = connect(agent.socket);
  const late = new Error(`gave no answer within ${Math.round(limitMs)} ms`);
  const wait = () => agent.timers.after(limitMs, () => socket.destroy(late));
  const sentAtMs = hostNowMs();
  socket.write(`${JSON.stringify({ order, sentAtMs, untilMs: sentAtMs + limitMs })}\n`);
  let cancel = wait();
  try {
    for await (const line of linesOf(socket)) {
      cancel();
      yield answerShape.parse(JSON.parse(line));
      cancel = wait();
    }
  } catch (error) {
    const reason = `has no agent (${codeOf(error) || reasonOf(error)}): start quorate-postgres on its host`;
    yield error === late ? { kind: 'late', reason: late.message } : { kind: 'absent', reason };
  } finally {
    cancel();
    socket.destroy();
  }
}

/** The agent reports its progress every few seconds, also while it reads. */
const COPY_SILENCE_MS = 30_000;

/** Lets the agent find what only its server has, and writes that into the files of the order. */
export async function copyThroughAgent(agent: AgentPlace, order: CopyOrder): Promise<CopyResult> {
  const sinks = new Map<string, CopySink>();
  for await (const answer of answersTo(agent, { kind: 'copy', master: order.master }, COPY_SILENCE_MS)) {
    if (answer.kind === 'progress') order.onProgress(answer.percent);
    else if (answer.kind === 'bytes') {
      const sink = sinks.get(answer.file) ?? (await order.open(answer.file));
      sinks.set(answer.file, sink);
      await (answer.base64 === '' ? sink.close() : sink.write(Buffer.from(answer.base64, 'base64')));
    } else if (answer.kind === 'copied' || answer.kind === 'nothing') return answer;
    else if ('reason' in answer) return { kind: 'failed', reason: answer.reason };
  }
  return { kind: 'failed', reason: GONE.reason };
}
