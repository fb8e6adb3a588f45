// Plans the files and the servers of a joining host from its invitation, and tests the network in both directions.

import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { parse } from 'yaml';
import type { MonitorConfig } from '../../../config/config.js';
import { referencedKeys } from '../../../config/file/referenced-files.js';
import type { HostFile } from '../../../config/load.js';
import { admittedBy } from '../../../config/permits.js';
import type { Preparation } from '../../../engines/contract/setup.js';
import { joinAddress, splitAddress } from '../../../platform/endpoint/host-port.js';
import { whyUnreachable } from '../../../platform/endpoint/reachability.js';
import { AppError } from '../../../platform/errors.js';
import type { Authority } from './authority.js';
import { BorrowedFiles } from './borrowed-files.js';
import { ConfigText, trustedMembers, type Members } from './config-text.js';
import { localPortOf, readAuthority, unusedText, type Host, type HostOptions, type LocalServer } from './host.js';
import type { Inviter } from './inviter.js';
import { localAddressFor, requireFree, whileListening } from './network.js';
import { GUARDED_PORTS } from './monitor-unit.js';
import { issuedFilesOf, planServerCertificates, requireTlsIn } from './server-certificates.js';
import type { Content } from './token.js';

export interface JoinOptions extends HostOptions {
  readonly from: string | undefined;
  readonly tokenFile: string | undefined;
  /** True: only vote. False: only vote if this host has no server. By default, a host without a server is refused. */
  readonly arbiter: boolean | undefined;
  /** Whether a host on which no server of the cluster's groups runs becomes an arbiter, instead of being refused. */
  readonly mayLackServer?: boolean;
  readonly replaceData: boolean | undefined;
}

export interface JoinPlan extends Preparation {
  readonly file: HostFile;
}

type Source = Pick<Inviter, 'monitor' | 'self' | 'offer' | 'closedPorts'>;

/** Changes nothing. */
export async function planJoin(host: Host, options: JoinOptions, inviter: Source): Promise<JoinPlan> {
  const address = inviter.self;
  const { content, members, running } = await inviter.offer();
  requireCluster(host, content.authority);
  if (running.includes(address) && host.own === null) {
    throw new AppError('E_SETUP', `the cluster has a running host at ${address} already`, {
      hint: 'Nothing was changed. Run the command on the new host, or add --address with another address of it.',
    });
  }
  const text = await planFiles(host, options, content, address);
  const certificates = takeClientCertificates(host, text);
  const { config } = host.load(text.toString());
  // The file still lists a group that has been released.
  const led = config.groups.filter(({ name, isWatched }) => !isWatched && name in members.servers);
  if (options.tls === true) requireTlsIn(led);
  const found = options.arbiter === true ? [] : await host.findServers();
  const servers = matchServers(led, found);
  const mayOnlyVote = options.arbiter === true || options.mayLackServer === true;
  if (!mayOnlyVote && (led.length > 0 || options.serverConfig !== undefined) && servers.size === 0) throw noServer(led);
  const ids = new Map([...servers].map(([name, { port }]) => [name, joinAddress(address, port)]));
  const admitted = members.admissions.flatMap((each) => admittedBy(content.authority, each));
  text.setMembers(config, withServers(trustedMembers(config, members, admitted), ids, address));
  const borrowed = new BorrowedFiles(host, 'local');
  for (const [index, { name, tls }] of config.groups.entries()) {
    text.setAll(['groups', index], servers.get(name)?.keys ?? {});
    text.setAll(['monitor'], servers.get(name)?.predecessor?.monitorKeys(name) ?? {});
    const files = tls === null ? {} : clientCertificate(name, certificates.get(index), servers.get(name));
    text.setAll(['groups', index, 'tls'], borrowed.placeAll(files));
  }
  const file = host.planConfig(text, content.authority);
  await requirePorts({ config: file.config, inviter, isNew: host.own === null });
  const request = { ...host.request(address), replacesData: options.replaceData === true };
  const preparations: (Preparation & { readonly name: string })[] = [];
  for (const group of file.config.groups) {
    const description = content.descriptions[group.name] ?? null;
    const voting = {
      steps: [],
      later: !led.some(({ name }) => name === group.name)
        ? []
        : [`vote in ${group.name} as an arbiter, without a server`],
    };
    const caFile = group.tls?.managedCaFile;
    const issued = caFile === undefined ? undefined : issuedFilesOf(caFile, group.name);
    const ofGroup = { group, description, issued, hasVirtualAddress: content.addressed.includes(group.name) };
    const preparation = (await servers.get(group.name)?.planReplica({ ...request, ...ofGroup })) ?? voting;
    preparations.push({ ...preparation, name: group.name });
  }
  const trusted = file.config.groups.find(({ tls }) => tls?.managedCaFile !== undefined)?.tls?.ca ?? '';
  await planServerCertificates(host, { authority: content.authority, address, addresses: [], trusted }, preparations);
  const unused = found.filter((server) => ![...servers.values()].includes(server)).map(unusedText);
  const checks = [...borrowed.checks(), ...unused];
  return { file, ...host.prepare([{ steps: [], later: [], checks }, ...preparations]) };
}

/** @throws AppError E_SETUP if this host has the files of another cluster */
function requireCluster({ own, file }: Host, { cert }: Authority): void {
  if (own === null || readAuthority(own).cert === cert) return;
  throw new AppError('E_SETUP', `this host belongs to another cluster: see ${file}`, {
    hint: 'Nothing was changed. Check the host and the token. To move this host, first remove Quorate from it: docs/guides/uninstall.md',
  });
}

/** The inviting host's file with this host's identity. A file that an earlier run has written is used instead. */
async function planFiles(host: Host, options: JoinOptions, content: Content, address: string): Promise<ConfigText> {
  const text = host.own === null ? new ConfigText(content.config) : ConfigText.of(host.own);
  text.setAll(['monitor', 'tls'], await host.planCertificates(content.authority, address));
  for (const { keys, name, text: shared } of content.files) {
    const path = host.plan(name, shared, 'monitor');
    if (host.own === null) for (const key of keys) text.set(key, path);
  }
  if (host.own !== null) return text;
  const dataDir = options.dataDir === undefined ? undefined : resolve(options.dataDir);
  const ofInviter = {
    name: undefined,
    listen: undefined,
    patroni_ports: undefined,
    http_names: undefined,
    watchdog_device: undefined,
  };
  text.setAll(['monitor'], {
    takeover_from: undefined,
    'tls.resp_cert_file': undefined,
    'tls.resp_key_file': undefined,
  });
  return text.setAll(['monitor'], { ...ofInviter, address, data_dir: dataDir });
}

type Paths = Readonly<Record<string, string>>;

/** Removes their keys from the text, because an invitation has no private keys of servers. By the index of the group. */
function takeClientCertificates(host: Host, text: ConfigText): ReadonlyMap<unknown, Paths> {
  const taken = new Map<unknown, Paths>();
  for (const { path, file } of referencedKeys(parse(text.toString()))) {
    const [section, index, parent, key = ''] = path;
    if (section !== 'groups' || parent !== 'tls' || key === 'ca_file') continue;
    taken.set(index, { ...taken.get(index), [key]: host.path(file) });
    text.set(path, undefined);
  }
  return taken;
}

/** That of the local server, or else the one at the paths that the inviting host uses. */
function clientCertificate(group: string, named: Paths | undefined, server: LocalServer | undefined): Paths {
  const own = Object.entries(server?.tls?.files ?? {}).filter(([key]) => key !== 'ca_file');
  const files: Paths = { ...named, ...Object.fromEntries(own) };
  const missing = Object.values(files).filter((path) => !existsSync(path));
  if (missing.length === 0) return files;
  throw new AppError(
    'E_SETUP',
    `${group} requires a client certificate, but this host lacks ${missing.join(' and ')}`,
    {
      hint: 'Nothing was changed. If this host has a Redis server for it, enable TLS there as on the master. Otherwise put a certificate that the servers accept, and its key, at those paths. Then repeat the command.',
    },
  );
}

/** By group. A server belongs to the group whose servers have its port, or to the only one of its engine. */
function matchServers(led: MonitorConfig['groups'], found: readonly LocalServer[]): ReadonlyMap<string, LocalServer> {
  const matches = led.flatMap(({ name, engine, servers }) => {
    const candidates = found.filter((server) => server.engine === engine);
    const isUnique = candidates.length === 1 && led.filter((group) => group.engine === engine).length === 1;
    const server = candidates.find(({ port }) => isUnique || servers.some((each) => splitAddress(each).port === port));
    return server === undefined ? [] : [[name, server] as const];
  });
  return new Map(matches);
}

function noServer(led: MonitorConfig['groups']): AppError {
  const wanted = led.map(({ name, engine }) => `${name} (${engine})`).join(', ');
  return new AppError('E_SETUP', `found no running server for ${wanted || 'any group'} on this host`, {
    hint: `Nothing was changed. Install and start it, or name its configuration file with --server-config. To vote without a server, add --arbiter.${earlierMonitorAdvice()}`,
  });
}

/** Replaces the servers at this host's address with `own`, which is by group. */
function withServers({ hosts, servers }: Members, own: ReadonlyMap<string, string>, address: string): Members {
  const lists = Object.entries(servers).map(([name, listed]) => {
    const others = listed.filter((server) => splitAddress(server).host !== address);
    return [name, [...others, own.get(name) ?? []].flat()] as const;
  });
  return { hosts, servers: Object.fromEntries(lists) };
}

/** A line for the hint about a server that cannot be reached; empty if no monitor has run on this host. */
function earlierMonitorAdvice(): string {
  const advice = "If no client uses this host's servers, open their ports with: /usr/lib/quorate/bin/quorate-open";
  return existsSync(GUARDED_PORTS) ? `\nAn earlier monitor may have closed ports of this host. ${advice}` : '';
}

interface PortTest {
  readonly config: MonitorConfig;
  readonly inviter: Source;
  /** Otherwise the monitor of an earlier run may be listening. */
  readonly isNew: boolean;
}

/** @throws AppError E_PORT_IN_USE, E_UNREACHABLE */
async function requirePorts({ config, inviter, isNew }: PortTest): Promise<void> {
  const other = inviter.monitor.host;
  const { address, respPort, httpPort } = config;
  const led = config.groups.filter(({ isWatched, engine }) => !isWatched && ['redis', 'postgres'].includes(engine));
  const portsAt = (host: string) => [respPort, httpPort, ...led.flatMap((group) => localPortOf(group, host) ?? [])];
  const local = await localAddressFor(address, other);
  if (isNew) await requireFree(local, [respPort, httpPort]);
  const outgoing = portsAt(other).map(async (port) => {
    const reason = await whyUnreachable({ host: other, port });
    return reason === null ? [] : `this host cannot reach ${joinAddress(other, port)}: ${reason}`;
  });
  const closed = await whileListening(local, portsAt(address), () => inviter.closedPorts(address, portsAt(address)));
  const incoming = closed.map(({ port, reason }) => `${other} cannot reach ${joinAddress(address, port)}: ${reason}`);
  const problems = [...(await Promise.all(outgoing)).flat(), ...incoming];
  if (problems.length === 0) return;
  const ports = [...new Set([...portsAt(other), ...portsAt(address)])].join(', ');
  const advice = isNew && closed.length > 0 ? earlierMonitorAdvice() : '';
  throw new AppError('E_UNREACHABLE', problems.join('\n'), {
    hint: `Nothing was changed. Open the TCP ports ${ports} between all hosts, and repeat the command.${advice}`,
  });
}
