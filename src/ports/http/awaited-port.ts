// Opens a port as soon as another program has given it up, as Patroni does at the end of a takeover.

import { AppError } from '../../platform/errors.js';
import type { Log } from '../../platform/log.js';
import type { Cancel, Timers } from '../../platform/timers.js';
import type { HttpServer } from './server.js';

/** Much shorter than the interval of a load balancer's checks. */
const RETRY_MS = 100;

export interface AwaitingOptions {
  readonly timers: Timers;
  readonly log: Pick<Log, 'info' | 'warn'>;
  /** Called when the wait begins, and when the port is open. */
  readonly onChange: (port: number, isAwaited: boolean) => void;
}

/** Its `listen` resolves although the port is in use, so that the monitor runs meanwhile. */
export function awaitingPort(server: HttpServer, { timers, log, onChange }: AwaitingOptions): HttpServer {
  const { port } = server;
  let cancel: Cancel | null = null;
  let attempt = Promise.resolve();
  const onOpen = (): void => {
    log.info({ port }, 'port taken over');
    onChange(port, false);
  };
  const retry = (): void => {
    cancel = timers.after(RETRY_MS, () => {
      attempt = server.listen().then(onOpen, retry);
    });
  };
  return {
    port,
    listen: () =>
      server.listen().catch((error: unknown) => {
        if (!(error instanceof AppError) || error.code !== 'E_PORT_IN_USE') throw error;
        log.warn({ port }, 'port in use: waiting until it is free');
        onChange(port, true);
        retry();
      }),
    close: async () => {
      await attempt;
      cancel?.();
      await server.close();
    },
  };
}
