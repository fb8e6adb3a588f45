import type { EventDocument } from '../../api/event.js';
import type { ErrorCode } from '../../platform/errors.js';

/** Events that only explain, step by step, how an election or a promotion went. */
const DETAILS: ReadonlySet<string> = new Set([
  'epoch-promised',
  'election-started',
  'vote-granted',
  'leader-elected',
  'selection-started',
  'promotion-started',
  'promotion-pending',
  'server-promoted',
  'reconfiguration-started',
  'replica-reconfigured',
  'replica-connected',
  'group-state-received',
  'role-matches',
  'role-mismatch',
  'replica-corrected',
  'server-restarted',
  'server-fenced',
  'server-unfenced',
  'lease-taken',
  'lease-released',
]);

/** Whether an event matters only to those who want to know every step. */
export function isDetail(event: string): boolean {
  return DETAILS.has(event);
}

/** Outcomes of requests that the operator had to write again: nothing has happened. */
const MISTAKES: ReadonlySet<string> = new Set<ErrorCode>([
  'E_USAGE',
  'E_HOST_NAME',
  'E_UNKNOWN_SERVER',
  'E_DOUBLED_SERVER',
  'E_MISSING_SERVER',
  'E_NO_DIVERGED_WRITES',
]);

/** Whether people want to hear of the event: it is no detail, and no typing mistake. */
export function isNotable({ event, data }: EventDocument): boolean {
  return !isDetail(event) && !MISTAKES.has(String(data['outcome']));
}
