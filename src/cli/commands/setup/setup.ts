// `ts setup`: creates a cluster of one host around its servers, and invites the others. A repeated command keeps what
// the interrupted one has created.

import { resolve } from 'node:path';
import type { HostFile } from '../../../config/load.js';
import type { Preparation } from '../../../engines/contract/setup.js';
import { HTTP_PORT, isHostName, RESP_PORT } from '../../../platform/endpoint/host-port.js';
import { AppError } from '../../../platform/errors.js';
import { printable, printableLines } from '../../../platform/values/printable.js';
import { valueOf } from '../../../platform/values/reading.js';
import { plainName } from '../../../platform/values/word.js';
import type { Io } from '../../terminal/io.js';
import { claimAddress, listedAddress } from '../config/address.js';
import type { Authority } from './authority.js';
import { BorrowedFiles } from './borrowed-files.js';
import { ConfigText, serverText, TEMPLATE } from './config-text.js';
import {
  generatePassword,
  Host,
  localPortOf,
  newAuthority,
  readAuthority,
  type HostOptions,
  type LocalServer,
} from './host.js';
import { issue, localMonitorOf, readTerms, type InviteOptions } from './invite.js';
import { chooseAddress, requireFree } from './network.js';
import { Progress } from './progress.js';

type SetupOptions = HostOptions &
  InviteOptions & { readonly engine: string | undefined; readonly virtualAddress: string | undefined };

export async function setUp(io: Io, options: SetupOptions): Promise<number> {
  const terms = readTerms(options, 2);
  const host = new Host(io, options, 'setup');
  const progress = new Progress(io, options, host.file);
  const authority = await authorityOf(host);
  const address = host.own?.config.address ?? (await chooseAddress(io, options.address));
  const groups = await planGroups(host, options, address);
  const borrowed = new BorrowedFiles(host, 'server');
  const file = host.own ?? (await planFile(host, { authority, address, groups, borrowed, dataDir: options.dataDir }));
  const unverified = file.config.groups.filter(({ tls }) => tls?.isVerified === false);
  for (const { name } of unverified)
    progress.say(`Check: the certificate of ${name} is not valid for ${address}, so tls.verify is off`);
  for (const check of borrowed.checks()) progress.say(printable(check));
  const found = groups.map(({ name, server }) => `${server.title} as the group ${name}`).join(' and ');
  const virtual = options.virtualAddress === undefined ? null : planAddress(options.virtualAddress, groups, address);
  const plan = host.prepare([...groups, ...(virtual === null ? [] : [virtual])]);
  if (!(await progress.apply(`To create a cluster at ${address}, with ${found}, this will:`, plan)))
    return progress.finish('Nothing was changed.');
  const local = localMonitorOf(file);
  await progress.startMonitor(local, groups[0]?.name ?? '');
  for (const { name } of groups) await progress.awaitServer(local, { group: name, address });
  if (virtual !== null) {
    const change = { ...local, group: virtual.group, reason: 'ts setup' };
    progress.say(printableLines((await claimAddress(io, change, virtual.listed)).outcome));
  }
  const { text, ...issued } = await issue(io, file, terms);
  const passwords = groups.flatMap(({ server, passwordFile }) =>
    server.engine === 'redis' && passwordFile !== null ? `The password of ${server.title} is in ${passwordFile}.` : [],
  );
  return progress.finish(
    ['\nThe cluster is running. It needs three hosts to fail over.', ...passwords, text].join('\n'),
    issued,
  );
}

/** @throws AppError E_USAGE */
function planAddress(text: string, [only, second]: readonly PlannedGroup[], own: string) {
  const hint = 'Nothing was changed. Omit --virtual-address, and afterwards run: ts add address ADDRESS';
  if (only === undefined || second !== undefined)
    throw new AppError('E_USAGE', 'a virtual address belongs to one group, but this host has several servers', {
      hint,
    });
  const listed = listedAddress(text, undefined, hint);
  if (listed.address.startsWith(`${own}/`))
    throw new AppError('E_USAGE', `${own} is the address of this host`, { hint: 'Choose one that no machine has.' });
  const later = [`add the virtual address ${listed.address} on ${listed.interface}, which follows the master`];
  return { group: only.name, listed, steps: [], later };
}

interface NewCluster {
  readonly authority: Authority;
  readonly address: string;
  readonly groups: readonly PlannedGroup[];
  readonly borrowed: BorrowedFiles;
  readonly dataDir: string | undefined;
}

async function planFile(host: Host, { authority, address, groups, borrowed, dataDir }: NewCluster): Promise<HostFile> {
  await requireFree(isHostName(address) ? '0.0.0.0' : address, [RESP_PORT, HTTP_PORT]);
  const tls = await host.planCertificates(authority, address);
  const secret = host.plan('secret', host.read('secret') ?? `${generatePassword()}\n`, 'monitor');
  const monitor = { address, peers: [address], secret_file: secret, tls: { ...tls, plaintext: 'accept' } };
  const text = new ConfigText(TEMPLATE).set(['monitor'], monitor).set(['groups'], []);
  if (dataDir !== undefined) text.set(['monitor', 'data_dir'], resolve(dataDir));
  for (const [index, { name, server, passwordFile }] of groups.entries()) {
    const auth = passwordFile === null ? {} : { auth: { password_file: passwordFile } };
    const servers = [serverText(address, server.port, server.engine)];
    text
      .set(['groups', index], { name, engine: server.engine, servers, ...auth })
      .setAll(['groups', index], server.keys);
    if (server.tls === undefined) continue;
    const verify = (await server.tls.isValidFor(address)) ? {} : { verify: false };
    text.set(['groups', index, 'tls'], { ...borrowed.placeAll(server.tls.files), ...verify });
  }
  return host.planConfig(text, authority);
}

/** Throws AppError E_SETUP if this host has joined a cluster, or has been configured by hand. */
async function authorityOf(host: Host): Promise<Authority> {
  if (host.own === null) return newAuthority(host);
  if (host.own.config.peers.length === 0) return readAuthority(host.own);
  throw new AppError('E_SETUP', `this host belongs to a cluster already: see ${host.file}`, {
    hint: 'Nothing was changed. To add a host, run: ts invite',
  });
}

interface PlannedGroup extends Preparation {
  readonly name: string;
  readonly server: LocalServer;
  readonly passwordFile: string | null;
}

async function planGroups(host: Host, options: SetupOptions, address: string): Promise<readonly PlannedGroup[]> {
  const { own, directory } = host;
  const writtenFor = ({ engine, port }: LocalServer) =>
    own?.config.groups.find((group) => group.engine === engine && localPortOf(group, address) === port);
  const servers = (await host.findServers()).filter((server) =>
    own === null ? (options.engine ?? server.engine) === server.engine : writtenFor(server) !== undefined,
  );
  requireServers(servers, options.group);
  const groups: PlannedGroup[] = [];
  for (const server of servers) {
    const isOnlyOfEngine = servers.filter(({ engine }) => engine === server.engine).length === 1;
    const label = isOnlyOfEngine ? server.engine : `${server.engine}-${server.port}`;
    const name = writtenFor(server)?.name ?? options.group ?? (servers.length === 1 ? 'main' : label);
    const newPassword =
      writtenFor(server)?.auth?.password ?? host.read(`${label}-password`)?.trim() ?? generatePassword();
    const hasVirtualAddress = options.virtualAddress !== undefined;
    const request = { address, directory, currentPassword: host.currentPassword, hasVirtualAddress, newPassword };
    const { password, ...preparation } = await server.planMaster(request);
    const isNew = password !== null && own === null;
    const passwordFile = isNew ? host.plan(`${label}-password`, `${password}\n`, 'monitor') : null;
    groups.push({ ...preparation, name, server, passwordFile: passwordFile ?? writtenFor(server)?.auth?.file ?? null });
  }
  return groups;
}

function requireServers(servers: readonly LocalServer[], group: string | undefined): void {
  if (servers.length === 0) {
    throw new AppError('E_SETUP', 'found no running Redis, Valkey or PostgreSQL server on this host', {
      hint: 'Nothing was changed. Install and start one, for example with apt install redis-server. If its configuration file is in an unusual place, add --server-config.',
    });
  }
  if (group === undefined) return;
  if (valueOf(plainName, group) === null) throw new AppError('E_USAGE', `--group must be ${plainName.form}`);
  if (servers.length === 1) return;
  throw new AppError(
    'E_USAGE',
    `--group names one group, but this host has ${servers.map(({ title }) => title).join(' and ')}`,
    {
      hint: 'Select one server with --engine or --server-config, or omit --group.',
    },
  );
}
