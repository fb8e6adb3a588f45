// Chooses this host's address, and tests its ports before anything is changed.

import { once } from 'node:events';
import { createServer, type Server } from 'node:net';
import { hostname } from 'node:os';
import { isHostName, isLoopback, joinAddress, parseAddress } from '../../../platform/endpoint/host-port.js';
import { isOwnAddress, localAddressTowards, ownInterfaces } from '../../../platform/endpoint/own-address.js';
import { resolveHost } from '../../../platform/endpoint/resolve-host.js';
import { AppError } from '../../../platform/errors.js';
import { ask } from '../../terminal/confirm.js';
import type { Io } from '../../terminal/io.js';

/** The given address, or the only one that this host has. Otherwise it asks. Throws AppError E_USAGE. */
export async function chooseAddress(io: Io, given: string | undefined): Promise<string> {
  if (given !== undefined) return requireOwn(given);
  const all = Object.values(ownInterfaces() ?? {}).flatMap((each) => each ?? []);
  const usable = all.filter(({ address }) => !isLoopback(address) && !/^(?:fe80:|169\.254\.)/.test(address));
  const family = usable.some((each) => each.family === 'IPv4') ? 'IPv4' : 'IPv6';
  const addresses = usable.filter((each) => each.family === family).map(({ address }) => address);
  const [only, second] = addresses;
  if (only !== undefined && second === undefined) return only;
  const listed = addresses.join(', ') || 'none';
  const answer = await ask(io, `This host has the addresses ${listed}. By which should the other hosts know it?`);
  if (answer !== null && answer !== '') return requireOwn(answer);
  throw new AppError('E_USAGE', `cannot choose among the addresses of this host: ${listed}`, {
    hint: 'Add --address with the one that the other hosts should use, or with a host name.',
  });
}

/** The given address, or the one by which `other` would know this host. Throws like `requireOwn`. */
export async function addressTowards(other: string, given: string | undefined): Promise<string> {
  return requireOwn(given ?? (await guessAddress(other)));
}

/** A cluster that is addressed by name knows its hosts by name. */
async function guessAddress(other: string): Promise<string> {
  if (!isHostName(other)) return localAddressTowards(other);
  if ((await resolveHost(other)) === null) return requireOwn(other);
  const [, ...domain] = other.split('.');
  return hostname().includes('.') ? hostname() : [hostname(), ...domain].join('.');
}

/** Returns the canonical form. Throws AppError E_USAGE or E_HOST_NAME. */
export async function requireOwn(given: string): Promise<string> {
  const { host, port } = parseAddress(given);
  if (isHostName(host) && (await resolveHost(host)) === null) {
    throw new AppError('E_HOST_NAME', `the name ${host} does not resolve`, {
      hint: 'Add it to DNS or to /etc/hosts on every host, or add --address with an IP address.',
    });
  }
  if (port === null && (isHostName(host) || isOwnAddress(host, ownInterfaces()))) return host;
  throw new AppError('E_USAGE', `${given} is not an address of this host`, {
    hint: 'Give one without a port, as ip address shows it. Behind NAT, use a host name.',
  });
}

/** The local IP address at which `other` reaches this host. */
export async function localAddressFor(address: string, other: string): Promise<string> {
  return isHostName(address) ? localAddressTowards((await resolveHost(other)) ?? other) : address;
}

/** Listens on the free ones of the ports while the task runs, and tells it which are taken. */
export async function whileListening<T>(
  host: string,
  ports: readonly number[],
  task: (taken: readonly number[]) => Promise<T>,
): Promise<T> {
  const servers = await Promise.all(ports.map((port) => listen(host, port)));
  try {
    return await task(ports.filter((_, index) => servers[index] === null));
  } finally {
    await Promise.all(servers.flatMap((server) => (server === null ? [] : once(server.close(), 'close'))));
  }
}

function listen(host: string, port: number): Promise<Server | null> {
  const server = createServer((socket) => socket.destroy()).listen({ host, port });
  return once(server, 'listening').then(
    () => server,
    () => null,
  );
}

/** @throws AppError E_PORT_IN_USE */
export async function requireFree(host: string, ports: readonly number[]): Promise<void> {
  const [port] = await whileListening(host, ports, async (taken) => taken);
  if (port === undefined) return;
  throw new AppError('E_PORT_IN_USE', `another program listens on ${joinAddress(host, port)}`, {
    hint: `Nothing was changed. Find it with ss -ltnp sport = ${port}, and stop it. If it is redis-sentinel, see docs/start/migrate-from-sentinel.md`,
  });
}
