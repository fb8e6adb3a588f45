import type { Request, RequestHandler } from 'express';
import { joinAddress } from '../../platform/endpoint/host-port.js';
import type { Audit } from '../../net/client-limits/audit.js';
import type { ErrorDocument } from '../../api/error.js';
import type { ChannelTest, NotificationTestDocument } from '../../api/notifications.js';
import type { Operator } from './access.js';
import { Gate } from './gate/gate.js';

/** Logs each request for a change when it has ended, even if the client has gone. */
export interface ChangeAudit {
  /** Runs before everything that can refuse the request. */
  readonly begin: RequestHandler;
  /** Runs after the check of the client's rights. */
  readonly admit: RequestHandler;
}

/** Characters of a body that the log shows. */
const SHOWN_CHARACTERS = 512;

export interface ChangeAuditOptions {
  readonly audit: Audit;
  readonly operatorOf: (request: Request) => Operator;
  readonly nowMs: () => number;
}

/** Makes the two handlers. */
export function createChangeAudit({ audit, operatorOf, nowMs }: ChangeAuditOptions): ChangeAudit {
  const admitted = new WeakSet<Request>();
  return {
    begin: (request, response, next) => {
      const beganAtMs = nowMs();
      const { remoteAddress = '?', remotePort = 0 } = request.socket;
      const { name } = request.params;
      const answer = response.json.bind(response);
      response.json = (document: Partial<ErrorDocument & NotificationTestDocument>) => {
        const error = document.error ?? failureOf(document.tests);
        const { user, isSigned } = operatorOf(request);
        audit.write({
          port: 'HTTP',
          by: !admitted.has(request) ? null : isSigned ? 'secret' : 'local',
          ...(user === null ? {} : { user }),
          from: joinAddress(remoteAddress, remotePort),
          request: `${request.method} ${request.path}`,
          group: name === undefined ? null : String(name),
          args: JSON.stringify(request.body)?.slice(0, SHOWN_CHARACTERS) ?? '',
          outcome: error?.code ?? 'done',
          ...(error === undefined ? {} : { text: error.message }),
          durationMs: Math.round(nowMs() - beganAtMs),
        });
        return answer(document);
      };
      next();
    },
    admit: (request, _response, next) => {
      admitted.add(request);
      // A client that may make changes keeps its connection when the port is full.
      if (request.socket instanceof Gate) request.socket.isTrusted = true;
      next();
    },
  };
}

/** A test of the notifications is answered without an error, whatever it finds. */
function failureOf(tests: readonly ChannelTest[] | undefined): { code: 'failed'; message: string } | undefined {
  if (tests?.length === 0) return { code: 'failed', message: 'no channel is configured' };
  const problems = tests?.flatMap(({ channel, problem }) => (problem === null ? [] : `${channel}: ${problem}`)) ?? [];
  return problems.length === 0 ? undefined : { code: 'failed', message: problems.join('; ') };
}
