// The history of the cluster configuration, as it is stored and as the HTTP API returns it. The doc comments of the
// fields become part of docs/reference/http.md.

import * as z from 'zod/mini';

export const historyEntrySchema = z.lazy(() =>
  z.object({
    /** Its number. */
    revision: z.int(),
    /** When it was requested. */
    at: z.string(),
    /** Who requested it. */
    by: z.string(),
    /** The reason that was given; may be empty. */
    reason: z.string(),
    /** How it differs from the revision before. */
    changes: z.array(differenceSchema),
  }),
);

export const differenceSchema = z.lazy(() =>
  z.object({
    /** The section, the name of the entry, and the keys within it, as in `["groups", "telemetry", "lease"]`. */
    path: z.array(z.string()),
    /** The previous value; absent if there was none. */
    before: z.optional(z.unknown()),
    /** The new value; absent if it was removed. */
    after: z.optional(z.unknown()),
  }),
);
