// HTTP requests to a watched server, and what a failed connection says about it.

import { Agent as PlainAgent, request as requestPlain, type IncomingMessage } from 'node:http';
import { Agent as TlsAgent, request as requestTls } from 'node:https';
import type { ProbeResult } from '../../../sentinel/index.js';
import type { Address } from '../../platform/endpoint/host-port.js';
import { errorCode, toError } from '../../platform/errors.js';
import type { Timers } from '../../platform/timers.js';
import type { Auth } from '../contract/engine-kind.js';
import { faulty, tlsFault } from '../contract/faults.js';
import type { PreparedTls } from './prepare-tls.js';
import { readText } from './read-text.js';
import { connect } from 'node:net';

/** A probe that has brought no report. */
export type NoReport = Exclude<ProbeResult, { readonly kind: 'answered' | 'alive' }>;

/** The answer of a web server, or why there is none. */
export type WebAnswer = { readonly kind: 'page'; readonly status: number; readonly text: string } | NoReport;

/** Asks one web server, over connections that stay open. */
export interface WebClient {
  /** Never rejects. */
  ask(path: string, timeoutMs: number, method?: 'GET' | 'POST'): Promise<WebAnswer>;
  /** Ends its connections. A later question opens a new one. */
  close(): void;
}

export interface WebClientOptions {
  readonly address: Address;
  readonly auth: Auth | null;
  readonly tls: PreparedTls | null;
  readonly clientName: string;
  readonly timers: Timers;
  /** A longer answer is cut. */
  readonly maxBytes: number;
}

/** Opens no connection before the first question. */
export function createWebClient({ address, auth, tls, clientName, timers, maxBytes }: WebClientOptions): WebClient {
  // A resumed TLS session would hide a certificate that new clients refuse.
  const agent =
    tls === null
      ? new PlainAgent({ keepAlive: true })
      : new TlsAgent({ keepAlive: true, maxCachedSessions: 0, ...tls });
  const target = {
    ...address,
    agent,
    headers: { 'user-agent': clientName },
    ...(auth === null ? {} : { auth: `${auth.user ?? ''}:${auth.password ?? ''}` }),
  };
  const askOnce = async (path: string, timeoutMs: number, method: string): Promise<WebAnswer | Error> => {
    const sent = (tls === null ? requestPlain : requestTls)({ ...target, path, method });
    const cancel = timers.after(timeoutMs, () => sent.destroy(new Error('late')));
    try {
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        // After an answer that changes the protocol there is only `close`.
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
    ask: async (path, timeoutMs, method = 'GET') => {
      const untilMs = timers.nowMs() + timeoutMs;
      let answer = await askOnce(path, timeoutMs, method);
      // The server may have closed an idle connection just now.
      if (answer instanceof Error && errorCode(answer) === 'ECONNRESET' && timers.nowMs() < untilMs)
        answer = await askOnce(path, untilMs - timers.nowMs(), method);
      return answer instanceof Error ? failureOf(answer) : answer;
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
  return isSilence ? { kind: 'silent' } : faulty('other-engine', `it cannot be asked by HTTP (${code})`);
}

/** Whether something listens at the address. The connection is closed at once. */
export function portState(address: Address, timeoutMs: number, timers: Timers): Promise<'open' | 'refused' | 'silent'> {
  return new Promise((resolve) => {
    const end = (state: 'open' | 'refused' | 'silent'): void => {
      cancel();
      socket.destroy();
      resolve(state);
    };
    const socket = connect(address, () => end('open'));
    const cancel = timers.after(timeoutMs, () => end('silent'));
    socket.on('error', (error) => end('code' in error && error.code === 'ECONNREFUSED' ? 'refused' : 'silent'));
  });
}
