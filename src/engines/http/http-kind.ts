// The engine for active-active web servers, which are watched with HTTP health checks.

import * as z from 'zod/mini';
import { healthyReport, type ProbeResult } from '../../../sentinel/index.js';
import { splitAddress } from '../../platform/endpoint/host-port.js';
import { withDefault } from '../../platform/values/key.js';
import { urlPath, wholeNumber } from '../../platform/values/word.js';
import type { WatchedKind } from '../contract/engine-kind.js';
import { faulty } from '../contract/faults.js';
import { prepareTls } from './prepare-tls.js';
import { createWebClient, type WebResponse } from './web-client.js';

export const KEYS = {
  http: z.optional(
    z.strictObject({
      path: withDefault(urlPath, '/', 'A member is healthy if a GET of this path returns a status from 200 to 399.'),
      min_healthy: withDefault(
        wholeNumber(1, 64),
        1,
        'Minimum number of healthy members. With fewer, the service counts as down.',
      ),
    }),
  ),
};

/** Maximum connection age. A server that accepts no new clients may still respond on an existing connection. */
const CONNECTION_MS = 5000;

export const httpKind: WatchedKind<'http', typeof KEYS> = {
  name: 'http',
  defaultPort: 80,
  elects: 'servers',
  isActiveActive: true,
  keys: KEYS,
  sharedKeys: ['http.path', 'http.min_healthy'],
  sharedTexts: ['http.path'],
  minWorking: ({ http }) => http?.min_healthy ?? 1,
  open: (settings, { clientName, timers, resolver }) => {
    const options = { auth: settings.auth, tls: prepareTls(settings.tls, 'http'), clientName, timers, maxBytes: 1e6 };
    const path = settings.engineKeys.http?.path ?? '/';
    return {
      attach: (server) => {
        const client = createWebClient({ ...options, address: { ...splitAddress(server), resolver } });
        let connectedAtMs = timers.nowMs();
        return {
          probe: async (timeoutMs) => {
            if (timers.nowMs() - connectedAtMs >= CONNECTION_MS) {
              client.close();
              connectedAtMs = timers.nowMs();
            }
            return resultOf(await client.send(path, timeoutMs), path);
          },
          onConnectionLost: () => undefined,
          close: () => Promise.resolve(client.close()),
        };
      },
    };
  },
};

function resultOf(reply: WebResponse, path: string): ProbeResult {
  if (reply.kind !== 'page') return reply;
  if (reply.status >= 200 && reply.status < 400) return healthyReport('-', null);
  const detail = `GET ${path} returned status ${reply.status}`;
  if (reply.status === 401) return faulty('wrong-password', `${detail}: check auth`);
  return faulty(reply.status === 403 ? 'no-permission' : 'unhealthy', detail);
}
