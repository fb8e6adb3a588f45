import * as z from 'zod/mini';
import { optional, withDefault } from '../../platform/values/key.js';
import { duration } from '../../platform/values/quantity.js';
import { text } from '../../platform/values/word.js';

const mongodb = z.strictObject({
  replica_set: optional(text('a name'), 'any name', 'The name that the replica set must have.'),
  auth_source: withDefault(text('a name'), 'admin', 'The database that has the user of `auth`.'),
  max_delay: withDefault(duration('1s', '7d'), '30s', 'A secondary that is further behind the primary is reported.'),
  stuck_after: withDefault(
    duration('1s', '7d'),
    '5m',
    'A member that is neither PRIMARY nor SECONDARY for so long is reported.',
  ),
});

/** The keys of a group with `engine: mongodb`. */
export const MONGODB_KEYS = { mongodb: z.optional(mongodb) };

/** The values below `mongodb:`. */
export type MongodbSettings = z.output<typeof mongodb>;

/** The same for a group that has none of them. */
export function mongodbDefaults(): MongodbSettings {
  return mongodb.parse({});
}
