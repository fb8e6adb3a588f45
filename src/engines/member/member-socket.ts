import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { chmod, mkdir, rm } from 'node:fs/promises';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { dirname, join } from 'node:path';
import type * as z from 'zod/mini';
import { AppError } from '../../platform/errors.js';
import { parseJson } from '../../platform/json.js';
import { pause, type Cancel, type Timers } from '../../platform/timers.js';
import { readText } from '../http/read-text.js';

/** Where root makes a directory for each group; it is also named in conf/systemd/quorated.service. */
const MEMBERS = '/run/quorate-members';

/** Where the program of a group reaches the monitor of its host: in the group's own directory, or else in `data_dir`. */
export function memberSocketOf(dataDir: string, group: string): string {
  return existsSync(join(MEMBERS, group)) ? join(MEMBERS, group, 'socket') : join(dataDir, `${group}.sock`);
}

export interface MemberSocketOptions<Statement> {
  readonly path: string;
  readonly timers: Timers;
  /** A request is answered after this time at the latest, so that a program that hangs is noticed. */
  readonly periodMs: number;
  readonly shape: z.ZodMiniType<Statement>;
  /** Why a new program may not join; null when it has joined. */
  readonly admit: (statement: Statement) => string | null;
  readonly onStatement: (statement: Statement) => void;
  /** The connection has ended. `isByProgram`: the program has closed it, and not this side after a wrong request. */
  readonly onEnd: (last: Statement, isByProgram: boolean) => void;
  /** The answer to a request that came at `askedAtMs`. */
  readonly answer: (askedAtMs: number) => object;
}

interface Session<Statement> {
  readonly socket: Socket;
  statement: Statement;
  waiting: { readonly response: ServerResponse; readonly sinceMs: number; readonly cancel: Cancel } | null;
  /** There was news while no request waited. */
  isDue: boolean;
}

const MAX_BYTES = 10_000;
const MAX_CONNECTIONS = 16;
/** Linux cuts a longer path of a socket without an error. */
const MAX_PATH_BYTES = 107;

/**
 * HTTP on a socket file, for the one program of a group on this host. The program keeps one connection, and one request
 * always waits on it. So the monitor can tell it news at once, and sees at once when it ends.
 */
export class MemberSocket<Statement> {
  readonly #options: MemberSocketOptions<Statement>;
  readonly #server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
    this.#take(request, response).catch(() => response.destroy());
  });
  #session: Session<Statement> | null = null;

  constructor(options: MemberSocketOptions<Statement>) {
    this.#options = options;
    this.#server.maxConnections = MAX_CONNECTIONS;
  }

  /** What the program has said last; null without a program. */
  get statement(): Statement | null {
    return this.#session?.statement ?? null;
  }

  /** In `data_dir` the owner and the group of the monitor may connect. Elsewhere the directory decides. Throws AppError E_LISTEN. */
  async listen(): Promise<void> {
    const { path } = this.#options;
    try {
      if (Buffer.byteLength(path) > MAX_PATH_BYTES) throw new Error('the path is too long');
      await mkdir(dirname(path), { recursive: true });
      await rm(path, { force: true });
      await once(this.#server.listen(path), 'listening');
      await chmod(path, path.startsWith(`${MEMBERS}/`) ? 0o666 : 0o660);
    } catch (cause) {
      throw new AppError('E_LISTEN', `cannot listen at ${path}: ${String(cause)}`, {
        hint: 'Choose a short monitor.data_dir to which the monitor may write.',
        cause,
      });
    }
  }

  /** Answers the request that waits, or else the next one at once. */
  tell(): void {
    const session = this.#session;
    if (session === null) return;
    const { waiting } = session;
    session.isDue = waiting === null;
    session.waiting = null;
    waiting?.cancel();
    if (waiting !== null) reply(waiting.response, 200, this.#options.answer(waiting.sinceMs));
  }

  /** Whether the program has sent its next request, or has ended, within the limit. */
  isHeard(timeoutMs: number): Promise<boolean> {
    return this.until(() => this.#session?.waiting !== null, timeoutMs);
  }

  /** Whether the condition has come true within the limit. */
  async until(isSo: () => boolean, timeoutMs: number): Promise<boolean> {
    const { timers } = this.#options;
    const beganAtMs = timers.nowMs();
    while (!isSo()) {
      const waitedMs = timers.nowMs() - beganAtMs;
      if (waitedMs >= timeoutMs || !this.#server.listening) return false;
      await pause(timers, Math.min(timeoutMs - waitedMs, 1 + waitedMs / 20));
    }
    return true;
  }

  /** The program is not told to stop: its lease goes on for a monitor that is started again. */
  close(): void {
    this.#session?.waiting?.cancel();
    this.#session = null;
    this.#server.close();
    this.#server.closeAllConnections();
  }

  async #take(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { timers, shape, periodMs, onStatement } = this.#options;
    const sinceMs = timers.nowMs();
    const read = shape.safeParse(parseJson(await readText(request, MAX_BYTES)));
    if (request.method !== 'POST' || request.url !== '/lease')
      return refuse(response, 404, 'there is only POST /lease');
    if (!read.success) {
      const field = read.error.issues[0]?.path.join('.') || 'the body';
      return refuse(response, 400, `${field} is missing or wrong for the engine of this group`);
    }
    if (!response.shouldKeepAlive) return refuse(response, 400, 'the connection must be kept open');
    const session = this.#sessionOf(request.socket, read.data);
    if (typeof session === 'string') return refuse(response, 409, session);
    if (session.waiting !== null) return refuse(response, 409, 'send one request at a time');
    session.statement = read.data;
    session.waiting = { response, sinceMs, cancel: timers.after(periodMs, () => this.tell()) };
    onStatement(read.data);
    if (session.isDue) this.tell();
  }

  /** @returns why there is none */
  #sessionOf(socket: Socket, statement: Statement): Session<Statement> | string {
    if (this.#session?.socket === socket) return this.#session;
    if (this.#session !== null) return 'another program of this host is the member of this group: stop that one first';
    if (socket.destroyed) return 'the connection is closed';
    const refusal = this.#options.admit(statement);
    if (refusal !== null) return refusal;
    const session: Session<Statement> = { socket, statement, waiting: null, isDue: true };
    let isByProgram = false;
    socket.prependOnceListener('end', () => (isByProgram = !socket.writableEnded));
    socket.prependOnceListener('error', (error) => (isByProgram ||= 'syscall' in error && !socket.writableEnded));
    socket.once('close', () => {
      if (this.#session !== session) return;
      session.waiting?.cancel();
      this.#session = null;
      this.#options.onEnd(session.statement, isByProgram);
    });
    return (this.#session = session);
  }
}

function refuse(response: ServerResponse, status: number, message: string): void {
  reply(response, status, { error: { code: status === 409 ? 'E_NOT_ELIGIBLE' : 'E_USAGE', message } });
}

function reply(response: ServerResponse, status: number, document: object): void {
  response.statusCode = status;
  response.setHeader('Content-Type', 'application/json').end(JSON.stringify(document));
}
