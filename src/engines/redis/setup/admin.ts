// Administers the local Redis server for `ts setup` and `ts join`, with one connection for each task.

import type { Address } from '../../../platform/endpoint/host-port.js';
import { systemTimers, within } from '../../../platform/timers.js';
import { authArguments, type RedisAuth } from '../connection/greeting.js';
import { openRedisLink, type RedisLink } from '../connection/link.js';
import type { RenamedCommands } from '../connection/renamed.js';
import type { RedisReply } from '../connection/reply.js';
import type { PreparedTls } from '../connection/socket.js';

/** A server, and how to speak to it. */
export interface Target extends Address {
  readonly tls?: PreparedTls | null;
  readonly renamed?: RenamedCommands;
}

/** Throws if the server replies with an error. */
export type Call = (command: string, ...args: readonly string[]) => Promise<RedisReply>;

/** A SAVE of a large data set takes minutes. */
const TASK_TIMEOUT_MS = 3_600_000;
const LOGIN_TIMEOUT_MS = 10_000;

/** Runs the task with the first login that works. Rejects if none does, or if the connection fails. */
export async function administer<T>(
  { tls = null, renamed, ...address }: Target,
  logins: readonly RedisAuth[],
  task: (call: Call, login: RedisAuth, link: RedisLink) => Promise<T>,
): Promise<T> {
  const link = openRedisLink({ address, tls, renamed, onEnd: () => undefined });
  const call: Call = async (command, ...args) => {
    const reply = await link.call(command, ...args);
    if (reply.kind === 'value') return reply;
    throw new Error(`it answered ${command === 'CONFIG' ? `CONFIG ${args[0]}` : command} with "${reply.text}"`);
  };
  const logIn = async (): Promise<RedisAuth> => {
    const failure = await link.connected;
    if (failure !== null) throw new Error(failure.why);
    for (const login of logins) {
      const words = authArguments(login);
      const reply = await (words === null ? link.call('PING') : link.call('AUTH', ...words));
      if (reply.kind === 'value') return login;
      if (reply.code === 'LOADING') throw new Error('it is loading its data');
    }
    throw new LoginRefused();
  };
  try {
    return await limited(task(call, await limited(logIn(), LOGIN_TIMEOUT_MS), link), TASK_TIMEOUT_MS);
  } finally {
    link.drop();
  }
}

/** As the default user, first without a password. */
export function loginsWith(passwords: readonly (string | null)[]): readonly RedisAuth[] {
  return [...new Set([null, ...passwords])].map((password) => ({ user: null, password }));
}

export class LoginRefused extends Error {
  constructor() {
    super('it does not accept the password');
  }
}

function limited<T>(work: Promise<T>, timeoutMs: number): Promise<T> {
  const onTimeout = (): Promise<T> => Promise.reject(new Error('it does not respond'));
  return within({ timers: systemTimers, timeoutMs, work, onTimeout });
}
