// Performs one HTTP request, and distinguishes failures that are safe to retry from those with an unknown outcome.

import { Agent, request as startRequest, type ClientRequest, type IncomingMessage } from 'node:http';
import { joinAddress } from '../../platform/endpoint/host-port.js';
import { socketErrorText } from '../../platform/endpoint/reachability.js';
import type { Target } from '../../platform/endpoint/resolver.js';
import type { Tcp } from '../../platform/endpoint/tcp.js';
import { AppError, errorCode } from '../../platform/errors.js';
import type { Timers } from '../../platform/timers.js';

export interface Exchange {
  readonly monitor: Target;
  readonly method: 'GET' | 'PUT' | 'POST';
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  /** Null for a read-only request. */
  readonly payload: string | null;
  /** Response timeout, counted from connection. If null, connecting and responding share the default timeout. */
  readonly timeoutMs: number | null;
  /** Null if TLS is off. A null `ca` selects the system's CAs. */
  readonly tls: { readonly ca: string | null; readonly isVerified?: boolean } | null;
  readonly agent: Agent;
  readonly timers: Timers;
}

export interface HttpResponse {
  readonly status: number;
  readonly text: string;
  /** The remote address and port of the connection. */
  readonly from: string;
}

/** Applies to connecting, and to the response to a read-only request. */
const RESPONSE_TIMEOUT_MS = 2000;
const MAX_BODY_BYTES = 16 * 1024 * 1024;

/** Reuses its connections. TLS is loaded on demand because it slows down startup. */
export async function createAgent(tls: Exchange['tls'], maxSockets: number, tcp?: Tcp): Promise<Agent> {
  const options = { keepAlive: true, maxSockets };
  if (tls === null) return Object.assign(new Agent(options), tcp && { createConnection: tcp.connect });
  const https = await import('node:https');
  return new https.Agent({ ...options, ca: tls.ca ?? undefined, rejectUnauthorized: tls.isVerified !== false });
}

/**
 * Rejects with E_UNREACHABLE if nothing can have changed, or E_TIMEOUT if a change was sent and its outcome is unknown.
 */
export function exchange(options: Exchange): Promise<HttpResponse> {
  const { monitor, method, path, headers, payload, timeoutMs, tls, agent, timers } = options;
  const isChange = payload !== null;
  let isSent = false;
  return new Promise<HttpResponse>((resolve, reject) => {
    const protocol = tls === null ? 'http:' : 'https:';
    const request = startRequest({ ...monitor, protocol, agent, method, path, headers });
    const endAfter = (ms: number) =>
      timers.after(ms, () => request.destroy(new Error(`no response within ${ms / 1000}s`)));
    let cancel = endAfter(RESPONSE_TIMEOUT_MS);
    onConnected(request, tls === null ? 'connect' : 'secureConnect', () => {
      isSent = true;
      if (timeoutMs === null) return;
      cancel();
      cancel = endAfter(timeoutMs);
    });
    const fail = (error: Error) => {
      cancel();
      reject(failure(error, isSent && isChange));
    };
    request.on('error', fail);
    request.once('response', (response) => {
      collect(response).then((response) => {
        cancel();
        resolve(response);
      }, fail);
    });
    request.end(payload ?? undefined);
  });
}

function onConnected(request: ClientRequest, event: 'connect' | 'secureConnect', run: () => void): void {
  request.once('socket', (socket) => {
    if (socket.connecting) socket.once(event, run);
    else run();
  });
}

async function collect(response: IncomingMessage): Promise<HttpResponse> {
  const { remoteAddress = '', remotePort = 0 } = response.socket;
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    length += chunk.length;
    if (length > MAX_BODY_BYTES) throw new Error('the response exceeds 16 MiB');
    chunks.push(chunk);
  }
  const text = Buffer.concat(chunks).toString('utf8');
  return { status: response.statusCode ?? 0, text, from: joinAddress(remoteAddress, remotePort) };
}

function failure(cause: Error, isUncertain: boolean): AppError {
  const reason = REASONS[errorCode(cause)] ?? socketErrorText(cause);
  if (!isUncertain) return new AppError('E_UNREACHABLE', reason, { cause });
  return new AppError('E_TIMEOUT', `the request was sent, but its outcome is unknown: ${reason}`, {
    hint: 'Before you retry, run ts show server to check whether the change was applied.',
    cause,
  });
}

const REASONS: Readonly<Record<string, string>> = {
  ECONNRESET: 'connection closed without a response; the monitor may require TLS (monitor.tls)',
  EPROTO: 'does not use TLS',
};
