// Serves HTTP on a Unix socket to a group's local program. The program long-polls over a single connection, so the
// monitor can notify it immediately, and notices immediately when it exits.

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

/** Root creates a directory here for each group. Must match conf/systemd/quorated.service. */
const MEMBERS = '/run/quorate-members';

/** The socket is in the group's directory if that exists, otherwise in `data_dir`. */
export function memberSocketOf(dataDir: string, group: string): string {
  return existsSync(join(MEMBERS, group)) ? join(MEMBERS, group, 'socket') : join(dataDir, `${group}.sock`);
}

export interface MemberSocketOptions<Heartbeat> {
  readonly path: string;
  readonly timers: Timers;
  /** The maximum time that a request is held, so that a hung program is detected. */
  readonly periodMs: () => number;
  readonly schema: z.ZodMiniType<Heartbeat>;
  /** Admits a new program and returns null, or returns the reason for rejecting it. */
  readonly admit: (heartbeat: Heartbeat) => string | null;
  readonly onHeartbeat: (heartbeat: Heartbeat) => void;
  /** `isByProgram` is false if the monitor closed the connection after an invalid request. */
  readonly onEnd: (last: Heartbeat, isByProgram: boolean) => void;
  /** Builds the response to a pending request. */
  readonly respond: (requestedAtMs: number) => object;
  /** Serves `POST /checkpoint`. Resolves with the response, or with the reason for a refusal. */
  readonly onCheckpoint?: (body: unknown) => Promise<object | string>;
}

interface Session<Heartbeat> {
  readonly socket: Socket;
  heartbeat: Heartbeat;
  waiting: { readonly response: ServerResponse; readonly sinceMs: number; readonly cancel: Cancel } | null;
  /** A notification arrived while no request was pending. */
  isDue: boolean;
  requestCount: number;
}

const MAX_BYTES = 30_000;
const MAX_CONNECTIONS = 16;
/** Longer socket paths are silently truncated on Linux. */
const MAX_PATH_BYTES = 107;

export class MemberSocket<Heartbeat> {
  readonly #options: MemberSocketOptions<Heartbeat>;
  readonly #server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
    this.#handle(request, response).catch(() => response.destroy());
  });
  #session: Session<Heartbeat> | null = null;

  constructor(options: MemberSocketOptions<Heartbeat>) {
    this.#options = options;
    this.#server.maxConnections = MAX_CONNECTIONS;
  }

  /** The latest heartbeat; null if no program is connected. */
  get heartbeat(): Heartbeat | null {
    return this.#session?.heartbeat ?? null;
  }

  /**
   * In `data_dir`, the monitor's user and group may connect; elsewhere the directory's permissions control access.
   * Throws `E_LISTEN`.
   */
  async listen(): Promise<void> {
    const { path } = this.#options;
    try {
      if (Buffer.byteLength(path) > MAX_PATH_BYTES) throw new Error('the path is too long');
      await mkdir(dirname(path), { recursive: true });
      await rm(path, { force: true });
      await once(this.#server.listen(path), 'listening');
      await chmod(path, path.startsWith(`${MEMBERS}/`) ? 0o666 : 0o660);
    } catch (cause) {
      throw new AppError('E_LISTEN', `cannot listen on ${path}: ${String(cause)}`, {
        hint: 'Choose a short monitor.data_dir that the monitor can write to.',
        cause,
      });
    }
  }

  /** Responds to the pending request, or to the next one as soon as it arrives. */
  notify(): void {
    const session = this.#session;
    if (session === null) return;
    const { waiting } = session;
    session.isDue = waiting === null;
    session.waiting = null;
    waiting?.cancel();
    if (waiting !== null) reply(waiting.response, 200, this.#options.respond(waiting.sinceMs));
  }

  /** Whether the program sends its next request, or disconnects, within the timeout. */
  isResponsive(timeoutMs: number): Promise<boolean> {
    const session = this.#session;
    if (session === null) return Promise.resolve(true);
    // Requests are counted, because the probes of other monitors may answer each before it is seen waiting. One that is
    // already on its way predates a notification that is due.
    const wanted = session.requestCount + (session.isDue ? 2 : 1);
    return this.until(() => this.#session?.waiting !== null || session.requestCount >= wanted, timeoutMs);
  }

  /** Polls the condition; returns false on timeout. */
  async until(condition: () => boolean, timeoutMs: number): Promise<boolean> {
    const { timers } = this.#options;
    const startedAtMs = timers.nowMs();
    while (!condition()) {
      const waitedMs = timers.nowMs() - startedAtMs;
      if (waitedMs >= timeoutMs || !this.#server.listening) return false;
      await pause(timers, Math.min(timeoutMs - waitedMs, 1 + waitedMs / 20));
    }
    return true;
  }

  /** Does not stop the program: its lease stays valid across a monitor restart. */
  close(): void {
    this.#session?.waiting?.cancel();
    this.#session = null;
    this.#server.close();
    this.#server.closeAllConnections();
  }

  async #handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { timers, schema, periodMs, onHeartbeat, onCheckpoint } = this.#options;
    const sinceMs = timers.nowMs();
    const body = parseJson(await readText(request, MAX_BYTES));
    if (request.method === 'POST' && request.url === '/checkpoint' && onCheckpoint !== undefined) {
      const result = await onCheckpoint(body);
      return typeof result === 'string' ? refuse(response, 409, result) : reply(response, 200, result);
    }
    const read = schema.safeParse(body);
    if (request.method !== 'POST' || request.url !== '/lease')
      return refuse(response, 404, 'only POST /lease is supported');
    if (!read.success) {
      const field = read.error.issues[0]?.path.join('.') || 'the body';
      return refuse(response, 400, `${field} is missing or invalid for this group's engine`);
    }
    if (!response.shouldKeepAlive) return refuse(response, 400, 'the connection must be kept open');
    const session = this.#sessionOf(request.socket, read.data);
    if (typeof session === 'string') return refuse(response, 409, session);
    if (session.waiting !== null) return refuse(response, 409, 'send one request at a time');
    session.heartbeat = read.data;
    session.requestCount += 1;
    session.waiting = { response, sinceMs, cancel: timers.after(periodMs(), () => this.notify()) };
    onHeartbeat(read.data);
    if (session.isDue) this.notify();
  }

  /** @returns the session, or the reason for refusing one */
  #sessionOf(socket: Socket, heartbeat: Heartbeat): Session<Heartbeat> | string {
    if (this.#session?.socket === socket) return this.#session;
    if (this.#session !== null) return 'another program on this host is already a member of this group: stop it first';
    if (socket.destroyed) return 'the connection is closed';
    const refusal = this.#options.admit(heartbeat);
    if (refusal !== null) return refusal;
    const session: Session<Heartbeat> = { socket, heartbeat, waiting: null, isDue: true, requestCount: 0 };
    let isByProgram = false;
    socket.prependOnceListener('end', () => (isByProgram = !socket.writableEnded));
    socket.prependOnceListener('error', (error) => (isByProgram ||= 'syscall' in error && !socket.writableEnded));
    socket.once('close', () => {
      if (this.#session !== session) return;
      session.waiting?.cancel();
      this.#session = null;
      this.#options.onEnd(session.heartbeat, isByProgram);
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
