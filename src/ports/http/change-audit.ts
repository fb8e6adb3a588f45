// Writes an audit line for each change and each privileged read when it completes, even if the client has disconnected.

import type { Request, RequestHandler } from 'express';
import { joinAddress } from '../../platform/endpoint/host-port.js';
import type { Audit } from '../../net/client-limits/audit.js';
import type { ErrorDocument } from '../../api/error.js';
import type { ChannelTest, NotificationTestDocument } from '../../api/notifications.js';
import type { Access } from './access.js';
import { HttpConnection } from './connection.js';
import type { Route } from './route.js';
import { plainAddress } from '../../net/client-limits/sender.js';

interface ChangeAudit {
  /** Must precede every handler that can reject the request. */
  readonly begin: (route: Pick<Route, 'permission' | 'body'>) => RequestHandler;
  /** Runs after authorization. */
  readonly markAuthorized: RequestHandler;
}

/** Longer bodies are truncated in the log. */
const MAX_LOGGED_CHARACTERS = 512;

interface ChangeAuditOptions {
  readonly audit: Audit;
  readonly access: Access;
  readonly nowMs: () => number;
}

export function createChangeAudit({ audit, access, nowMs }: ChangeAuditOptions): ChangeAudit {
  const authorized = new WeakSet<Request>();
  return {
    begin: (route) => (request, response, next) => {
      const startedAtMs = nowMs();
      const { remoteAddress = '?', remotePort = 0 } = request.socket;
      const { name } = request.params;
      const respond = response.json.bind(response);
      response.json = (document: Partial<ErrorDocument & NotificationTestDocument>) => {
        const error = document.error ?? failureOf(document.tests);
        const { user, key, isSigned } = access.operatorOf(request);
        const signer = key !== null ? 'key' : isSigned ? 'secret' : 'local';
        // The handler of a public route has verified the token, unless it has failed.
        const byToken = route.permission === 'public' && error === undefined ? 'token' : null;
        const redact = (field: string, value: unknown) => (route.body?.secrets?.includes(field) ? undefined : value);
        audit.write({
          port: 'HTTP',
          by: authorized.has(request) ? signer : byToken,
          ...(key === null ? {} : { key }),
          ...(user === null ? {} : { user }),
          from: joinAddress(plainAddress(remoteAddress), remotePort),
          request: `${request.method} ${request.path}`,
          group: name === undefined ? null : String(name),
          args: JSON.stringify(request.body, redact)?.slice(0, MAX_LOGGED_CHARACTERS) ?? '',
          outcome: error?.code ?? 'done',
          ...(error === undefined ? {} : { text: error.message }),
          durationMs: Math.round(nowMs() - startedAtMs),
        });
        return respond(document);
      };
      next();
    },
    markAuthorized: (request, _response, next) => {
      authorized.add(request);
      // An authorized client is exempt from eviction when the port is full.
      if (request.socket instanceof HttpConnection) request.socket.isTrusted = true;
      next();
    },
  };
}

/** A notification test responds with 200 even if it fails. */
function failureOf(tests: readonly ChannelTest[] | undefined): { code: 'failed'; message: string } | undefined {
  if (tests?.length === 0) return { code: 'failed', message: 'no channel is configured' };
  const problems = tests?.flatMap(({ channel, problem }) => (problem === null ? [] : `${channel}: ${problem}`)) ?? [];
  return problems.length === 0 ? undefined : { code: 'failed', message: problems.join('; ') };
}
