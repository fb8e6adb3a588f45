// Error codes, exit codes, and accessors for caught values of unknown type.

/** Documented in docs/reference/errors.md; a test keeps the two in sync. */
export const ERROR_CODES = [
  'E_CONFIG',
  'E_CONFIG_FILE',
  'E_USAGE',
  'E_PORT_IN_USE',
  'E_LISTEN',
  'E_STATE_UNREADABLE',
  'E_STATE_FOREIGN',
  'E_STATE_LEVEL',
  'E_STATE_LOCKED',
  'E_STATE_WRITE',
  'E_UNREACHABLE',
  'E_BAD_ANSWER',
  'E_UNKNOWN_GROUP',
  'E_NO_DIVERGED_WRITES',
  'E_NO_BACKUP',
  'E_UNAUTHORIZED',
  'E_HOST_NAME',
  'E_UNKNOWN_SERVER',
  'E_DUPLICATE_SERVER',
  'E_MISSING_SERVER',
  'E_NO_QUORUM',
  'E_BUSY',
  'E_CONFLICT',
  'E_NO_REPLICA',
  'E_NO_MASTER',
  'E_STARTING',
  'E_NOT_ELIGIBLE',
  'E_IS_MASTER',
  'E_NOT_READY',
  'E_NOT_MEMBER',
  'E_WATCH_ONLY',
  'E_ENGINE_OPERATION',
  'E_NOT_OWNER',
  'E_UNSAFE',
  'E_UNCONFIRMED',
  'E_LOCKED',
  'E_CANCELLED',
  'E_ROLLED_BACK',
  'E_TIMEOUT',
  'E_SETUP',
  'E_TOKEN',
  'E_KEEPALIVED',
  'E_KEEPALIVED_FILE',
  'E_INTERNAL',
] as const;

export type ErrorCode = (typeof ERROR_CODES)[number];

export const EXIT = {
  ok: 0,
  degraded: 1,
  noQuorum: 2,
  unreachable: 3,
  /** A daemon failed to start. */
  failed: 1,
  usage: 64,
  /** An invariant was violated. */
  bug: 70,
} as const;

/** An operational failure that the operator can fix, as opposed to a bug. */
export class AppError extends Error {
  readonly code: ErrorCode;
  /** The suggested fix; may be empty. */
  readonly hint: string;

  constructor(code: ErrorCode, message: string, options: { hint?: string; cause?: unknown } = {}) {
    super(message, { cause: options.cause });
    this.name = 'AppError';
    this.code = code;
    this.hint = options.hint ?? '';
  }
}

export function toError(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(String(thrown));
}

export function errorMessage(thrown: unknown): string {
  return toError(thrown).message;
}

export function errorStack(thrown: unknown): string {
  return thrown instanceof Error ? (thrown.stack ?? thrown.message) : String(thrown);
}

/** An errno name such as `ENOENT`, a SQLSTATE or a library's own code; empty if the error has none. */
export function errorCode(thrown: unknown): string {
  return thrown instanceof Error && 'code' in thrown && typeof thrown.code === 'string' ? thrown.code : '';
}
