import { Agent as PlainAgent, request as requestPlain, type ClientRequest, type RequestOptions } from 'node:http';
import { Agent as TlsAgent, request as requestTls } from 'node:https';
import type { Socket } from 'node:net';
import type { SecureContext } from 'node:tls';
import { splitAddress } from '../../../platform/endpoint/host-port.js';
import type { ServerId } from '../../../../sentinel/index.js';
import type { Auth } from '../../contract/engine-kind.js';
import { readText } from '../../http/read-text.js';

/** How to send requests to the processes of a group. */
export interface RequestRules {
  readonly auth: Auth | null;
  /** Null: plain HTTP. */
  readonly tls: { readonly secureContext: SecureContext; readonly rejectUnauthorized: boolean } | null;
  readonly clientName: string;
}

/** The requests to one process. Their connections stay open. */
export interface HttpRequests {
  /** Sends an order as JSON; without one, only asks for the state. Never rejects. */
  send(order: object | undefined, signal: AbortSignal): Promise<HttpReply>;
  /** Ends all connections; requests under way are lost. */
  close(): void;
}

/** The result of one request. */
export type HttpReply =
  | { readonly kind: 'answered'; readonly status: number; readonly text: string; readonly socket: Socket }
  | { readonly kind: 'unanswered'; readonly error: Error };

/** Opens no connection before the first request. */
export function createHttpRequests(server: ServerId, { auth, tls, clientName }: RequestRules): HttpRequests {
  const agent = tls === null ? new PlainAgent({ keepAlive: true }) : new TlsAgent({ keepAlive: true, ...tls });
  const request = tls === null ? requestPlain : requestTls;
  const target: RequestOptions = {
    ...splitAddress(server),
    path: '/role',
    agent,
    headers: { 'user-agent': clientName, 'content-type': 'application/json' },
    ...(auth === null ? {} : { auth: `${auth.user ?? ''}:${auth.password ?? ''}` }),
  };
  return {
    send: (order, signal) => {
      const sent = request({ ...target, method: order === undefined ? 'GET' : 'POST', signal });
      sent.end(order === undefined ? undefined : JSON.stringify(order));
      return replyTo(sent);
    },
    close: () => agent.destroy(),
  };
}

function replyTo(sent: ClientRequest): Promise<HttpReply> {
  return new Promise((resolve) => {
    const fail = (error: Error): void => resolve({ kind: 'unanswered', error });
    sent.on('error', fail);
    sent.on('response', (response) => {
      const { socket, statusCode: status = 0 } = response;
      readText(response, MAX_BYTES).then((text) => resolve({ kind: 'answered', status, text, socket }), fail);
    });
  });
}

/** Longest answer that is read, in bytes. */
const MAX_BYTES = 10_000;
