// The token of an invitation, and the content that it unlocks.

import { hkdfSync, randomBytes } from 'node:crypto';
import * as z from 'zod/mini';
import { AppError } from '../../../platform/errors.js';
import { parseJson } from '../../../platform/json.js';
import { decrypt, encrypt } from '../../../platform/seal.js';
import { ask } from '../../terminal/confirm.js';
import type { Io } from '../../terminal/io.js';
import { readValueFile } from '../../terminal/value-file.js';
import { HOST_KEY_NAME, MEMBERS_NAME } from './host.js';

export interface Token {
  /** 128 random bits in hex, or the letters and digits that the operator has chosen. */
  readonly text: string;
  /** Known to the inviting monitor. */
  readonly key: string;
  /** Known only to root on the two hosts. */
  readonly contentKey: Buffer;
}

/** The files that each host has for itself. */
const OWN_NAMES = [
  'ca.key',
  'ca.pem',
  HOST_KEY_NAME,
  'monitor.key',
  'monitor.pem',
  'quorate.yaml',
  MEMBERS_NAME,
  'redis-managed.conf',
];

/** Whether root may create a file of this name in the configuration directory, on another host's word. */
export function isSharedName(name: string): boolean {
  return /^\w[\w.@+-]{0,127}$/.test(name) && !OWN_NAMES.includes(name);
}

const contentSchema = z.object({
  /** The inviting host's quorate.yaml. */
  config: z.string(),
  authority: z.object({ cert: z.string(), key: z.string() }),
  /** The files that all hosts share, with the keys that name them. */
  files: z.array(
    z.object({
      keys: z.array(z.array(z.union([z.string(), z.int()]))),
      name: z.string().check(z.refine(isSharedName)),
      text: z.string(),
    }),
  ),
  /** The groups that have a virtual address. */
  addressed: z.array(z.string()),
  /** From each engine, by group. */
  descriptions: z.record(z.string(), z.unknown()),
});

export type Content = z.output<typeof contentSchema>;

export function createToken(): Token {
  return tokenOf(randomBytes(16).toString('hex'));
}

/** A minimal Debian has no `openssl`. */
export const NEW_TOKEN_HINT = 'Generate one with: (umask 077; tr -dc a-f0-9 < /dev/urandom | head -c 32 > token)';

const TOKEN = /^[\dA-Za-z]{32,}$/;

/** @throws AppError E_CONFIG_FILE or E_USAGE */
export function readChosenToken(file: string): Token {
  const text = readValueFile(file);
  if (TOKEN.test(text)) return tokenOf(text);
  throw new AppError('E_USAGE', `the token in ${file} must consist of at least 32 random letters and digits`, {
    hint: NEW_TOKEN_HINT,
  });
}

/**
 * Reads the token from the file, the environment or the terminal. It is never an argument, because every user of a host
 * can read those.
 * @throws AppError E_TOKEN or E_CONFIG_FILE
 */
export async function askForToken(io: Io, file: string | undefined): Promise<Token> {
  const given = file === undefined ? (io.env['QUORATE_TOKEN'] ?? (await ask(io, 'Token:'))) : readValueFile(file);
  const text = given?.trim() ?? '';
  if (TOKEN.test(text)) return tokenOf(text);
  throw new AppError('E_TOKEN', text === '' ? 'the token is missing' : 'the token is malformed or incomplete', {
    hint: 'Enter it on a terminal, or give it with --token-file or in QUORATE_TOKEN. For a new one, run on a host of the cluster: ts invite',
  });
}

function tokenOf(text: string): Token {
  const derive = (purpose: string) => Buffer.from(hkdfSync('sha256', text, '', `quorate invitation ${purpose}`, 32));
  return { text, key: derive('proof').toString('hex'), contentKey: derive('content') };
}

/** A chosen token may be issued repeatedly, but a key must encrypt only once. So each content has a salt. */
export function lockContent(token: Token, content: Content): string {
  const salt = randomBytes(SALT_LENGTH / 2).toString('hex');
  return salt + encrypt(JSON.stringify(content), saltedKey(token, salt));
}

/** Null unless a holder of the token has locked it, and it names no file outside the configuration directory. */
export function unlockContent(token: Token, locked: string): Content | null {
  const text = decrypt(locked.slice(SALT_LENGTH), saltedKey(token, locked.slice(0, SALT_LENGTH)));
  return contentSchema.safeParse(parseJson(text ?? '')).data ?? null;
}

/** In hex digits. */
const SALT_LENGTH = 32;

function saltedKey({ contentKey }: Token, salt: string): Buffer {
  return Buffer.from(hkdfSync('sha256', contentKey, salt, '', 32));
}
