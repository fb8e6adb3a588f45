// Waits for replicas before another copy of the data is given up.

import type { ServerDocument } from '../../api/server.js';
import { AppError } from '../../platform/errors.js';
import type { MonitorClient } from '../client/monitor-client.js';
import { fetchGroup } from '../client/requests.js';
import { retry } from '../client/retry.js';
import type { Io } from '../terminal/io.js';

export interface SyncWait {
  readonly io: Io;
  readonly client: MonitorClient;
  /** The group. */
  readonly name: string;
  readonly timeoutMs: number;
}

/** Prints the progress. Rejects with E_TIMEOUT unless all awaited servers become healthy in time. */
export function awaitSync(
  { io, client, name, timeoutMs }: SyncWait,
  isAwaited: (server: ServerDocument) => boolean,
): Promise<void> {
  return retry(io, { codes: ['E_TIMEOUT'], timeoutMs }, async () => {
    const late = (await fetchGroup(client, name)).servers.find((server) => isAwaited(server) && !server.is_ok);
    if (late === undefined) return;
    throw new AppError('E_TIMEOUT', `${late.server} is not ready: ${late.status.text}`, {
      hint: 'Nothing was removed. Repeat the command to continue.',
    });
  });
}
