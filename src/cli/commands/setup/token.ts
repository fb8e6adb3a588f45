// The token of an invitation, and the content that it unlocks.

import { hkdfSync, randomBytes } from 'node:crypto';
import * as z from 'zod/mini';
import { AppError } from '../../../platform/errors.js';
import { parseJson } from '../../../platform/json.js';
import { decrypt, encrypt } from '../../../platform/seal.js';

export interface Token {
  /** The cluster's ID, and 128 random bits. */
  readonly text: string;
  readonly clusterId: string;
  /** Known to the inviting monitor. */
  readonly key: string;
  /** Known only to root on the two hosts. */
  readonly contentKey: Buffer;
}

const contentSchema = z.object({
  /** The inviting host's quorate.yaml. */
  config: z.string(),
  authority: z.object({ cert: z.string(), key: z.string() }),
  /** The files that all hosts share, with the keys that name them. */
  files: z.array(
    z.object({ keys: z.array(z.array(z.union([z.string(), z.int()]))), name: z.string(), text: z.string() }),
  ),
  /** From each engine, by group. */
  descriptions: z.record(z.string(), z.unknown()),
});

export type Content = z.output<typeof contentSchema>;

export function createToken(clusterId: string): Token {
  return readToken(`${clusterId}-${randomBytes(16).toString('hex')}`);
}

/** @throws AppError E_TOKEN */
export function readToken(text: string): Token {
  const [, clusterId] = /^([\da-f]{8})-[\da-f]{32}$/.exec(text) ?? [];
  if (clusterId === undefined) {
    throw new AppError('E_TOKEN', text === '' ? 'the token is missing' : 'the token is malformed or incomplete', {
      hint: 'Give it after the address, or in QUORATE_TOKEN. For a new one, run on a host of the cluster: ts invite',
    });
  }
  const derive = (purpose: string) => Buffer.from(hkdfSync('sha256', text, '', `quorate invitation ${purpose}`, 32));
  return { text, clusterId, key: derive('proof').toString('hex'), contentKey: derive('content') };
}

/** Call once for each token. */
export function lockContent({ contentKey }: Token, content: Content): string {
  return encrypt(JSON.stringify(content), contentKey);
}

/** Null unless the holder of the token has locked it. */
export function unlockContent({ contentKey }: Token, locked: string): Content | null {
  return contentSchema.safeParse(parseJson(decrypt(locked, contentKey) ?? '')).data ?? null;
}
