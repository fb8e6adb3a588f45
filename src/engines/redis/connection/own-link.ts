// A connection for one task that the session's connection cannot perform.

import { within, type Timers } from '../../../platform/timers.js';
import { authArguments, type RedisAuth } from './greeting.js';
import { ignoreLoss, openRedisLink, type RedisLink, type RedisLinkOptions } from './link.js';

export interface OwnLinkOptions extends Omit<RedisLinkOptions, 'onEnd'> {
  readonly auth: RedisAuth;
  readonly timers: Timers;
}

/**
 * Connects, logs in, runs the task and disconnects. The task's first commands travel with the login, and fail if it does.
 * @returns undefined after the timeout, or if the connection is lost
 */
export async function withOwnLink<T>(
  { address, tls, renamed, auth, timers }: OwnLinkOptions,
  timeoutMs: number,
  task: (link: RedisLink) => Promise<T>,
): Promise<T | void> {
  const link = openRedisLink({ address, tls, renamed, onEnd: () => undefined });
  const run = async (): Promise<T | void> => {
    if ((await link.connected) !== null) return undefined;
    const login = authArguments(auth);
    const [, result] = await Promise.all([login === null ? null : link.call('AUTH', ...login), task(link)]);
    return result;
  };
  const result = await within({ timers, timeoutMs, work: run().catch(ignoreLoss), onTimeout: () => undefined });
  link.drop();
  return result;
}
