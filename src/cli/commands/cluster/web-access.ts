// Requests a page through a client-facing address, and from each member of a web or application group.

import type { GroupConfig } from '../../../config/config.js';
import type { Tls } from '../../../engines/contract/engine-kind.js';
import { prepareTls } from '../../../engines/http/prepare-tls.js';
import { createWebClient } from '../../../engines/http/web-client.js';
import { readHandshake } from '../../../host/preflight/survey.js';
import { splitAddress, type Address } from '../../../platform/endpoint/host-port.js';
import type { Endpoint, Resolver } from '../../../platform/endpoint/resolver.js';
import { systemTimers as timers } from '../../../platform/timers.js';
import type { WebAccess } from './evaluate-web-access.js';

export interface WebTarget extends Address {
  /** Absent: as for the members. */
  readonly isTls?: boolean;
  /** Absent: that of the group's health check. */
  readonly path?: string;
}

export const RESPONSE_TIMEOUT_MS = 3000;

const SYSTEM_TRUST: Tls = { ca: null, cert: null, key: null, isVerified: true };

export async function visit(
  group: GroupConfig,
  target: WebTarget,
  resolver: Resolver,
): Promise<Omit<WebAccess, 'leader' | 'nowUnixMs'>> {
  const { host, port, isTls = group.tls !== null } = target;
  const path = target.path ?? (group.engineKeys['http'] as { path: string } | undefined)?.path ?? '/';
  const tls = isTls ? (group.tls ?? SYSTEM_TRUST) : null;
  const shake = async (address: Endpoint) =>
    tls && (await readHandshake(address, { tls, name: host, timers }).catch(() => null));
  const get = async (address: Endpoint, own: Tls | null) => {
    // A password that the monitors send only over TLS is never sent without it.
    const auth = own === null && group.tls !== null ? null : group.auth;
    const options = { address, auth, timers, clientName: 'quorate-check', maxBytes: 1e6 };
    const client = createWebClient({ ...options, tls: prepareTls(own, group.engine) });
    return client.send(path, RESPONSE_TIMEOUT_MS).finally(() => client.close());
  };
  const visitMember = async (server: string) => {
    const address = { ...splitAddress(server), resolver };
    const handshake = await shake(address);
    // An application may use TLS without the monitors knowing.
    const own = group.tls ?? (handshake && { ...SYSTEM_TRUST, isVerified: false });
    return { server, handshake, response: await get(address, own) };
  };
  const [handshake, responses, members] = await Promise.all([
    shake({ host, port }),
    Promise.all(group.servers.map(() => get({ host, port }, tls))),
    Promise.all(group.servers.map(visitMember)),
  ]);
  return { host, path, handshake, responses, members, isVerified: tls?.isVerified === true };
}
