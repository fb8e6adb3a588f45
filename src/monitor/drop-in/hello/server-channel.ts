import type { ConnectionOptions } from 'node:tls';
import { Redis, type RedisOptions } from 'ioredis';
import type { ServerId } from '../../../../sentinel/index.js';
import { readAddress } from '../../../platform/endpoint/host-port.js';
import type { RateLimitedLog } from '../../../platform/rate-limited-log.js';
import type { Timers } from '../../../platform/timers.js';

/** The channel on which monitors make themselves known. */
const HELLO_CHANNEL = '__sentinel__:hello';

/** How to log in to a server; the rights to subscribe and publish on the channel are enough. */
export interface ServerAccess {
  /** Null: the default user. */
  readonly user: string | null;
  /** Null: the server needs no password. */
  readonly password: string | null;
  /** Null: plain TCP. */
  readonly tls: ConnectionOptions | null;
}

/** The hello channel of one server, through two connections: one subscribes, one publishes. */
export interface ServerChannel {
  /** Publishes the current payload. Does nothing if the last one is not answered yet, or if there is no connection. */
  publish(): void;
  close(): void;
}

export interface ServerChannelOptions {
  readonly server: ServerId;
  readonly access: ServerAccess;
  readonly timers: Timers;
  readonly limitedLog: RateLimitedLog;
  /** Null: nothing to publish now. */
  readonly payload: () => string | null;
  readonly onPayload: (payload: string) => void;
}

const RETRY_MS = 1000;
const ANSWER_TIMEOUT_MS = 1000;
/**
 * A subscription also receives this monitor's own messages. After this time without any it is dead (as in Sentinel).
 */
const SILENCE_TIMEOUT_MS = 15_000;

/** Null when the id is no `host:port`. Both connections are opened again when they end, until `close`. */
export function createServerChannel(options: ServerChannelOptions): ServerChannel | null {
  const { server, timers, limitedLog } = options;
  const address = readAddress(server);
  if (address === null) return null;
  const redisOptions: LegacyOptions = { ...FIXED_OPTIONS, ...accessOptions(options.access), ...address };
  const listening = new Redis(redisOptions);
  const speaking = new Redis({ ...redisOptions, commandTimeout: ANSWER_TIMEOUT_MS });
  let heardAtMs = timers.nowMs();
  let isPublishing = false;

  const fail = (redis: Redis, error: unknown): void => {
    limitedLog.warnOnceAMinute(`hello ${server}`, { server, err: error }, 'hello channel of a server failed');
    if (redis.status === 'ready') redis.disconnect(true);
  };
  const publish = (): void => {
    if (listening.status === 'ready' && timers.nowMs() - heardAtMs > SILENCE_TIMEOUT_MS) {
      heardAtMs = timers.nowMs();
      listening.disconnect(true);
    }
    const payload = speaking.status === 'ready' && !isPublishing ? options.payload() : null;
    if (payload === null) return;
    isPublishing = true;
    speaking
      .publish(HELLO_CHANNEL, payload)
      .catch((error: unknown) => fail(speaking, error))
      .finally(() => {
        isPublishing = false;
      });
  };

  for (const redis of [listening, speaking]) redis.on('error', (error: unknown) => fail(redis, error));
  listening.on('ready', () => {
    heardAtMs = timers.nowMs();
    listening.subscribe(HELLO_CHANNEL).catch((error: unknown) => fail(listening, error));
  });
  listening.on('message', (_channel, payload) => {
    heardAtMs = timers.nowMs();
    options.onPayload(payload);
  });
  speaking.on('ready', publish);

  return {
    publish,
    close() {
      listening.disconnect();
      speaking.disconnect();
    },
  };
}

function accessOptions({ user, password, tls }: ServerAccess): LegacyOptions {
  return {
    ...(user === null ? {} : { username: user }),
    ...(password === null ? {} : { password }),
    ...(tls === null ? {} : { tls }),
  };
}

/** The compiler needs the exact value of `replyMapping` to know the types of the replies. */
type LegacyOptions = RedisOptions & { replyMapping?: 'legacy' };

const FIXED_OPTIONS: LegacyOptions = {
  protocol: 2,
  connectTimeout: 1000,
  disconnectTimeout: 100,
  keepAlive: 1000,
  retryStrategy: () => RETRY_MS,
  maxRetriesPerRequest: 0,
  enableOfflineQueue: false,
  enableReadyCheck: false,
  autoResubscribe: false,
  autoResendUnfulfilledCommands: false,
  disableClientInfo: true,
};
