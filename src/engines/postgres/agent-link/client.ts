// The monitor's client for the agent's Unix socket.

import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { errorCode, errorMessage } from '../../../platform/errors.js';
import type { Cancel, Timers } from '../../../platform/timers.js';
import type { CopyRequest, CopyResult, CopySink } from '../../contract/diverged-writes.js';
import type { Guard } from '../../contract/guard.js';
import { linesOf, onEachLine } from '../../../platform/lines.js';
import { readJobResult, type JobControl, type JobResult } from '../../contract/jobs.js';
import { hostNowMs } from '../../../platform/processes/uptime.js';
import { responseSchema, type AgentResponse, type AgentCommand } from './protocol.js';

export interface AgentEndpoint {
  readonly socket: string;
  readonly timers: Timers;
}

/** `absent`: the agent is not running. */
export interface NoResponse {
  readonly kind: 'timeout' | 'absent';
  readonly reason: string;
}

/** Uses a dedicated connection; the agent abandons the command when it closes. Never rejects. */
export function sendCommand(
  agent: AgentEndpoint,
  command: AgentCommand,
  timeoutMs: number,
): Promise<AgentResponse | NoResponse> {
  const link = new AgentLink(agent);
  return link.send(command, timeoutMs).finally(() => link.close());
}

const GUARD_TIMEOUT_MS = 2000;

/** The agent as the guard of its server. The connection stays open, so that its exit is noticed at once. */
export class AgentGuard implements Guard {
  /** False in a group without a watchdog, where a deadline of a previous run must not prevent an unfence. */
  isUsed = false;
  readonly #link: AgentLink;
  /** Null unless the agent has confirmed the latest command. */
  #onLost: ((reason: string) => void) | null = null;

  constructor(agent: AgentEndpoint) {
    this.#link = new AgentLink(agent, () => this.#onLost?.('quorate-postgres has exited'));
  }

  async arm(...[deadline, onLost]: Parameters<Guard['arm']>): Promise<string | null> {
    this.#onLost = null;
    this.isUsed ||= deadline !== null;
    const response = await this.#link.send({ kind: 'guard', deadline }, GUARD_TIMEOUT_MS);
    if (response.kind !== 'done') return 'reason' in response ? response.reason : 'unexpected response';
    this.#onLost = onLost;
    return null;
  }

  close(): void {
    this.#link.close();
  }
}

/** A persistent connection to the agent, which reconnects on demand. */
export class AgentLink {
  readonly #agent: AgentEndpoint;
  readonly #onClose: (() => void) | undefined;
  #socket: Socket | null = null;
  #isClosed = false;
  #onResponse: (response: AgentResponse | NoResponse) => void = () => undefined;

  /** `onClose` is called when a connection ends by itself. */
  constructor(agent: AgentEndpoint, onClose?: () => void) {
    this.#agent = agent;
    this.#onClose = onClose;
  }

  /** One command at a time. Any but the first may be delivered twice. Never rejects. */
  async send(command: AgentCommand, timeoutMs: number): Promise<AgentResponse | NoResponse> {
    const first = this.#socket?.writable === true ? await this.#sendOn(this.#socket, command, timeoutMs) : GONE;
    // A cached connection may be stale. Only a new one proves that the agent is down.
    return first.kind === 'absent' && !this.#isClosed ? this.#sendOn(this.#connect(), command, timeoutMs) : first;
  }

  close(): void {
    this.#isClosed = true;
    this.#socket?.destroy();
  }

  #sendOn(socket: Socket, command: AgentCommand, timeoutMs: number): Promise<AgentResponse | NoResponse> {
    writeRequest(socket, command, timeoutMs);
    const cancel = startTimeout(this.#agent, socket, timeoutMs);
    return new Promise<AgentResponse | NoResponse>((resolve) => void (this.#onResponse = resolve)).finally(cancel);
  }

  #connect(): Socket {
    const socket = (this.#socket = connect(this.#agent.socket));
    const deliver = (response: AgentResponse | NoResponse): void =>
      socket === this.#socket ? this.#onResponse(response) : undefined;
    onEachLine(socket, (line) => deliver(parseResponse(line)));
    socket.once('close', () => socket === this.#socket && !this.#isClosed && this.#onClose?.());
    return socket.on('error', (error) => deliver(noResponse(error))).on('close', () => deliver(GONE));
  }
}

const GONE: NoResponse = { kind: 'absent', reason: 'lost the connection to quorate-postgres during a command' };

class TimeoutError extends Error {}

function writeRequest(socket: Socket, command: AgentCommand, timeoutMs: number): void {
  const sentAtMs = hostNowMs();
  socket.write(`${JSON.stringify({ command, sentAtMs, untilMs: sentAtMs + timeoutMs })}\n`);
}

function startTimeout({ timers }: AgentEndpoint, socket: Socket, timeoutMs: number): Cancel {
  return timers.after(timeoutMs, () =>
    socket.destroy(new TimeoutError(`did not respond within ${Math.round(timeoutMs)} ms`)),
  );
}

function parseResponse(line: string): AgentResponse | NoResponse {
  try {
    return responseSchema.parse(JSON.parse(line));
  } catch (error) {
    return noResponse(error);
  }
}

function noResponse(error: unknown): NoResponse {
  if (error instanceof TimeoutError) return { kind: 'timeout', reason: error.message };
  const reason = `has no agent (${errorCode(error) || errorMessage(error)}): start quorate-postgres on its host`;
  return { kind: 'absent', reason };
}

/** The timeout applies to each response. */
async function* streamResponses(
  agent: AgentEndpoint,
  command: AgentCommand,
  timeoutMs: number,
): AsyncGenerator<AgentResponse | NoResponse> {
  const socket = connect(agent.socket);
  writeRequest(socket, command, timeoutMs);
  let cancel = startTimeout(agent, socket, timeoutMs);
  try {
    for await (const line of linesOf(socket)) {
      cancel();
      yield parseResponse(line);
      cancel = startTimeout(agent, socket, timeoutMs);
    }
  } catch (error) {
    yield noResponse(error);
  } finally {
    cancel();
    socket.destroy();
  }
}

/** The agent reports progress every few seconds, even while it is only reading. */
const COPY_SILENCE_MS = 30_000;

/** Has the agent extract its server's diverged writes, and stores them in the request's files. */
export async function copyThroughAgent(agent: AgentEndpoint, request: CopyRequest): Promise<CopyResult> {
  const sinks = new Map<string, CopySink>();
  for await (const response of streamResponses(agent, { kind: 'copy', master: request.master }, COPY_SILENCE_MS)) {
    if (response.kind === 'progress') request.onProgress(response.percent);
    else if (response.kind === 'bytes') {
      const sink = sinks.get(response.file) ?? (await request.open(response.file));
      sinks.set(response.file, sink);
      await (response.base64 === '' ? sink.close() : sink.write(Buffer.from(response.base64, 'base64')));
    } else if (response.kind === 'copied' || response.kind === 'nothing') return response;
    else if ('reason' in response) return { kind: 'failed', reason: response.reason };
  }
  return { kind: 'failed', reason: GONE.reason };
}

/** The signal is the job's only timeout. Rejects with the reason for a failure. */
export async function runThroughAgent(
  agent: AgentEndpoint,
  command: AgentCommand,
  control: JobControl,
): Promise<JobResult> {
  const socket = connect(agent.socket);
  await once(socket, 'connect').catch((cause: unknown) => {
    throw new Error(`the server ${noResponse(cause).reason}`, { cause });
  });
  writeRequest(socket, command, COPY_SILENCE_MS);
  const result = await readJobResult(socket, control).finally(() => socket.destroy());
  if (result === null) throw new Error(GONE.reason);
  return result;
}
