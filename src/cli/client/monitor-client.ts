// The HTTP client for one monitor: signs requests and validates responses.

import type * as z from 'zod/mini';
import type { Address } from '../../platform/endpoint/host-port.js';
import { targetAt } from '../../platform/endpoint/resolver.js';
import type { Tcp } from '../../platform/endpoint/tcp.js';
import { AppError, ERROR_CODES } from '../../platform/errors.js';
import { parseJson } from '../../platform/json.js';
import type { Timers } from '../../platform/timers.js';
import { USER_HEADER } from '../../api/signed-request.js';
import { createAgent, exchange, type HttpResponse, type Exchange } from './http-exchange.js';
import type { Operator } from './operator.js';
import { errorDocumentSchema } from '../../api/error.js';
import { nonceDocumentSchema } from '../../api/change.js';

export interface MonitorClient {
  readonly monitor: Address;
  /** Rejects with the monitor's AppError if it refuses the request; otherwise fails like `exchange`. */
  get<T>(path: string, read: z.ZodMiniType<T>, how?: GetOptions): Promise<T>;
  /** E_TIMEOUT means that the change may or may not have been applied. */
  change<T>(
    method: 'PUT' | 'POST',
    path: string,
    change: { readonly body: object; readonly read: z.ZodMiniType<T> },
  ): Promise<T>;
  close(): void;
}

export interface GetOptions {
  /** For resources that require the same permission as a change. */
  readonly isSigned?: boolean;
  /** Default: 2 s. */
  readonly timeoutMs?: number;
}

export interface MonitorClientOptions {
  readonly monitor: Address;
  readonly operator: Operator;
  readonly timers: Timers;
  /** Replaces the connections of plain HTTP. */
  readonly tcp?: Tcp | undefined;
  /** For work on all groups: requests run concurrently, and may wait for this sender's share of the monitor's time. */
  readonly isBulk?: boolean;
}

/** An error that a monitor has sent, rather than a failure to reach it. */
export class Refusal extends AppError {}

/** Half of what a monitor allows one sender. */
const BULK_CONNECTIONS = 32;
const BULK_READ_TIMEOUT_MS = 10_000;

/** A change may have to wait for a switchover. */
const CHANGE_TIMEOUT_MS = 60_000;

/** Connects lazily, on the first request. */
export function createMonitorClient({
  monitor,
  operator,
  timers,
  tcp,
  isBulk = false,
}: MonitorClientOptions): MonitorClient {
  const agent = createAgent(operator.tls, isBulk ? BULK_CONNECTIONS : 1, tcp);
  const readTimeoutMs = isBulk ? BULK_READ_TIMEOUT_MS : null;
  const address = operator.addresses?.get(monitor.host);
  const target = address === undefined ? monitor : targetAt(monitor, address);
  const send = async (request: Omit<Exchange, 'monitor' | 'tls' | 'agent' | 'timers'>): Promise<HttpResponse> =>
    await exchange({ monitor: target, tls: operator.tls, agent: await agent, timers, ...request });
  const get = (path: string, headers = {}, timeoutMs = readTimeoutMs): Promise<HttpResponse> =>
    send({ method: 'GET', path, headers, payload: null, timeoutMs });
  const canSign = operator.key !== null || operator.secrets.length > 0;
  /** Reads are signed only after the monitor has refused an unsigned one, because signing costs a round trip. */
  let signsReads = false;
  /** The signature covers the monitor's nonce, so an impostor at that address obtains nothing it can replay. */
  const authorize = async (method: string, path: string, payload: string): Promise<Record<string, string>> => {
    if (!canSign) return { [USER_HEADER]: operator.name };
    // Loading node:crypto eagerly would slow down read-only commands.
    const { digestOf, signRequest, signWithKey } = await import('../../api/signature.js');
    const response = await get('/api/v1/nonce');
    const { nonce } = parseResponse(response, nonceDocumentSchema);
    const request = { method, path, monitor: response.from, nonce, user: operator.name, digest: digestOf(payload) };
    const { key, secrets } = operator;
    return { Authorization: key === null ? signRequest(request, secrets) : signWithKey(request, key) };
  };
  return {
    monitor,
    get: async (path, read, { isSigned = false, timeoutMs } = {}) => {
      if (!isSigned && !signsReads) {
        const response = await get(path, {}, timeoutMs);
        if (response.status !== 403 || !canSign) return parseResponse(response, read);
        signsReads = true;
      }
      return parseResponse(await get(path, await authorize('GET', path, ''), timeoutMs), read);
    },
    change: async (method, path, { body, read }) => {
      const payload = JSON.stringify(body);
      const length = String(Buffer.byteLength(payload));
      const access = await authorize(method, path, payload);
      const headers = { ...access, 'Content-Type': 'application/json', 'Content-Length': length };
      return parseResponse(await send({ method, path, headers, payload, timeoutMs: CHANGE_TIMEOUT_MS }), read);
    },
    close: () => void agent.then((made) => made.destroy()),
  };
}

function parseResponse<T>({ status, text }: HttpResponse, read: z.ZodMiniType<T>): T {
  const content = parseJson(text);
  if (content === undefined) throw new AppError('E_BAD_ANSWER', `not a Quorate monitor: status ${status} without JSON`);
  if (status >= 200 && status < 300) return validate(content, read);
  const { error } = validate(content, errorDocumentSchema);
  const code = ERROR_CODES.find((known) => known === error.code) ?? 'E_BAD_ANSWER';
  throw new Refusal(code, error.message, { hint: error.hint });
}

function validate<T>(content: unknown, schema: z.ZodMiniType<T>): T {
  const result = schema.safeParse(content);
  if (result.success) return result.data;
  const [issue] = result.error.issues;
  const path = ['response', ...(issue?.path ?? [])].join('.');
  throw new AppError('E_BAD_ANSWER', `expected ${expectation(issue)} at ${path}`, {
    hint: 'Another program, or another version of Quorate, may be listening on that port.',
  });
}

function expectation(issue: z.core.$ZodIssue | undefined): string {
  if (issue?.code === 'invalid_value') return `one of ${issue.values.join(', ')}`;
  return issue?.code === 'invalid_type' ? `type ${issue.expected}` : 'a valid value';
}
