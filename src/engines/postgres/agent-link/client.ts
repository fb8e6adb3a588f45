// The monitor's client for the agent's Unix socket.

import { connect, type Socket } from 'node:net';
import { errorCode, errorMessage } from '../../../platform/errors.js';
import type { Cancel, Timers } from '../../../platform/timers.js';
import type { CopyRequest, CopyResult, CopySink } from '../../contract/diverged-writes.js';
import { linesOf, onEachLine } from '../../../platform/lines.js';
import { answerSchema, hostNowMs, type Answer, type AgentCommand } from './protocol.js';

export interface AgentPlace {
  readonly socket: string;
  readonly timers: Timers;
}

/** `absent`: the agent is not running. */
export interface NoAnswer {
  readonly kind: 'late' | 'absent';
  readonly reason: string;
}

/** Uses a dedicated connection; the agent abandons the command when it closes. Never rejects. */
export function askAgent(agent: AgentPlace, command: AgentCommand, timeoutMs: number): Promise<Answer | NoAnswer> {
  const link = new AgentLink(agent);
  return link.ask(command, timeoutMs).finally(() => link.close());
}

/** A persistent connection to the agent, which reconnects on demand. */
export class AgentLink {
  readonly #agent: AgentPlace;
  #socket: Socket | null = null;
  #isClosed = false;
  #onAnswer: (answer: Answer | NoAnswer) => void = () => undefined;

  constructor(agent: AgentPlace) {
    this.#agent = agent;
  }

  /** One command at a time. Any but the first may be delivered twice. Never rejects. */
  async ask(command: AgentCommand, timeoutMs: number): Promise<Answer | NoAnswer> {
    const kept = this.#socket?.writable === true ? await this.#askOn(this.#socket, command, timeoutMs) : GONE;
    // A cached connection may be stale. Only a new one proves that the agent is down.
    return kept.kind === 'absent' && !this.#isClosed ? this.#askOn(this.#connect(), command, timeoutMs) : kept;
  }

  close(): void {
    this.#isClosed = true;
    this.#socket?.destroy();
  }

  #askOn(socket: Socket, command: AgentCommand, timeoutMs: number): Promise<Answer | NoAnswer> {
    send(socket, command, timeoutMs);
    const cancel = limit(this.#agent, socket, timeoutMs);
    return new Promise<Answer | NoAnswer>((resolve) => void (this.#onAnswer = resolve)).finally(cancel);
  }

  #connect(): Socket {
    const socket = (this.#socket = connect(this.#agent.socket));
    const tell = (answer: Answer | NoAnswer): void => (socket === this.#socket ? this.#onAnswer(answer) : undefined);
    onEachLine(socket, (line) => tell(answerIn(line)));
    return socket.on('error', (error) => tell(noAnswer(error))).on('close', () => tell(GONE));
  }
}

const GONE: NoAnswer = { kind: 'absent', reason: 'lost its agent quorate-postgres in the middle of an action' };

class Late extends Error {}

function send(socket: Socket, command: AgentCommand, timeoutMs: number): void {
  const sentAtMs = hostNowMs();
  socket.write(`${JSON.stringify({ command, sentAtMs, untilMs: sentAtMs + timeoutMs })}\n`);
}

function limit({ timers }: AgentPlace, socket: Socket, timeoutMs: number): Cancel {
  return timers.after(timeoutMs, () => socket.destroy(new Late(`gave no answer within ${Math.round(timeoutMs)} ms`)));
}

function answerIn(line: string): Answer | NoAnswer {
  try {
    return answerSchema.parse(JSON.parse(line));
  } catch (error) {
    return noAnswer(error);
  }
}

function noAnswer(error: unknown): NoAnswer {
  if (error instanceof Late) return { kind: 'late', reason: error.message };
  const reason = `has no agent (${errorCode(error) || errorMessage(error)}): start quorate-postgres on its host`;
  return { kind: 'absent', reason };
}

/** The timeout applies to each response. */
async function* answersTo(
  agent: AgentPlace,
  command: AgentCommand,
  timeoutMs: number,
): AsyncGenerator<Answer | NoAnswer> {
  const socket = connect(agent.socket);
  send(socket, command, timeoutMs);
  let cancel = limit(agent, socket, timeoutMs);
  try {
    for await (const line of linesOf(socket)) {
      cancel();
      yield answerIn(line);
      cancel = limit(agent, socket, timeoutMs);
    }
  } catch (error) {
    yield noAnswer(error);
  } finally {
    cancel();
    socket.destroy();
  }
}

/** The agent reports progress every few seconds, even while it is only reading. */
const COPY_SILENCE_MS = 30_000;

/** Has the agent extract its server's diverged writes, and stores them in the request's files. */
export async function copyThroughAgent(agent: AgentPlace, request: CopyRequest): Promise<CopyResult> {
  const sinks = new Map<string, CopySink>();
  for await (const answer of answersTo(agent, { kind: 'copy', master: request.master }, COPY_SILENCE_MS)) {
    if (answer.kind === 'progress') request.onProgress(answer.percent);
    else if (answer.kind === 'bytes') {
      const sink = sinks.get(answer.file) ?? (await request.open(answer.file));
      sinks.set(answer.file, sink);
      await (answer.base64 === '' ? sink.close() : sink.write(Buffer.from(answer.base64, 'base64')));
    } else if (answer.kind === 'copied' || answer.kind === 'nothing') return answer;
    else if ('reason' in answer) return { kind: 'failed', reason: answer.reason };
  }
  return { kind: 'failed', reason: GONE.reason };
}
