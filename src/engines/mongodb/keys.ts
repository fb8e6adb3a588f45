// Configuration keys of a group with `engine: mongodb`.

import * as z from 'zod/mini';
import { optional, withDefault } from '../../platform/values/key.js';
import { duration } from '../../platform/values/quantity.js';
import { absolutePath, text } from '../../platform/values/word.js';

const mongodb = z.strictObject({
  replica_set: optional(text('a name'), 'any name', 'Expected name of the replica set.'),
  auth_source: withDefault(text('a name'), 'admin', 'Authentication database of the user in `auth`.'),
  max_delay: withDefault(duration('1s', '7d'), '30s', 'Replication lag above which a secondary is reported.'),
  stuck_after: withDefault(
    duration('1s', '7d'),
    '5m',
    'A member that is neither PRIMARY nor SECONDARY for this long is reported.',
  ),
  key_file: withDefault(
    absolutePath,
    '/etc/quorate/mongodb-key',
    "A copy of the set's key file. Read only when this host's server is added, to check that it is empty.",
  ),
});

export const MONGODB_KEYS = { mongodb: z.optional(mongodb) };

export type MongodbSettings = z.output<typeof mongodb>;

export function mongodbDefaults(): MongodbSettings {
  return mongodb.parse({});
}
