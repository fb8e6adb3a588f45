// The token of an invitation, and the content that it unlocks.

import { hkdfSync, randomBytes } from 'node:crypto';
import * as z from 'zod/mini';
import { AppError } from '../../../platform/errors.js';
import { parseJson } from '../../../platform/json.js';
import { decrypt, encrypt } from '../../../platform/seal.js';
import { readValueFile } from '../../terminal/value-file.js';

export interface Token {
  /** The cluster's ID, and 128 random bits; or the letters and digits that the operator has chosen. */
  readonly text: string;
  /** Null in a chosen token, which may be older than its cluster. */
  readonly clusterId: string | null;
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
  /** The groups that have a virtual address. */
  addressed: z.array(z.string()),
  /** From each engine, by group. */
  descriptions: z.record(z.string(), z.unknown()),
});

export type Content = z.output<typeof contentSchema>;

export function createToken(clusterId: string): Token {
  return readToken(`${clusterId}-${randomBytes(16).toString('hex')}`);
}

const CHOSEN = /^[\dA-Za-z]{32,}$/;

/** @throws AppError E_CONFIG_FILE or E_USAGE */
export function readChosenToken(file: string): Token {
  const text = readValueFile(file);
  if (CHOSEN.test(text)) return readToken(text);
  throw new AppError('E_USAGE', `the token in ${file} must consist of at least 32 random letters and digits`, {
    hint: 'Generate one with: openssl rand -hex 16',
  });
}

/** @throws AppError E_TOKEN */
export function readToken(text: string): Token {
  const [, clusterId = null] = /^([\da-f]{8})-[\da-f]{32}$/.exec(text) ?? [];
  if (clusterId === null && !CHOSEN.test(text)) {
    throw new AppError('E_TOKEN', text === '' ? 'the token is missing' : 'the token is malformed or incomplete', {
      hint: 'Give it after the address, or in QUORATE_TOKEN. For a new one, run on a host of the cluster: ts invite',
    });
  }
  const derive = (purpose: string) => Buffer.from(hkdfSync('sha256', text, '', `quorate invitation ${purpose}`, 32));
  return { text, clusterId, key: derive('proof').toString('hex'), contentKey: derive('content') };
}

/** A chosen token may be issued repeatedly, but a key must encrypt only once. So each content has a salt. */
export function lockContent(token: Token, content: Content): string {
  const salt = randomBytes(SALT_LENGTH / 2).toString('hex');
  return salt + encrypt(JSON.stringify(content), saltedKey(token, salt));
}

/** Null unless the holder of the token has locked it. */
export function unlockContent(token: Token, locked: string): Content | null {
  const text = decrypt(locked.slice(SALT_LENGTH), saltedKey(token, locked.slice(0, SALT_LENGTH)));
  return contentSchema.safeParse(parseJson(text ?? '')).data ?? null;
}

/** In hex digits. */
const SALT_LENGTH = 32;

function saltedKey({ contentKey }: Token, salt: string): Buffer {
  return Buffer.from(hkdfSync('sha256', contentKey, salt, '', 32));
}
