// Runs commands atomically with MULTI/EXEC, omitting optional ones that the server forbids.

import type { RedisLink } from './link.js';
import { errorReplyOf, type ErrorReply, type RedisReply } from './reply.js';

/** A command name and its arguments. */
export type Command = readonly [string, ...string[]];

export interface Transaction {
  /** If the server forbids any of these, nothing is executed. */
  readonly essential: readonly Command[];
  /** Executed after the essential commands, if permitted. */
  readonly optional: readonly Command[];
}

/** Returns null if the essential commands succeeded, otherwise the error reply. */
export async function transact(link: RedisLink, { essential, optional }: Transaction): Promise<ErrorReply | null> {
  const [begun, ...queued] = await send(link, [...essential, ...optional]);
  const executed = queued.pop();
  if (begun?.kind === 'error') return begun;
  const refusal = queued.slice(0, essential.length).find((reply) => reply.kind === 'error');
  if (refusal !== undefined) return refusal;
  if (executed?.kind === 'value') return firstError(executed.value, essential.length);
  const permitted = optional.filter((_, index) => queued[essential.length + index]?.kind !== 'error');
  if (permitted.length === optional.length) return executed ?? null;
  return transact(link, { essential, optional: permitted });
}

function send(link: RedisLink, commands: readonly Command[]): Promise<readonly RedisReply[]> {
  const all: readonly Command[] = [['MULTI'], ...commands, ['EXEC']];
  return Promise.all(all.map((args) => link.call(...args)));
}

function firstError(results: unknown, count: number): ErrorReply | null {
  if (!Array.isArray(results)) return null;
  return (
    results
      .slice(0, count)
      .map(errorReplyOf)
      .find((error) => error !== null) ?? null
  );
}
