// Sends HTTP requests to a watched server, and maps connection errors to probe results.

import { Agent as PlainAgent, request as requestPlain, type IncomingMessage } from 'node:http';
import { Agent as TlsAgent, request as requestTls } from 'node:https';
import type { ProbeResult } from '../../../sentinel/index.js';
import { targetOf, type Endpoint } from '../../platform/endpoint/resolver.js';
import { errorCode, toError } from '../../platform/errors.js';
import type { Timers } from '../../platform/timers.js';
import type { Auth } from '../contract/engine-kind.js';
import { faulty, tlsFault } from '../contract/faults.js';
import type { PreparedTls } from './prepare-tls.js';
import { readText } from './read-text.js';
import { connect } from 'node:net';

/** The result of a failed probe. */
export type NoReport = Exclude<ProbeResult, { readonly kind: 'answered' | 'alive' }>;

export type WebResponse = { readonly kind: 'page'; readonly status: number; readonly text: string } | NoReport;

/** A keep-alive client for one server. */
export interface WebClient {
  /** Never rejects. */
  send(path: string, timeoutMs: number, method?: 'GET' | 'POST'): Promise<WebResponse>;
  /** Closes all connections. A later request reconnects. */
  close(): void;
}

export interface WebClientOptions {
  readonly address: Endpoint;
  readonly auth: Auth | null;
  readonly tls: PreparedTls | null;
  readonly clientName: string;
  readonly timers: Timers;
  /** Longer responses are truncated. */
  readonly maxBytes: number;
}

/** Connects on the first request. */
export function createWebClient({ address, auth, tls, clientName, timers, maxBytes }: WebClientOptions): WebClient {
  // A resumed TLS session would hide a certificate that new clients refuse.
  const agent =
    tls === null
      ? new PlainAgent({ keepAlive: true })
      : new TlsAgent({ keepAlive: true, maxCachedSessions: 0, ...tls });
  const common = { agent, headers: { 'user-agent': clientName } };
  const sendOnce = async (path: string, timeoutMs: number, method: string): Promise<WebResponse | Error> => {
    const login = auth === null ? {} : { auth: `${auth.user ?? ''}:${auth.password ?? ''}` };
    const sent = (tls === null ? requestPlain : requestTls)({
      ...targetOf(address),
      ...common,
      ...login,
      path,
      method,
    });
    const cancel = timers.after(timeoutMs, () => sent.destroy(new Error('late')));
    try {
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        // A protocol upgrade emits only `close`.
        sent.on('close', () => reject(new Error('closed')));
        sent.on('response', resolve).on('error', reject).end();
      });
      return { kind: 'page', status: response.statusCode ?? 0, text: await readText(response, maxBytes) };
    } catch (error) {
      return toError(error);
    } finally {
      cancel();
    }
  };
  return {
    send: async (path, timeoutMs, method = 'GET') => {
      const untilMs = timers.nowMs() + timeoutMs;
      let reply = await sendOnce(path, timeoutMs, method);
      // The server may have just closed an idle connection.
      if (reply instanceof Error && errorCode(reply) === 'ECONNRESET' && timers.nowMs() < untilMs)
        reply = await sendOnce(path, untilMs - timers.nowMs(), method);
      return reply instanceof Error ? failureOf(reply) : reply;
    },
    close: () => agent.destroy(),
  };
}

function failureOf(error: Error): NoReport {
  const code = errorCode(error);
  if (code === 'ECONNREFUSED') return { kind: 'refused' };
  const ofTls = tlsFault(error);
  if (ofTls !== null) return ofTls;
  const isSilence = code === '' || code === 'ECONNRESET' || 'syscall' in error;
  return isSilence ? { kind: 'silent' } : faulty('other-engine', `it sent an invalid HTTP response (${code})`);
}

/** Checks whether anything is listening on the address, then disconnects. */
export function portState(
  address: Endpoint,
  timeoutMs: number,
  timers: Timers,
): Promise<'open' | 'refused' | 'silent'> {
  return new Promise((resolve) => {
    const end = (state: 'open' | 'refused' | 'silent'): void => {
      cancel();
      socket.destroy();
      resolve(state);
    };
    const socket = connect(targetOf(address), () => end('open'));
    const cancel = timers.after(timeoutMs, () => end('silent'));
    socket.on('error', (error) => end('code' in error && error.code === 'ECONNREFUSED' ? 'refused' : 'silent'));
  });
}
