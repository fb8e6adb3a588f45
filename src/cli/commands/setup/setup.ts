// `ts setup`: creates a cluster of one host around its servers, and invites the others. With a list of hosts, it is the one
// command for all of them, and joins the cluster if there is one. A repeated command does only what remains.

import { resolve } from 'node:path';
import type { HostFile } from '../../../config/load.js';
import type { Preparation } from '../../../engines/contract/setup.js';
import { HTTP_PORT, isHostName, RESP_PORT } from '../../../platform/endpoint/host-port.js';
import { AppError, EXIT } from '../../../platform/errors.js';
import { printableLines } from '../../../platform/values/printable.js';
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
import { issue, localMonitorOf, readTerms, type InviteOptions, type Terms } from './invite.js';
import { joinWith } from './join.js';
import { awaitRole, hostsToInvite, lookAtOthers, readList, type HostList, type ListOptions } from './listed-hosts.js';
import { awaitMember, completeMember, memberFile, type Run } from './member.js';
import { chooseAddress, requireFree } from './network.js';
import { withPatroni } from './patroni.js';
import { Progress } from './progress.js';
import {
  AUTHORITIES_NAME,
  clientAdvice,
  issuedFilesOf,
  planServerCertificates,
  requireTlsPossible,
} from './server-certificates.js';
import { resumed, takeOver } from './takeover.js';

type SetupOptions = HostOptions &
  InviteOptions &
  ListOptions &
  Readonly<Record<'engine' | 'virtualAddress' | 'from', string | undefined>> &
  Readonly<Record<'withoutServer' | 'replaceData', boolean | undefined>>;

export async function setUp(io: Io, given: SetupOptions, hosts: readonly string[]): Promise<number> {
  const options = hosts.length === 0 ? withPatroni(given) : given;
  const terms = readTerms(options, 2);
  const host = new Host(io, options, 'setup');
  const run = { io, host, progress: new Progress(io, options) };
  if (options.from !== undefined && hosts.length > 0)
    throw new AppError('E_USAGE', '--from takes the hosts from its file', { hint: 'Omit the list of hosts.' });
  requireTlsPossible(host, given);
  if (options.from !== undefined && (host.own === null || resumed(host) !== null)) return takeOver(run, options);
  const list = hosts.length === 0 ? null : await readList(host, options, hosts, terms.chosen);
  const wish = { options, terms, list };
  if (host.own !== null && list !== null) await lookAtOthers(run, list);
  const member = await memberFile(run);
  if (member !== null) return repeat(run, wish, member);
  const role = list === null ? 'create' : await awaitRole(run, options, list);
  if (role === 'create') return create(run, wish);
  if (role !== 'later') return joinWith(run, { ...options, arbiter: options.withoutServer, mayLackServer: true }, role);
  await run.progress.confirm('Once this host has been invited, this will:', ['join the cluster']);
  return run.progress.finishDryRun();
}

interface Wish {
  readonly options: SetupOptions;
  readonly terms: Terms;
  readonly list: HostList | null;
}

async function create(run: Run, wish: Wish): Promise<number> {
  const [{ io, host, progress }, { options, list }] = [run, wish];
  const authority = await authorityOf(host);
  if (options.tls === true && options.withoutServer === true)
    throw new AppError('E_USAGE', '--tls needs a server on the first host', { hint: 'Omit --without-server there.' });
  const address = host.own?.config.address ?? list?.self ?? (await chooseAddress(io, options.address));
  const groups = options.withoutServer === true ? [] : await planGroups(host, options, address);
  const names = groups.map(({ name }) => name);
  const virtual = planAddress(options.virtualAddress, names, address);
  const addresses = virtual === null ? [] : [virtual.listed.address];
  await planServerCertificates(host, { authority, address, addresses, trusted: authority.cert }, groups);
  const borrowed = new BorrowedFiles(host, 'server');
  const file = host.own ?? (await planFile(host, { authority, address, groups, borrowed, dataDir: options.dataDir }));
  const unverified = file.config.groups
    .filter(
      ({ name, tls }) => tls?.isVerified === false && groups.some((each) => each.name === name && each.server.tls),
    )
    .map(({ name }) => `Check: the certificate of ${name} is not valid for ${address}, so tls.verify is off`);
  const checks = [...unverified, ...borrowed.checks()];
  const plan = host.prepare([...groups, { steps: [], later: virtual?.later ?? [], checks }]);
  const found = groups.map(({ name, server }) => `${server.title} as the group ${name}`).join(' and ') || 'no group';
  if (!(await progress.apply(`To create a cluster at ${address}, with ${found}, this will:`, plan, file, names)))
    return progress.finishDryRun();
  const passwords = groups.flatMap(({ server, passwordFile }) =>
    server.engine === 'redis' && passwordFile !== null ? `The password of ${server.title} is in ${passwordFile}.` : [],
  );
  const next =
    groups.length === 0
      ? ['When all hosts have joined, add what they run as a group: see docs/guides/configuration.md']
      : [];
  return conclude(run, wish, { file, virtual, notes: [...passwords, ...(await clientAdvice(file)), ...next] });
}

/** On a host that is a member already. */
async function repeat(run: Run, wish: Wish, file: HostFile): Promise<number> {
  const { group, virtualAddress } = wish.options;
  const names = file.config.groups.map(({ name }) => name);
  if (group !== undefined && !names.includes(group)) {
    throw new AppError('E_SETUP', `this host belongs to a cluster already, which was set up without ${group}`, {
      hint: 'Nothing was changed. To add a group, see docs/guides/configuration.md',
    });
  }
  const wanted = planAddress(virtualAddress, group === undefined ? names : [group], file.config.address);
  const change = wanted && { ...localMonitorOf(file), group: wanted.group, dryRun: true };
  // A stopped monitor cannot tell, and adding an address twice does no harm.
  const preview = wanted && change && (await claimAddress(run.io, change, wanted.listed).catch(() => null));
  const virtual = preview?.result.changes.length === 0 ? null : wanted;
  if (!(await completeMember(run, file, virtual?.later))) return run.progress.finishDryRun();
  return conclude(run, wish, { file, virtual, notes: [] });
}

interface Member {
  readonly file: HostFile;
  readonly virtual: ReturnType<typeof planAddress>;
  readonly notes: readonly string[];
}

/** Adds the virtual address, and invites the hosts that are missing. */
async function conclude(run: Run, { terms, list }: Wish, { file, virtual, notes }: Member): Promise<number> {
  const { io, progress } = run;
  const others = list === null ? [] : await lookAtOthers(run, list);
  const { hosts, lines } = await awaitMember(run, file);
  const change = { ...localMonitorOf(file), group: virtual?.group, reason: 'ts setup' };
  const claim = virtual && (await claimAddress(io, change, virtual.listed));
  if (claim !== null) progress.say(printableLines(claim.outcome));
  const invited = list === null ? [] : hostsToInvite(list, others, hosts);
  const finish = (last: readonly string[], more: object) => {
    const code = progress.finish([...lines, ...notes, ...last].join('\n'), { hosts, ...more });
    return claim?.isWorking === false ? EXIT.degraded : code;
  };
  if (invited.length > 0) {
    await issue(io, file, { ...terms, hosts: invited.length });
    progress.record(`invite ${invited.join(', ')}`);
    return finish([`Within ${terms.expires}, the same command lets ${invited.join(', ')} join.`], { invited });
  }
  if (list !== null || hosts.length > 1) return finish([], {});
  const { text, ...issued } = await issue(io, file, terms);
  return finish([text], issued);
}

/** @throws AppError E_USAGE */
function planAddress(text: string | undefined, [only, second]: readonly string[], own: string) {
  if (text === undefined) return null;
  const hint = 'Nothing was changed. Omit --virtual-address, and afterwards run: ts add address ADDRESS';
  if (only === undefined || second !== undefined)
    throw new AppError('E_USAGE', 'a virtual address belongs to one group, but this host has none or several', {
      hint,
    });
  const listed = listedAddress(text, undefined, hint);
  if (listed.address.startsWith(`${own}/`))
    throw new AppError('E_USAGE', `${own} is the address of this host`, { hint: 'Choose one that no machine has.' });
  const later = [`add the virtual address ${listed.address} on ${listed.interface}, which follows the master`];
  return { group: only, listed, later };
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
  for (const [index, { name, server, passwordFile, keyOwner }] of groups.entries()) {
    const auth = passwordFile === null ? {} : { auth: { password_file: passwordFile } };
    const servers = [serverText(address, server.port, server.engine)];
    text
      .setAll(['monitor'], server.predecessor?.monitorKeys(name) ?? {})
      .set(['groups', index], { name, engine: server.engine, servers, ...auth })
      .setAll(['groups', index], server.keys);
    if (keyOwner !== undefined)
      text.set(['groups', index, 'tls'], { ca_file: host.path(AUTHORITIES_NAME), managed: true });
    if (server.tls === undefined || keyOwner !== undefined) continue;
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
    hint: 'Nothing was changed. Its join is incomplete, or it has been removed. Run ts invite on a member, and ts join here.',
  });
}

interface PlannedGroup extends Preparation {
  readonly name: string;
  readonly server: LocalServer;
  readonly passwordFile: string | null;
}

async function planGroups(host: Host, options: SetupOptions, address: string): Promise<readonly PlannedGroup[]> {
  const { own } = host;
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
    const isIssued = own === null ? options.tls === true : writtenFor(server)?.tls?.managedCaFile !== undefined;
    const issued = isIssued ? issuedFilesOf(host.path(AUTHORITIES_NAME), name) : undefined;
    const request = { ...host.request(address), issued, hasVirtualAddress, newPassword };
    const { password, groupKeys, ...preparation } = await server.planMaster(request);
    const isNew = password !== null && own === null;
    const passwordFile = isNew ? host.plan(`${label}-password`, `${password}\n`, 'monitor') : null;
    const keyed = { ...server, keys: { ...server.keys, ...groupKeys } };
    groups.push({
      ...preparation,
      name,
      server: keyed,
      passwordFile: passwordFile ?? writtenFor(server)?.auth?.file ?? null,
    });
  }
  return groups;
}

function requireServers(servers: readonly LocalServer[], group: string | undefined): void {
  if (servers.length === 0) {
    throw new AppError('E_SETUP', 'found no running Redis, Valkey or PostgreSQL server on this host', {
      hint: 'Nothing was changed. Install and start one, for example with apt install redis-server. If its configuration file is in an unusual place, add --server-config. For any other service, add --without-server.',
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
