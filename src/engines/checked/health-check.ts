// The health check of a local service: a TCP connection, an HTTP request or a command. No connection stays open between
// checks, because it could occupy the only worker of a small server.

import * as z from 'zod/mini';
import { interfaceProblemOf, readLinkState } from '../../platform/endpoint/link-state.js';
import { runToEnd } from '../../platform/processes/run-command.js';
import { portNumber } from '../../platform/values/address.js';
import { optional, optionalList } from '../../platform/values/key.js';
import { duration } from '../../platform/values/quantity.js';
import { text, urlPath } from '../../platform/values/word.js';
import type { EngineSettings } from '../contract/engine-kind.js';
import { createWebClient, portState, type WebClientOptions } from '../http/web-client.js';

export const CHECK_KEYS = {
  check: z.optional(
    z.strictObject({
      path: optional(
        urlPath,
        'none: a TCP connection is enough',
        'The service is healthy if a GET of this path returns a status from 200 to 399. `tls` and `auth` apply.',
      ),
      port: optional(portNumber, 'that of the server', 'Port for the connection or the GET.'),
      command: optionalList(
        text('an argument'),
        'Program and arguments that must succeed. With it, the network is checked only if `path` or `port` is set.',
      ),
      interval: optional(duration('50ms', '1m'), '`200ms`; `1s` with `command`', 'Pause between two checks.'),
      timeout: optional(duration('100ms', '1m'), '`2s`', 'Timeout for the connection, the GET or the command.'),
    }),
  ),
};

type CheckSettings = z.output<typeof CHECK_KEYS.check>;
type Access = Omit<WebClientOptions, 'maxBytes'>;

export type Health =
  | { readonly kind: 'healthy' | 'refused' | 'silent' }
  /** `unhealthy`: the service fails its check. With the others the check itself is broken, and the health is unknown. */
  | { readonly kind: 'faulty'; readonly fault: 'unhealthy' | 'bad-script' | 'tls-error'; readonly detail: string };

const HEALTHY = { kind: 'healthy' } as const;

/** The exit codes for a program that cannot be started. */
const NOT_STARTED: ReadonlySet<number | null> = new Set([126, 127]);

export function intervalMsOf(check: CheckSettings): number {
  return check?.interval ?? ((check?.command.length ?? 0) > 0 ? 1000 : 200);
}

/** The monitors may talk over another interface, so the lease does not prove that clients can connect. Null if all are up. */
export function checkInterfaces({ virtualAddresses = [], addressHooks, addressMode }: EngineSettings): Health | null {
  if (addressMode === 'hooks' && addressHooks?.assign !== true) return null;
  for (const interfaceName of new Set(virtualAddresses.map((each) => each.interfaceName))) {
    const detail = interfaceProblemOf({ interfaceName }, readLinkState(interfaceName));
    if (detail !== null) return unhealthy(detail);
  }
  return null;
}

/** Never rejects. The signal cancels a command. */
export async function checkHealth(check: CheckSettings, access: Access, signal: AbortSignal): Promise<Health> {
  const { path, port, command = [], timeout: timeoutMs = 2000 } = check ?? {};
  if (command.length === 0 || path !== undefined || port !== undefined) {
    const target = { ...access, address: { ...access.address, port: port ?? access.address.port } };
    const health = await (path === undefined ? checkPort(target, timeoutMs) : checkPage(target, path, timeoutMs));
    if (health.kind !== 'healthy' || command.length === 0) return health;
  }
  const { problem, exitCode } = await runToEnd({
    command,
    timeoutMs,
    signal,
    timers: access.timers,
    leftovers: 'kill',
  });
  if (problem === null) return HEALTHY;
  const fault = NOT_STARTED.has(exitCode) ? 'bad-script' : 'unhealthy';
  return { kind: 'faulty', fault, detail: `its check.command failed: ${problem}` };
}

async function checkPort({ address, timers }: Access, timeoutMs: number): Promise<Health> {
  const state = await portState(address, timeoutMs, timers);
  if (state === 'silent') return unhealthy(`port ${address.port} does not respond`);
  return state === 'open' ? HEALTHY : { kind: state };
}

async function checkPage(access: Access, path: string, timeoutMs: number): Promise<Health> {
  const client = createWebClient({ ...access, maxBytes: 65_536 });
  const reply = await client.send(path, timeoutMs);
  client.close();
  if (reply.kind === 'faulty') return { ...reply, fault: reply.fault === 'tls-error' ? reply.fault : 'unhealthy' };
  if (reply.kind === 'refused') return { kind: 'refused' };
  const request = `GET ${path.slice(0, 200)}`;
  if (reply.kind !== 'page')
    return unhealthy(`${request} got no response${access.tls === null ? '; if the port expects TLS, set tls' : ''}`);
  if (reply.status >= 200 && reply.status < 400) return HEALTHY;
  return unhealthy(`${request} returned status ${reply.status}`);
}

function unhealthy(detail: string): Health {
  return { kind: 'faulty', fault: 'unhealthy', detail };
}
