// The diverged writes that a monitor has saved.

import * as z from 'zod/mini';
import { manifestSchema } from '../host/lost-and-found/manifest.js';
import { documentSchema, string } from './schema.js';

/** The diverged writes saved on one monitor; other monitors may have more. */
export const lostDocumentSchema = documentSchema(() => ({
  /** The name of the group. */
  group: string,
  /** The responding monitor. */
  monitor: string,
  /** The `manifest.json` of each saved set of writes, newest first. */
  lost: z.array(manifestSchema),
}));
