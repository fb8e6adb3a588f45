// Finds the Sentinel that owns a sentinel.conf, and spells each host in one way: a monitor and a server are on the same
// host only if they have the same name or address.

import { hostname } from 'node:os';
import { monitorId, serverId, type MonitorId } from '../../../sentinel/index.js';
import { isHostName, isLoopback, joinAddress, RESP_PORT, splitAddress } from '../../platform/endpoint/host-port.js';
import { isSameName, localAddressTowards } from '../../platform/endpoint/own-address.js';
import { resolveHost } from '../../platform/endpoint/resolve-host.js';
import { AppError } from '../../platform/errors.js';
import { readConfigFile } from '../read.js';
import { readSentinelConf, type SentinelConf, type SentinelGroup } from './read.js';

export interface Deployment {
  readonly conf: Omit<SentinelConf, 'groups'>;
  /** At least one. */
  readonly groups: readonly SentinelGroup[];
  readonly self: MonitorId;
  /** Includes `self`. */
  readonly monitors: readonly MonitorId[];
}

export interface Spellings {
  /** The owner's host, instead of the one that the file implies. */
  readonly address?: string | undefined;
  /** Monitors whose hosts keep their spelling. Otherwise that of the servers counts, because clients are given it. */
  readonly preferred?: readonly string[];
}

/** @throws AppError E_CONFIG, E_CONFIG_FILE */
export async function readDeployment(file: string, { address, preferred = [] }: Spellings = {}): Promise<Deployment> {
  const hint = 'Specify a Redis Sentinel configuration file.';
  const conf = await readSentinelConf(file, { readText: (path) => readConfigFile(path, hint).text, resolveHost });
  const listed = [...conf.groups.values()];
  if (listed.length === 0) {
    const reasons = conf.omitted.filter((text) => text.startsWith('sentinel monitor'));
    throw new AppError('E_CONFIG', [`${file} has no valid \`sentinel monitor\` line`, ...reasons].join('\n'), { hint });
  }
  const servers = listed.flatMap(({ master, replicas }) => [master, ...replicas]);
  const peers = listed.flatMap((group) => [...group.peers]);
  const others = await Promise.all([...peers, ...servers].map((id) => numeric(splitAddress(id).host)));
  const source = await localAddressTowards(
    others.find((each) => !isHostName(each) && !isLoopback(each)) ?? '127.0.0.1',
  );
  const owner = joinAddress(address ?? ownHost(conf, source), portOf(conf));
  const spell = await speller([...preferred, ...servers, owner, ...peers], source);
  const self = monitorId(spell(owner));
  const groups = listed.map((group) => ({
    ...group,
    master: serverId(spell(group.master)),
    replicas: new Set([...group.replicas].map((each) => serverId(spell(each)))),
    peers: new Set([...group.peers].map((each) => monitorId(spell(each))).filter((each) => each !== self)),
  }));
  return { conf, groups, self, monitors: [...new Set([self, ...groups.flatMap((group) => [...group.peers])])] };
}

export function isWildcard(address: string): boolean {
  return address === '0.0.0.0' || address === '::';
}

/** The port that a Sentinel announces. */
function portOf({ port, tls }: SentinelConf): number {
  return (tls.isOutgoing && tls.port) || port || tls.port || RESP_PORT;
}

/** `source` is the address from which this host reaches the others. */
function ownHost({ announceIp, bind }: SentinelConf, source: string): string {
  const routable = bind.filter((address) => !isLoopback(address) && !isWildcard(address));
  const bound = bind.every(isLoopback) ? bind[0] : (routable.find((each) => each === source) ?? routable[0]);
  return announceIp ?? bound ?? source;
}

/** Maps each of the IDs to the first spelling of its host. */
async function speller(ids: readonly string[], source: string): Promise<(id: string) => string> {
  const hosts = [...new Set(ids.map((id) => splitAddress(id).host))];
  const addresses = await Promise.all(
    hosts.map(async (host) => {
      const address = await numeric(host);
      // Debian's /etc/hosts maps the host's own name to a loopback address.
      return isLoopback(address) && !isLoopback(source) && isSameName(host, hostname().toLowerCase())
        ? source
        : address;
    }),
  );
  return (id) => {
    const { host, port } = splitAddress(id);
    return joinAddress(hosts[addresses.indexOf(addresses[hosts.indexOf(host)] ?? '')] ?? host, port);
  };
}

/** A name that does not resolve stands for itself. */
async function numeric(host: string): Promise<string> {
  return isHostName(host) ? ((await resolveHost(host)) ?? host) : host;
}
