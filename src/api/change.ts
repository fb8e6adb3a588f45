// The responses involved in a change: the nonce that signs it, and its result.

import * as z from 'zod/mini';
import { documentSchema, number, string, type Infer } from './schema.js';

/** The response to a change that was carried out. */
export const doneDocumentSchema = documentSchema(() => ({
  done: z.literal(true),
  /** What was done, in words. */
  text: string,
}));
export type DoneDocument = Infer<typeof doneDocumentSchema>;

/** A number that is used once: with it a client signs one change. */
export const nonceDocumentSchema = documentSchema(() => ({
  nonce: string,
  expires_in_seconds: number,
}));
export type NonceDocument = Infer<typeof nonceDocumentSchema>;
