import { within } from '../../../platform/timers.js';
import { loginWords } from '../connection/auth.js';
import { ignoreLoss, openRedisLink, type RedisLink } from '../connection/link.js';
import type { SessionOptions } from '../session/session.js';

/**
 * Ends a script or function that keeps the server busy and has not written yet. True when the server serves again. It has
 * a connection of its own, because a busy server does not answer the greeting of a session.
 */
export async function endScript(options: SessionOptions, timeoutMs: number): Promise<boolean> {
  const { address, tls, timers } = options;
  const link = openRedisLink({ address, tls, onEnd: () => undefined });
  const work = kill(link, options).catch(ignoreLoss);
  const isEnded = await within({ timers, timeoutMs, work, onTimeout: () => false });
  link.drop();
  return isEnded === true;
}

async function kill(link: RedisLink, { auth }: SessionOptions): Promise<boolean> {
  if ((await link.connected) !== null) return false;
  const login = loginWords(auth);
  const [, ...replies] = await Promise.all([
    login === null ? null : link.call('AUTH', ...login),
    link.call('SCRIPT', 'KILL'),
    link.call('FUNCTION', 'KILL'),
  ]);
  if (replies.every((reply) => reply.kind === 'error')) return false;
  // The script ends a moment after the answer.
  for (;;) {
    const reply = await link.ping();
    if (reply.kind === 'value' || reply.code !== 'BUSY') return true;
  }
}
