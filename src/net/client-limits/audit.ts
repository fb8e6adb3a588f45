// The audit log: one line for each request that changes state or inspects other clients.

import { splitAddress } from '../../platform/endpoint/host-port.js';
import type { Log } from '../../platform/log.js';
import type { RateLimitedLog } from '../../platform/rate-limited-log.js';
import { senderOf } from './sender.js';

export interface AuditEntry {
  readonly port: 'RESP' | 'HTTP';
  /** How the client was authorized; null if the request was denied. */
  readonly by: 'password' | 'secret' | 'key' | 'token' | 'local' | null;
  /** The name of the access key. Unlike `user`, it is verified. */
  readonly key?: string;
  /** The user name that an HTTP client claims. */
  readonly user?: string;
  /** The client's address and port. */
  readonly from: string;
  /** The RESP command, or the HTTP method and path. */
  readonly request: string;
  readonly group: string | null;
  /** The arguments or the body, never including secrets. */
  readonly args: string;
  /** `done`, `failed` for a test that found a problem, or an error code with its message in `text`. */
  readonly outcome: string;
  readonly text?: string;
  readonly durationMs: number;
}

export interface Audit {
  write(entry: AuditEntry): void;
}

export interface AuditOptions {
  readonly log: Pick<Log, 'info'>;
  readonly limitedLog: RateLimitedLog;
  /** Called for authorized requests only. */
  readonly onRequest: (entry: AuditEntry) => void;
}

/** Denied requests are aggregated per sender, so that they cannot flood the log. */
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
