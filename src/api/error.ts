// Error responses, and the HTTP status of each error code.

import * as z from 'zod/mini';
import { AppError, type ErrorCode } from '../platform/errors.js';
import { documentSchema, string, type Infer } from './schema.js';

export const errorDocumentSchema = documentSchema(() => ({
  /** Present only in error responses. */
  error: z.object({
    /** A stable [error code](errors.md), such as `E_UNKNOWN_GROUP`. */
    code: string,
    /** What went wrong. */
    message: string,
    /** How to fix it. */
    hint: string,
  }),
}));
export type ErrorDocument = Infer<typeof errorDocumentSchema>;

export interface ErrorAnswer {
  readonly status: number;
  readonly document: ErrorDocument;
}

/** Maps a handler's error to a response. Unexpected errors become a 500 without details. */
export function errorAnswer(error: unknown): ErrorAnswer {
  if (error instanceof AppError) return answer(STATUS[error.code] ?? 500, error.code, error.message, error.hint);
  const status = clientStatus(error);
  if (status === null) return answer(500, 'E_INTERNAL', 'internal error', INTERNAL_HINT);
  return answer(status, 'E_USAGE', CLIENT_MESSAGES[status] ?? 'malformed request', CLIENT_HINT);
}

const INTERNAL_HINT = "See the monitor's log for the cause.";
const CLIENT_HINT = 'Send a JSON object of at most 64 KiB with Content-Type: application/json.';

const CLIENT_MESSAGES: Readonly<Record<number, string>> = {
  400: 'invalid request',
  413: 'the body is too large',
  415: 'unsupported body encoding',
};

const STATUS: Readonly<Partial<Record<ErrorCode, number>>> = {
  E_USAGE: 400,
  E_CONFIG: 400,
  E_HOST_NAME: 400,
  E_UNKNOWN_SERVER: 400,
  E_DUPLICATE_SERVER: 400,
  E_MISSING_SERVER: 400,
  E_UNAUTHORIZED: 403,
  E_TOKEN: 403,
  E_UNKNOWN_GROUP: 404,
  E_NO_DIVERGED_WRITES: 404,
  E_BUSY: 409,
  E_CONFLICT: 409,
  E_NO_REPLICA: 409,
  E_NOT_ELIGIBLE: 409,
  E_IS_MASTER: 409,
  E_NOT_READY: 409,
  E_WATCH_ONLY: 409,
  E_NOT_MEMBER: 421,
  E_ENGINE_OPERATION: 409,
  E_UNSAFE: 409,
  E_UNCONFIRMED: 409,
  E_NOT_OWNER: 409,
  E_LOCKED: 409,
  E_CANCELLED: 409,
  E_UNREACHABLE: 502,
  E_NO_BACKUP: 404,
  E_ROLLED_BACK: 409,
  E_NO_QUORUM: 503,
  E_NO_MASTER: 503,
  E_STARTING: 503,
  E_STATE_WRITE: 503,
  E_TIMEOUT: 504,
};

/** Express's body parsers mark client errors with a 4xx status. */
function clientStatus(error: unknown): number | null {
  if (!(error instanceof Error) || !('status' in error)) return null;
  const { status } = error;
  return typeof status === 'number' && status >= 400 && status < 500 ? status : null;
}

function answer(status: number, code: ErrorCode, message: string, hint: string): ErrorAnswer {
  return { status, document: { error: { code, message, hint } } };
}
