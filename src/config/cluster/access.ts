// Who may use the HTTP API. This is stored in each revision but outside its document, so applying an old file or rolling
// back never restores a revoked key. Only public keys are stored.

import * as z from 'zod/mini';
import { AppError } from '../../platform/errors.js';
import { isoTime } from '../../platform/values/times.js';
import type { Difference } from './changes.js';

/** Each role includes those before it. */
export const ROLES = ['read', 'operate', 'admin'] as const;
export type Role = (typeof ROLES)[number];

export interface AccessPolicy {
  readonly keys: readonly AccessKey[];
  /** Whether a client without credentials may read. */
  readonly anonymous: 'allow' | 'deny';
}

export interface AccessKey {
  readonly name: string;
  readonly role: Role;
  /** Ed25519, in hex. */
  readonly publicKey: string;
  readonly createdUnixMs: number;
  /** Null if it never expires. */
  readonly expiresUnixMs: number | null;
}

export const accessPolicySchema = z.object({
  keys: z.array(
    z.object({
      name: z.string(),
      role: z.enum(ROLES),
      publicKey: z.string(),
      createdUnixMs: z.number(),
      expiresUnixMs: z.nullable(z.number()),
    }),
  ),
  anonymous: z.enum(['allow', 'deny']),
});

export const DEFAULT_POLICY: AccessPolicy = { keys: [], anonymous: 'allow' };

export type AccessChange =
  | { readonly kind: 'create'; readonly key: AccessKey }
  | { readonly kind: 'revoke'; readonly name: string }
  | { readonly kind: 'anonymous'; readonly anonymous: AccessPolicy['anonymous'] };

/**
 * The policy after the change, and its entries for the history, which are empty if nothing changes.
 * @throws AppError E_USAGE if the name of a new key is taken, or that of a revoked one is unknown
 */
export function changePolicy(
  policy: AccessPolicy,
  change: AccessChange,
): { readonly access: AccessPolicy; readonly changes: readonly Difference[] } {
  if (change.kind === 'anonymous') {
    const [before, after] = [policy.anonymous, change.anonymous];
    const changes = before === after ? [] : [{ path: ['access', 'anonymous'], before, after }];
    return { access: { ...policy, anonymous: after }, changes };
  }
  const { name } = change.kind === 'create' ? change.key : change;
  const path = ['keys', name];
  const existing = policy.keys.find((key) => key.name === name);
  if (change.kind === 'revoke') {
    if (existing === undefined)
      throw new AppError('E_USAGE', `there is no access key "${name}"`, { hint: 'See ts key list.' });
    const keys = policy.keys.filter((key) => key !== existing);
    return { access: { ...policy, keys }, changes: [{ path, before: summaryOf(existing) }] };
  }
  if (existing !== undefined) {
    throw new AppError('E_USAGE', `the access key "${name}" already exists`, {
      hint: `Choose another name, or first run: ts key revoke ${name}`,
    });
  }
  const keys = [...policy.keys, change.key];
  return { access: { ...policy, keys }, changes: [{ path, after: summaryOf(change.key) }] };
}

export function isExpired({ expiresUnixMs }: AccessKey, nowUnixMs: number): boolean {
  return expiresUnixMs !== null && expiresUnixMs <= nowUnixMs;
}

function summaryOf({ role, expiresUnixMs }: AccessKey): object {
  return { role, expires: expiresUnixMs === null ? 'never' : isoTime(expiresUnixMs) };
}
