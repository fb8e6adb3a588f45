// Represents Redis replies, including errors, as values.

import { withoutArguments } from '../../../platform/logged-error.js';

export type RedisReply = { readonly kind: 'value'; readonly value: unknown } | ErrorReply;

/** `code` is the error prefix, such as `NOPERM`; `text` is the whole line, truncated. */
export interface ErrorReply {
  readonly kind: 'error';
  readonly code: string;
  readonly text: string;
}

/** Whether the error is permanent (a denied or renamed command), as opposed to transient like `BUSY`. */
export function isForbidding(reply: RedisReply | null): boolean {
  return reply?.kind === 'error' && (reply.code === 'NOPERM' || reply.code === 'ERR');
}

/** Describes a failed command, with a hint if the error is permanent. */
export function refusalText(command: string, reply: ErrorReply): string {
  const advice = isForbidding(reply) ? '; see docs/reference/redis-acl.md' : '';
  return `answered ${command} with "${reply.text}"${advice}`;
}

const MAX_TEXT_CHARS = 200;

/** Extracts the reply from an ioredis error; null for other errors. */
export function errorReplyOf(error: unknown): ErrorReply | null {
  if (!(error instanceof Error) || error.name !== 'ReplyError') return null;
  const text = withoutArguments(error.message).slice(0, MAX_TEXT_CHARS);
  return { kind: 'error', code: text.split(' ', 1)[0] ?? '', text };
}

/** Empty unless the reply is a string. */
export function textOf(reply: RedisReply): string {
  return reply.kind === 'value' && typeof reply.value === 'string' ? reply.value : '';
}

/** The value in a reply to `CONFIG GET name`, if any. */
export function settingOf(reply: RedisReply): string | null {
  if (reply.kind !== 'value' || !Array.isArray(reply.value)) return null;
  const value: unknown = reply.value[1];
  return typeof value === 'string' ? value : null;
}
