import { connect } from 'node:net';
import type { Socket } from 'node:net';
import type { Cancel, Timers } from '../../../platform/timers.js';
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
export function askAgent(agent: AgentPlace, order: Order, limitMs: number): Promise<Answer | NoAnswer> {
  const socket = send(agent, order, limitMs);
  const cancel = limit(agent, socket, limitMs);
  const line = new Promise<string | null>((resolve, reject) => {
    let text = '';
    socket.on('data', (piece: string) => {
      text += piece;
      if (text.endsWith('\n')) resolve(text);
      else if (text.length > MOST_ANSWER_CHARS) reject(new Error('a line is too long'));
    });
    socket.on('error', reject).on('close', () => resolve(null));
  });
  return line
    .then((text) => (text === null ? GONE : answerIn(text)))
    .catch(noAnswer)
    .finally(() => {
      cancel();
      socket.destroy();
    });
}

const MOST_ANSWER_CHARS = 65_536;
const GONE: NoAnswer = { kind: 'absent', reason: 'lost its agent quorate-postgres in the middle of an action' };

class Late extends Error {}

function send(agent: AgentPlace, order: Order, limitMs: number): Socket {
  const socket = connect(agent.socket).setEncoding('utf8');
  const sentAtMs = hostNowMs();
  socket.write(`${JSON.stringify({ order, sentAtMs, untilMs: sentAtMs + limitMs })}\n`);
  return socket;
}

function limit({ timers }: AgentPlace, socket: Socket, limitMs: number): Cancel {
  return timers.after(limitMs, () => socket.destroy(new Late(`gave no answer within ${Math.round(limitMs)} ms`)));
}

function answerIn(line: string): Answer {
  return answerShape.parse(JSON.parse(line));
}

function noAnswer(error: unknown): NoAnswer {
  if (error instanceof Late) return { kind: 'late', reason: error.message };
  const reason = `has no agent (${codeOf(error) || reasonOf(error)}): start quorate-postgres on its host`;
  return { kind: 'absent', reason };
}

/** For an order with many answers. The limit is for each of them. */
async function* answersTo(agent: AgentPlace, order: Order, limitMs: number): AsyncGenerator<Answer | NoAnswer> {
  const socket = send(agent, order, limitMs);
  let cancel = limit(agent, socket, limitMs);
  try {
    for await (const line of linesOf(socket)) {
      cancel();
      yield answerIn(line);
      cancel = limit(agent, socket, limitMs);
    }
  } catch (error) {
    yield noAnswer(error);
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
