import { splitAddress } from '../../platform/endpoint/host-port.js';
import type { Log } from '../../platform/log.js';
import type { RateLimitedLog } from '../../platform/rate-limited-log.js';
import { senderOf } from './sender.js';

/** A request that changes something, or looks at other clients. */
export interface AuditEntry {
  readonly port: 'RESP' | 'HTTP';
  /** What gives the client the right to the request; null: it has no right, and was refused. */
  readonly by: 'password' | 'secret' | 'own host' | null;
  /** The name that the sender of an HTTP request gave. */
  readonly user?: string;
  /** Address and port of the client. */
  readonly from: string;
  /** Command, or method and path. */
  readonly request: string;
  readonly group: string | null;
  /** Arguments of the command, or the body. Secrets are never included. */
  readonly given: string;
  /** `done`, `failed` for a test that has found a problem, or the code of the refusal; `text` then has its message. */
  readonly outcome: string;
  readonly text?: string;
  readonly durationMs: number;
}

/** Logs who did what. */
export interface Audit {
  write(entry: AuditEntry): void;
}

export interface AuditOptions {
  readonly log: Pick<Log, 'info'>;
  readonly limitedLog: RateLimitedLog;
  /** Called for each request of a client that has the right to it. */
  readonly onRequest: (entry: AuditEntry) => void;
}

/** One log line per request. Refusals of one sender are counted, so that a flood of them does not fill the log. */
export function createAudit({ log, limitedLog, onRequest }: AuditOptions): Audit {
  return {
    write: (entry) => {
      if (entry.by === null) return limitedLog.warnCounted(`refused ${senderIn(entry.from)}`, entry, 'request refused');
      log.info(entry, 'request');
      onRequest(entry);
    },
  };
}

function senderIn(from: string): string {
  return senderOf({ remoteAddress: splitAddress(from).host });
}
