import { Agent, request as startRequest, type ClientRequest, type IncomingMessage } from 'node:http';
import { joinAddress, type Address } from '../../platform/endpoint/host-port.js';
import { AppError, errorCode } from '../../platform/errors.js';
import type { Timers } from '../../platform/timers.js';

/** One question to one monitor. */
export interface Exchange {
  readonly monitor: Address;
  readonly method: 'GET' | 'PUT' | 'POST';
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  /** Null for a request that changes nothing. */
  readonly payload: string | null;
  /** How long the answer may take once the monitor is reached, in ms; without it 2 s for both. */
  readonly timeoutMs: number | null;
  /** `ca`: the authority that signs the monitors' certificates, null for those of the system. Null: no TLS. */
  readonly tls: { readonly ca: string | null } | null;
  readonly agent: Agent;
  readonly timers: Timers;
}

/** The answer, with any status. */
export interface Answer {
  readonly status: number;
  readonly text: string;
  /** Address and port of the monitor that answered. */
  readonly from: string;
}

/** Limit for a connection, and for the answer to a request that changes nothing. */
const ANSWER_TIMEOUT_MS = 2000;
const BODY_LIMIT_BYTES = 16 * 1024 * 1024;

/** One connection for many questions. TLS is loaded only if it is used, because that takes time at each start. */
export async function createAgent(tls: Exchange['tls']): Promise<Agent> {
  const options = { keepAlive: true, maxSockets: 1 };
  if (tls === null) return new Agent(options);
  const https = await import('node:https');
  return new https.Agent({ ...options, ca: tls.ca ?? undefined });
}

/**
 * One request and its whole answer. Rejects with AppError E_UNREACHABLE when certainly nothing was changed, and with
 * E_TIMEOUT when a change was sent but its result is not known.
 */
export function exchange(question: Exchange): Promise<Answer> {
  const { monitor, method, path, headers, payload, timeoutMs, tls, agent, timers } = question;
  const isChange = payload !== null;
  let isSent = false;
  return new Promise<Answer>((resolve, reject) => {
    const protocol = tls === null ? 'http:' : 'https:';
    const request = startRequest({ ...monitor, protocol, agent, method, path, headers });
    const endAfter = (ms: number) =>
      timers.after(ms, () => request.destroy(new Error(`no answer within ${ms / 1000}s`)));
    let cancel = endAfter(ANSWER_TIMEOUT_MS);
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
      collect(response).then((answer) => {
        cancel();
        resolve(answer);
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

async function collect(response: IncomingMessage): Promise<Answer> {
  const { remoteAddress = '', remotePort = 0 } = response.socket;
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    length += chunk.length;
    if (length > BODY_LIMIT_BYTES) throw new Error('the answer is larger than 16 MiB');
    chunks.push(chunk);
  }
  const text = Buffer.concat(chunks).toString('utf8');
  return { status: response.statusCode ?? 0, text, from: joinAddress(remoteAddress, remotePort) };
}

function failure(cause: Error, isUncertain: boolean): AppError {
  const reason = REASONS[errorCode(cause)] ?? cause.message;
  if (!isUncertain) return new AppError('E_UNREACHABLE', reason, { cause });
  return new AppError('E_TIMEOUT', `the request was sent, but its result is not known: ${reason}`, {
    hint: 'Look with ts show server whether it was carried out before you try again.',
    cause,
  });
}

const REASONS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'nothing listens there (connection refused)',
  ECONNRESET: 'closed the connection without an answer; perhaps it wants TLS (monitor.tls)',
  EPROTO: 'does not speak TLS',
  EHOSTUNREACH: 'no route to that host',
  ENETUNREACH: 'no route to that network',
  ENOTFOUND: 'there is no host of that name',
  EAI_AGAIN: 'the name cannot be resolved now',
};
