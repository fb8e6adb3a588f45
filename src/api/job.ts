// A job on one host: a backup, a step of a restore, or other work that outlasts a request.

import * as z from 'zod/mini';
import { boolean, documentSchema, string, numberOrNull, type Infer } from './schema.js';

/** The jobs that a client may start. */
export const REQUESTED_JOBS = ['backup', 'verify', 'configuration'] as const;

/** The others are steps of operations. */
export const JOBS = [...REQUESTED_JOBS, 'prepare', 'archive', 'save', 'load', 'reinit', 'restart'] as const;

export interface JobRequest {
  readonly kind: (typeof JOBS)[number];
  readonly backup?: string | undefined;
  readonly delta?: boolean | undefined;
  readonly force?: boolean | undefined;
  readonly dry_run?: boolean | undefined;
}

export const jobDocumentSchema = documentSchema(() => ({
  /** Valid until the monitor restarts, or has run a hundred more jobs. */
  id: string,
  /** As requested. */
  kind: string,
  /** A dry run that is not refused is `done` at once. */
  state: z.enum(['running', 'done', 'failed']),
  /** The progress; null if it is unknown. */
  percent: numberOrNull,
  /** The result, or the reason for the failure. May be empty. */
  text: string,
  /** After a restart: whether a setting takes effect only when the master has been restarted with it. */
  awaits_master: boolean,
}));
export type JobDocument = Infer<typeof jobDocumentSchema>;
