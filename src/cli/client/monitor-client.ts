import type * as z from 'zod/mini';
import type { Address } from '../../platform/endpoint/host-port.js';
import { AppError, ERROR_CODES } from '../../platform/errors.js';
import { parseJson } from '../../platform/json.js';
import type { Timers } from '../../platform/timers.js';
import { USER_HEADER } from '../../api/signed-request.js';
import { createAgent, exchange, type Answer, type Exchange } from './http-exchange.js';
import type { Operator } from './operator.js';
import { errorDocumentSchema } from '../../api/error.js';
import { nonceDocumentSchema } from '../../api/change.js';

/** One monitor, asked over one connection. */
export interface MonitorClient {
  readonly monitor: Address;
  /** What the monitor answers. Rejects with the monitor's own AppError when it refuses, or as `exchange` does. */
  get<T>(path: string, read: z.ZodMiniType<T>, how?: HowToGet): Promise<T>;
  /** Asks for a change; AppError E_TIMEOUT means that it may or may not have been carried out. */
  change<T>(
    method: 'PUT' | 'POST',
    path: string,
    change: { readonly body: object; readonly read: z.ZodMiniType<T> },
  ): Promise<T>;
  close(): void;
}

/** What an unusual question needs. */
export interface HowToGet {
  /** The answer is only for those who may make changes. */
  readonly isSigned?: boolean;
  /** How long the answer may take, in ms, if 2 s are not enough. */
  readonly timeoutMs?: number;
}

export interface MonitorClientOptions {
  readonly monitor: Address;
  /** The user who asks, with the secrets that prove the right to make changes. */
  readonly operator: Operator;
  readonly timers: Timers;
}

/** A change may have to wait for a switchover. */
const CHANGE_TIMEOUT_MS = 60_000;

/** Connects at the first question, not before. */
export function createMonitorClient({ monitor, operator, timers }: MonitorClientOptions): MonitorClient {
  const agent = createAgent(operator.tls);
  const send = async (question: Omit<Exchange, 'monitor' | 'tls' | 'agent' | 'timers'>): Promise<Answer> =>
    await exchange({ monitor, tls: operator.tls, agent: await agent, timers, ...question });
  const ask = (path: string, headers = {}, timeoutMs: number | null = null): Promise<Answer> =>
    send({ method: 'GET', path, headers, payload: null, timeoutMs });
  /**
   * Signs one request with a nonce of the monitor. If another program answers there, it learns nothing that it could
   * use later.
   */
  const authorize = async (method: string, path: string, payload: string): Promise<Record<string, string>> => {
    if (operator.secrets.length === 0) return { [USER_HEADER]: operator.name };
    // Loading node:crypto would slow down the commands that only read.
    const { digestOf, signRequest } = await import('../../api/signature.js');
    const answer = await ask('/api/v1/nonce');
    const { nonce } = understand(answer, nonceDocumentSchema);
    const request = { method, path, monitor: answer.from, nonce, user: operator.name, digest: digestOf(payload) };
    return { Authorization: signRequest(request, operator.secrets) };
  };
  return {
    monitor,
    get: async (path, read, { isSigned = false, timeoutMs } = {}) => {
      const access = isSigned ? await authorize('GET', path, '') : {};
      return understand(await ask(path, access, timeoutMs), read);
    },
    change: async (method, path, { body, read }) => {
      const payload = JSON.stringify(body);
      const length = String(Buffer.byteLength(payload));
      const access = await authorize(method, path, payload);
      const headers = { ...access, 'Content-Type': 'application/json', 'Content-Length': length };
      return understand(await send({ method, path, headers, payload, timeoutMs: CHANGE_TIMEOUT_MS }), read);
    },
    close: () => void agent.then((made) => made.destroy()),
  };
}

function understand<T>({ status, text }: Answer, read: z.ZodMiniType<T>): T {
  const content = parseJson(text);
  if (content === undefined)
    throw new AppError('E_BAD_ANSWER', `answered with status ${status} and no JSON; it is no Quorate monitor`);
  if (status >= 200 && status < 300) return validate(content, read);
  const { error } = validate(content, errorDocumentSchema);
  const code = ERROR_CODES.find((known) => known === error.code) ?? 'E_BAD_ANSWER';
  throw new AppError(code, error.message, { hint: error.hint });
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
