// Maps group statuses and errors to exit codes.

import { EXIT, type ErrorCode } from '../../platform/errors.js';
import type { GroupStatus } from '../../api/group-status.js';
import type { Severity } from '../../api/severity.js';

/** The worst status determines the code. */
export function exitCodeOf(states: readonly GroupStatus[]): number {
  return Math.max(EXIT.ok, ...states.map((state) => STATE_CODES[state]));
}

const STATE_CODES: Readonly<Record<GroupStatus, number>> = {
  ok: EXIT.ok,
  degraded: EXIT.degraded,
  'no-writes': EXIT.noQuorum,
  'no-quorum': EXIT.noQuorum,
  'no-master': EXIT.noQuorum,
};

export function exitCodeOfSeverity(severity: Severity): number {
  return { ok: EXIT.ok, notice: EXIT.ok, warning: EXIT.degraded, critical: EXIT.noQuorum }[severity];
}

export function exitCodeOfError(code: ErrorCode): number {
  return ERROR_EXITS[code] ?? EXIT.failed;
}

const ERROR_EXITS: Readonly<Partial<Record<ErrorCode, number>>> = {
  E_USAGE: EXIT.usage,
  E_CONFIG: EXIT.usage,
  E_CONFIG_FILE: EXIT.usage,
  E_HOST_NAME: EXIT.usage,
  E_UNKNOWN_GROUP: EXIT.usage,
  E_UNKNOWN_SERVER: EXIT.usage,
  E_DUPLICATE_SERVER: EXIT.usage,
  E_MISSING_SERVER: EXIT.usage,
  E_NO_QUORUM: EXIT.noQuorum,
  E_NO_MASTER: EXIT.noQuorum,
  E_UNREACHABLE: EXIT.unreachable,
  E_STARTING: EXIT.unreachable,
  E_BAD_ANSWER: EXIT.unreachable,
  E_UNAUTHORIZED: EXIT.unreachable,
  E_TIMEOUT: EXIT.unreachable,
};
