// A monitor's HTTP server on a fake supervisor, and clients for it.

import { request as startRequest } from 'node:http';
import { createConnection } from 'node:net';
import type { PatroniPort } from '../../../src/config/config.js';
import { nodeTcp } from '../../../src/platform/endpoint/tcp.js';
import { createHttpServer, type HttpServer } from '../../../src/ports/http/server.js';
import type { Scheduler } from '../../../src/net/client-limits/scheduler.js';
import { systemTimers } from '../../../src/platform/timers.js';
import { createFakeSupervisor, type FakeSupervisor } from './fake-supervisor.js';
import { createReception, type Reception } from './reception.js';
import { NOW_UNIX_MS } from './sample-snapshot.js';

export interface HttpBed {
  readonly supervisor: FakeSupervisor;
  readonly server: HttpServer;
  readonly host: string;
  /** The log lines of the server. */
  readonly logged: object[];
  readonly reception: Reception;
}

/** A running HTTP server with a supervisor that has no groups. */
export async function startHttpBed(
  options: {
    secret?: string | readonly string[];
    host?: string;
    port?: number;
    metricsText?: () => string;
    scheduler?: Scheduler;
    lag?: Reception['lag'];
    patroni?: PatroniPort;
  } = {},
): Promise<HttpBed> {
  const supervisor = createFakeSupervisor();
  const logged: object[] = [];
  const host = options.host ?? '127.0.0.1';
  const { scheduler, lag, ...standard } = createReception();
  const reception = { ...standard, scheduler: options.scheduler ?? scheduler, lag: options.lag ?? lag };
  const server = createHttpServer({
    tcp: nodeTcp,
    ...reception,
    supervisor,
    host,
    port: options.port ?? 0,
    ...(options.patroni && { patroni: options.patroni }),
    secrets: () => [options.secret ?? []].flat(),
    timers: systemTimers,
    metrics: {
      text: async () => options.metricsText?.() ?? 'up 1\n',
      contentType: 'text/plain; version=0.0.4; charset=utf-8',
    },
    log: { error: (fields) => logged.push(fields) },
    nowUnixMs: () => NOW_UNIX_MS,
  });
  await server.listen();
  return { supervisor, server, host, logged, reception };
}

export interface Ask {
  readonly method?: string;
  readonly body?: unknown;
  /** Sent unchanged, instead of `body`. */
  readonly rawBody?: string | Buffer;
  readonly headers?: Record<string, string>;
  /** The local address for the request. */
  readonly from?: string;
}

export interface Reply {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly text: string;
  /** The body as JSON, if it is JSON. */
  readonly json: unknown;
}

/** Sends one request over its own connection. */
export function ask(
  { server, host }: HttpBed,
  path: string,
  { method = 'GET', body, rawBody, headers = {}, from }: Ask = {},
): Promise<Reply> {
  const payload = rawBody ?? (body === undefined ? undefined : JSON.stringify(body));
  const type = payload === undefined ? {} : { 'Content-Type': 'application/json' };
  return new Promise((resolve, reject) => {
    const request = startRequest(
      {
        host,
        port: server.port,
        path,
        method,
        agent: false,
        headers: { ...type, ...headers },
        ...(from === undefined ? {} : { localAddress: from }),
      },
      (response) => {
        const chunks: Buffer[] = [];
        response.on('data', (chunk: Buffer) => chunks.push(chunk));
        response.on('end', () => {
          const text = Buffer.concat(chunks).toString('utf8');
          resolve({ status: response.statusCode ?? 0, headers: response.headers, text, json: jsonOrNull(text) });
        });
        response.on('error', reject);
      },
    );
    request.on('error', reject);
    request.end(payload);
  });
}

/** Sends the bytes unchanged, and returns everything that was received before the connection ended. */
export function sendBytes({ server, host }: HttpBed, chunks: readonly Buffer[]): Promise<string> {
  return new Promise((resolve) => {
    const received: Buffer[] = [];
    const socket = createConnection({ host, port: server.port });
    socket.on('data', (chunk) => received.push(chunk));
    socket.on('error', (error) => received.push(Buffer.from(`(${error.message})`)));
    socket.on('close', () => resolve(Buffer.concat(received).toString('latin1')));
    for (const chunk of chunks) socket.write(chunk);
    socket.end();
  });
}

function jsonOrNull(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}
