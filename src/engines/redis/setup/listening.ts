// Plans where the local Redis server listens, and finds the users without a password that this would expose.

import { lookup, Resolver } from 'node:dns/promises';
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { isHostName, isLoopback, splitAddress } from '../../../platform/endpoint/host-port.js';
import { findLocalAddress, isOwnAddress, ownInterfaces } from '../../../platform/endpoint/own-address.js';
import { whyUnreachable } from '../../../platform/endpoint/reachability.js';
import { resolveHost } from '../../../platform/endpoint/resolve-host.js';
import { refusal } from '../../contract/setup.js';
import { addressesIn, hasWildcardFor, withAddresses, withWildcardsFor } from '../session/bind.js';
import type { Change } from './configure.js';
import { placeOf, readDirectives } from './directives.js';
import type { Inspected } from './local-server.js';

export interface ListeningRequest {
  readonly address: string;
  readonly hasVirtualAddress: boolean;
  /** The servers of the group. */
  readonly servers: readonly string[];
}

export interface Listening {
  /** Whether the other hosts can connect already. */
  readonly isListening: boolean;
  readonly bind: string;
}

const ANY_IPV4 = '0.0.0.0';

/** @throws AppError E_SETUP if it is unknown where the other hosts would connect */
export async function planListening(server: Inspected, request: ListeningRequest): Promise<Listening> {
  const before = server.settings.get('bind') ?? '';
  const own = isHostName(request.address) ? await addressesOfName(server, request) : [request.address];
  const { port } = server.conf.address;
  // `bind` may have a name, and a port may be forwarded.
  const closed = await Promise.all(
    own.map(async (host) => ((await whyUnreachable({ host, port })) === null ? [] : host)),
  );
  const added = withAddresses(before, closed.flat());
  return {
    isListening: added === before,
    bind: request.hasVirtualAddress ? withWildcardsFor(added, [ANY_IPV4]) : added,
  };
}

/**
 * Debian's /etc/hosts gives the host's own name the address 127.0.1.1. A monitor uses that while it is alone, but the
 * other hosts connect elsewhere.
 */
async function addressesOfName(server: Inspected, { address, servers }: ListeningRequest): Promise<readonly string[]> {
  const interfaces = ownInterfaces();
  const isOwn = (each: string): boolean => isOwnAddress(each, interfaces);
  const isRoutable = (each: string): boolean => isOwn(each) && !isLoopback(each);
  const announced = (await lookup(address, { all: true }).catch(() => [])).map((each) => each.address).filter(isOwn);
  if (announced.some(isRoutable) || address === 'localhost') return announced;
  const others = servers.map((each) => splitAddress(each).host).filter((host) => host !== address);
  const routed = await findLocalAddress({
    current: null,
    announced,
    peers: await Promise.all(others.map(resolveHost)),
  });
  if (others.length > 0 && routed !== null) return [routed];
  const bind = server.settings.get('bind') ?? '';
  if (hasWildcardFor(bind, ANY_IPV4)) return announced;
  const inDns = (await new Resolver({ timeout: 2000, tries: 1 }).resolve4(address).catch(() => [])).filter(isRoutable);
  if (inDns.length > 0 || addressesIn(bind).some(isRoutable)) return [...announced, ...inDns];
  const candidates = Object.values(interfaces ?? {}).flatMap((all = []) =>
    all.flatMap((each) => (each.family === 'IPv4' && !each.internal ? each.address : [])),
  );
  if (candidates.length <= 1) return [...announced, ...candidates];
  throw refusal(
    `${address} resolves to none of the addresses ${candidates.join(', ')}, so it is unknown where ${server.title} must listen`,
    'In /etc/hosts, give that name the address at which the other hosts reach this one, and repeat the command.',
  );
}

/** Protected mode refuses all remote clients, but only for as long as the default user has no password. */
export function exposedBy(server: Inspected, changes: readonly Change[]): readonly string[] {
  const { title, settings, likeness } = server;
  const changed = (name: string) => changes.find((each) => each.name === name)?.after;
  const before = settings.get('bind') ?? '';
  const remote = addressesIn(changed('bind') ?? before).filter((each) => !isLoopback(each));
  const wasProtected = server.login.password === null && settings.get('protected-mode') === 'yes';
  const isUnprotected = wasProtected && (changed('requirepass') ?? changed('protected-mode')) !== undefined;
  if (!remote.some((each) => isUnprotected || !addressesIn(before).includes(each))) return [];
  if (typeof likeness.users === 'string') return [`${title} may have such users: it ${likeness.users}`];
  return [...likeness.users]
    .filter(([name, { isOpen }]) => isOpen && (name !== 'default' || changed('requirepass') === undefined))
    .map(([name]) => `the user ${name} of ${title} needs no password (${whereDefined(server, name)})`);
}

function whereDefined({ conf, settings }: Inspected, user: string): string {
  const aclFile = settings.get('aclfile') ? resolve(settings.get('dir') ?? '', settings.get('aclfile') ?? '') : '';
  const directives = existsSync(aclFile) ? readDirectives(aclFile) : conf.directives;
  const found = directives.findLast(({ name, args }) => name === 'user' && args[0] === user);
  if (found !== undefined) return placeOf(found);
  return user === 'default' ? `${conf.file} has no requirepass` : 'created with ACL SETUSER';
}
