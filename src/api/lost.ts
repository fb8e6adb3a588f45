// The diverged writes that a monitor has saved.

import * as z from 'zod/mini';
import { manifestSchema } from '../host/lost-and-found/manifest.js';
import { documentSchema, string, type Infer } from './schema.js';

/** The diverged writes saved on one monitor; other monitors may have more. */
export const lostDocumentSchema = documentSchema(() => ({
  group: string,
  monitor: string,
  /** Newest first. */
  lost: z.array(manifestSchema),
}));
export type LostDocument = Infer<typeof lostDocumentSchema>;
