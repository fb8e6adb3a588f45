// A request to rotate the cluster secret or the password of a group, and its result.

import * as z from 'zod/mini';
import { boolean, documentSchema, string, type Infer } from './schema.js';

export const REQUESTED_STEPS = ['add', 'prefer', 'finish'] as const;

export const rotationDocumentSchema = documentSchema(() => ({
  /** False for a dry run. */
  done: boolean,
  /** The step that all hosts have completed, or would. `none` if there was nothing to do. */
  step: z.enum([...REQUESTED_STEPS, 'none']),
  /** A human-readable result. */
  text: string,
}));
export type RotationDocument = Infer<typeof rotationDocumentSchema>;

export interface RotationRequest {
  /** Null for the cluster secret. */
  readonly group: string | null;
  /** Includes the steps before it. Only `add` begins a rotation. */
  readonly step: (typeof REQUESTED_STEPS)[number];
  /** The new value. Null: generate one, or continue with that of the unfinished rotation. */
  readonly sealed: string | null;
  readonly isDryRun: boolean;
}
