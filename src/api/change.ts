// The responses involved in a change: the nonce that signs it, and its result.

import * as z from 'zod/mini';
import { documentSchema, number, string, type Infer } from './schema.js';

/** The response to a successful change. */
export const doneDocumentSchema = documentSchema(() => ({
  /** Always true; a change that fails returns an [error](#errors). */
  done: z.literal(true),
  /** A human-readable result. */
  text: string,
}));
export type DoneDocument = Infer<typeof doneDocumentSchema>;

/** A nonce is valid for one signed request. */
export const nonceDocumentSchema = documentSchema(() => ({
  /** Valid for one signed request to this monitor. */
  nonce: string,
  /** How long the nonce remains valid. */
  expires_in_seconds: number,
}));
export type NonceDocument = Infer<typeof nonceDocumentSchema>;
