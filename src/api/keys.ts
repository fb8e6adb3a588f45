// The access keys as a resource.

import * as z from 'zod/mini';
import { isExpired, ROLES, type AccessPolicy } from '../config/cluster/access.js';
import { isoTime } from '../platform/values/times.js';
import { boolean, documentSchema, string, stringOrNull, type Infer } from './schema.js';

export const keysDocumentSchema = documentSchema(() => ({
  /** Whether clients without credentials may read. */
  anonymous: z.enum(['allow', 'deny']),
  /** The keys that have not been revoked, oldest first. */
  keys: z.array(keySchema),
}));
export type KeysDocument = Infer<typeof keysDocumentSchema>;

const keySchema = documentSchema(() => ({
  /** Its name, as in the audit log. */
  name: string,
  /** Its [role](../guides/access-keys.md#roles). */
  role: z.enum(ROLES),
  /** When it was created. */
  created_at: string,
  /** Null if it never expires. */
  expires_at: stringOrNull,
  /** Whether it has expired, by this monitor's clock. */
  is_expired: boolean,
}));

export function keysDocument({ anonymous, keys }: AccessPolicy, nowUnixMs: number): KeysDocument {
  return {
    anonymous,
    keys: keys.map((key) => ({
      name: key.name,
      role: key.role,
      created_at: isoTime(key.createdUnixMs),
      expires_at: key.expiresUnixMs === null ? null : isoTime(key.expiresUnixMs),
      is_expired: isExpired(key, nowUnixMs),
    })),
  };
}
