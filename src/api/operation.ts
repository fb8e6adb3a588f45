// Operations: work of several steps that the monitors run under one lock. A request submits one, and anyone can follow it.

import * as z from 'zod/mini';
import { ERROR_CODES } from '../platform/errors.js';
import { boolean, documentSchema, number, numberOrNull, orNull, string, stringOrNull, type Infer } from './schema.js';

export const OPERATION_KINDS = [
  'restore',
  'adopt',
  'reinit',
  'restart',
  'drain',
  'undrain',
  'rolling',
  'rebalance',
  'switchover',
  'rejoin',
  'rotate',
  'release',
  'add-host',
  'remove-host',
  'replace-host',
  'set-servers',
] as const;
export type OperationKind = (typeof OPERATION_KINDS)[number];

export const OPERATION_STATES = ['scheduled', 'running', 'undoing', 'done', 'failed', 'cancelled'] as const;
export type OperationState = (typeof OPERATION_STATES)[number];

export function hasEnded({ state }: { readonly state: OperationState }): boolean {
  return state === 'done' || state === 'failed' || state === 'cancelled';
}

export const operationDocumentSchema = documentSchema(() => ({
  /** Counts the operations of the cluster. */
  id: number,
  /** As requested. */
  kind: string,
  /** What it does, such as `drain 10.0.0.5`. */
  title: string,
  /** Null if it concerns a host or the cluster. */
  group: stringOrNull,
  /** Who submitted it. */
  owner: string,
  /** `scheduled`, `running`, or `undoing` after a failure or a cancellation. It ends as `done`, `failed` or `cancelled`. */
  state: z.enum(OPERATION_STATES),
  /** The step in progress, or at which it stopped, counted from 1. */
  step: number,
  /** The number of its steps. */
  steps: number,
  /** What that step does, or what is being undone. Null once it has ended. */
  activity: stringOrNull,
  /** The progress of that step; null if it is unknown. */
  percent: numberOrNull,
  /** What that step waits for; null if it is not waiting. */
  waiting_for: stringOrNull,
  /** The host whose monitor runs that step. */
  coordinator: string,
  /** Only in a `rolling` operation that waits for its client to run a command. */
  command: orNull(operationCommandSchema),
  /** When it was submitted. */
  submitted_at: string,
  /** When a scheduled operation is due; otherwise null. */
  scheduled_at: stringOrNull,
  /** Null until it has ended. */
  ended_at: stringOrNull,
  /** What its steps have reported, oldest first. Of a long log, only the end is kept. */
  log: z.array(
    z.object({
      /** The step that has reported it. */
      step: number,
      /** One line. */
      text: string,
    }),
  ),
  /** Why it has failed, or who has cancelled it; otherwise null. */
  error: orNull(z.object({ code: z.enum(ERROR_CODES), message: string, hint: string })),
  /** After a failure or a cancellation: what stays changed. */
  remains: stringOrNull,
}));
export type OperationDocument = Infer<typeof operationDocumentSchema>;

const operationCommandSchema = documentSchema(() => ({
  /** The host for which the command is due. */
  host: string,
  /** `maintain`, or in a full stop `stop` and `start`. */
  phase: z.enum(['maintain', 'stop', 'start']),
}));
export type OperationCommand = Infer<typeof operationCommandSchema>;

export const operationsDocumentSchema = documentSchema(() => ({
  /** The responding monitor. */
  monitor: string,
  /** Whether a majority of the hosts can vote. If not, the list may be out of date, and no operation advances. */
  has_quorum: boolean,
  /** Those that have not ended, and the latest that have, oldest first. */
  operations: z.array(operationDocumentSchema),
}));
export type OperationsDocument = Infer<typeof operationsDocumentSchema>;

export const submissionDocumentSchema = documentSchema(() => ({
  /** What the operation does, as sentences. If there is nothing to do, the reason. */
  plan: z.array(string),
  /** The consequences that `force` and `yes` have accepted. A dry run also lists those that would need `yes`. */
  warnings: z.array(string),
  /** The groups that it changes. */
  groups: z.array(string),
  /** Null for a dry run, and if there is nothing to do. */
  operation: orNull(operationDocumentSchema),
}));
export type SubmissionDocument = Infer<typeof submissionDocumentSchema>;

/** `operationBody` in src/ports/http/requests.ts describes the fields. */
export interface OperationRequest {
  readonly kind: OperationKind;
  readonly group?: string | undefined;
  readonly host?: string | undefined;
  readonly new_host?: string | undefined;
  readonly servers?: readonly string[] | undefined;
  readonly arbiter?: boolean | undefined;
  readonly backup?: string | undefined;
  readonly settings?: boolean | undefined;
  readonly delta?: boolean | undefined;
  readonly in_place?: boolean | undefined;
  /** In Unix milliseconds. */
  readonly at?: number | undefined;
  readonly owner?: string | undefined;
  readonly reason?: string | undefined;
  readonly parallel?: number | undefined;
  readonly spread?: boolean | undefined;
  readonly resume?: boolean | undefined;
  readonly full_stop?: boolean | undefined;
  readonly sealed?: string | undefined;
  readonly finish?: boolean | undefined;
  readonly timeout?: number | undefined;
  readonly force?: boolean | undefined;
}

/** `continueBody` in src/ports/http/requests.ts describes the fields. */
export interface CommandReport {
  readonly step: number;
  readonly client: string;
  readonly is_running?: boolean | undefined;
  readonly problem?: string | undefined;
}

/** How often a client reports that its command is still running. */
export const CLIENT_REPORT_MS = 5000;

/** Names an operation, as in "operation 7 (drain 10.0.0.5) by alice on 10.0.0.6". */
export function operationText({ id, title, owner }: Pick<OperationDocument, 'id' | 'title' | 'owner'>): string {
  return `operation ${id} (${title}) by ${owner}`;
}

/** Completes `operationText` to a sentence without a full stop. Times are in ISO 8601. */
export function progressText(operation: OperationDocument): string {
  const { state, step, steps, activity, percent, waiting_for: reason, scheduled_at: at } = operation;
  if (state === 'scheduled') return `is scheduled for ${at}`;
  if (state !== 'running' && state !== 'undoing')
    return { done: 'is done', failed: 'has failed', cancelled: 'was cancelled' }[state];
  const details = [
    activity && lowered(activity),
    percent === null ? null : `${percent} %`,
    reason && `waiting: ${reason}`,
  ];
  const place = state === 'undoing' ? `is undoing step ${step}` : `is at step ${step} of ${steps}`;
  return `${place}: ${details.filter((detail) => detail !== null).join(', ')}`;
}

/** The title of a step, for the middle of a sentence. */
export function lowered(title: string): string {
  return title.charAt(0).toLowerCase() + title.slice(1);
}
