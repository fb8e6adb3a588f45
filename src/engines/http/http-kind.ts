import * as z from 'zod/mini';
import { healthyReport, type ProbeResult } from '../../../sentinel/index.js';
import { splitAddress } from '../../platform/endpoint/host-port.js';
import { withDefault } from '../../platform/values/key.js';
import type { Kind } from '../../platform/values/reading.js';
import { wholeNumber } from '../../platform/values/word.js';
import type { WatchedKind } from '../contract/engine-kind.js';
import { faulty } from '../contract/faults.js';
import { prepareTls } from './prepare-tls.js';
import { createWebClient, type WebAnswer } from './web-client.js';

const urlPath: Kind<string> = {
  form: 'a path of a URL',
  read: (input) =>
    typeof input === 'string' && /^\/[!-~]{0,1000}$/.test(input)
      ? { value: input }
      : { problem: 'is not the path of a URL', hint: 'a path without spaces that begins with /, such as /health' },
};

const KEYS = {
  http: z.optional(
    z.strictObject({
      path: withDefault(
        urlPath,
        '/',
        'A member is healthy if it answers a GET of this path with a status from 200 to 399.',
      ),
      min_healthy: withDefault(wholeNumber(1, 64), 1, 'How many members must work, or the service counts as down.'),
    }),
  ),
};

/** A server that accepts no new client may still answer on an old connection. So each is used only this long, in ms. */
const CONNECTION_MS = 5000;

/** Web servers that all work at the same time. */
export const httpKind: WatchedKind<'http', typeof KEYS> = {
  name: 'http',
  defaultPort: 80,
  elects: 'servers',
  isActiveActive: true,
  keys: KEYS,
  sharedTexts: ['http.path'],
  minWorking: ({ http }) => http?.min_healthy ?? 1,
  open: (settings, { clientName, timers }) => {
    const options = { auth: settings.auth, tls: prepareTls(settings.tls, 'http'), clientName, timers, maxBytes: 1e6 };
    const path = settings.engineKeys.http?.path ?? '/';
    return {
      attach: (server) => {
        const client = createWebClient({ ...options, address: splitAddress(server) });
        let connectedAtMs = timers.nowMs();
        return {
          probe: async (timeoutMs) => {
            if (timers.nowMs() - connectedAtMs >= CONNECTION_MS) {
              client.close();
              connectedAtMs = timers.nowMs();
            }
            return resultOf(await client.ask(path, timeoutMs), path);
          },
          onConnectionLost: () => undefined,
          close: () => Promise.resolve(client.close()),
        };
      },
    };
  },
};

function resultOf(answer: WebAnswer, path: string): ProbeResult {
  if (answer.kind !== 'page') return answer;
  if (answer.status >= 200 && answer.status < 400) return healthyReport('-', null);
  const detail = `it answers GET ${path} with the status ${answer.status}`;
  if (answer.status === 401) return faulty('wrong-password', `${detail}: check auth`);
  return faulty(answer.status === 403 ? 'no-permission' : 'unhealthy', detail);
}
