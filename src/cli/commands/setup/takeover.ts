// `ts setup --from`, and the `ts join` that follows it: each replaces the Sentinel of this host with a monitor. All hosts
// are members from the start, and the groups form when the last monitor runs: docs/internals/adr/0088-takeover.md

import { parse } from 'yaml';
import type { GroupConfig, MonitorConfig } from '../../../config/config.js';
import type { HostFile } from '../../../config/load.js';
import { isWildcard, readDeployment, type Deployment } from '../../../config/sentinel-conf/deployment.js';
import { takeoverSource } from '../../../config/takeover.js';
import { examineGroup, isFailingOver, planLocalServer, refusal } from '../../../engines/redis/setup/sentinel-group.js';
import { joinAddress, splitAddress } from '../../../platform/endpoint/host-port.js';
import { boundAddress } from '../../../platform/endpoint/resolver.js';
import { AppError } from '../../../platform/errors.js';
import { undoSteps, type Step } from '../../../platform/files/steps.js';
import { printable } from '../../../platform/values/printable.js';
import type { Io } from '../../terminal/io.js';
import { Host, isService, newAuthority } from './host.js';
import { issue, localMonitorOf, readTerms, type InviteOptions } from './invite.js';
import type { Inviter } from './inviter.js';
import { requireFree, whileListening } from './network.js';
import { Progress, systemctl } from './progress.js';
import {
  planFirstFiles,
  planFurtherFiles,
  running,
  type SentinelFiles,
  type SentinelOptions,
} from './sentinel-files.js';
import { stopStep } from './sentinel-unit.js';

type TakeoverOptions = SentinelOptions &
  InviteOptions &
  Readonly<Record<'engine' | 'virtualAddress', string | undefined>>;

export async function takeOver(io: Io, options: TakeoverOptions): Promise<number> {
  if ([options.group, options.engine, options.serverConfig, options.passwordFile].some((each) => each !== undefined)) {
    const hint = 'Omit --group, --engine, --server-config and --password-file.';
    throw new AppError('E_USAGE', '--from takes the groups, servers and passwords from its file', { hint });
  }
  if (options.virtualAddress !== undefined) {
    const hint = 'When all Sentinels have been replaced, run: ts add address ADDRESS';
    throw new AppError('E_USAGE', '--virtual-address cannot be used with --from', { hint });
  }
  const host = new Host(io, options, 'setup');
  const progress = new Progress(io, options, host.file);
  if (host.own !== null && takeoverSource(host.own.data) === null)
    throw refusal(`this host belongs to a cluster already: see ${host.file}`, 'To add a host, run: ts invite');
  const files = resumed(host) ?? (await planFirstFiles(host, options, await newAuthority(host)));
  const { file, differences } = files;
  const terms = readTerms(options, file.config.peers.length);
  const remaining = await replaceSentinel(host, progress, files);
  if (remaining === null) return progress.finish('Nothing was changed.', { differences });
  if (remaining.length === 0) return progress.finish(outcomeText(io, file, remaining), { differences, remaining });
  const { address, token, command } = await issue(io, file, terms);
  const advice = `Within ${terms.expires}, run this on each of these hosts. Keep it private: it gives access to all data.`;
  const text = `${outcomeText(io, file, remaining)}\n${advice}\n\n  ${command}\n`;
  return progress.finish(text, { differences, remaining, address, token, command });
}

export interface Joiner {
  readonly host: Host;
  readonly progress: Progress;
  readonly inviter: Inviter;
}

/** Null, and nothing is changed, unless the cluster is replacing Sentinel. */
export async function joinTakeover(io: Io, options: SentinelOptions, joiner: Joiner): Promise<number | null> {
  const { host, progress, inviter } = joiner;
  const files = host.own === null ? await invited(options, joiner) : resumed(host);
  if (files === null) return null;
  const { file, differences } = files;
  const reserve = async () => (host.own === null ? inviter.reserve(file.config.address) : undefined);
  const remaining = await replaceSentinel(host, progress, files, reserve);
  if (remaining === null) return progress.finish('Nothing was changed.', { differences });
  // The host has joined, whatever has become of the invitation.
  await inviter.finish(file.config.address).catch(() => undefined);
  const advice = remaining.length === 0 ? '' : '\nRun the same command on each of these hosts now.';
  return progress.finish(outcomeText(io, file, remaining) + advice, { differences, remaining });
}

/** The files of an earlier run. */
function resumed({ own }: Host): SentinelFiles | null {
  return own === null || takeoverSource(own.data) === null ? null : { file: own, differences: [] };
}

async function invited(options: SentinelOptions, { host, inviter }: Joiner): Promise<SentinelFiles | null> {
  const { content, members } = await inviter.offer();
  if (takeoverSource(parse(content.config)) === null || Object.keys(members.servers).length > 0) {
    if (options.from === undefined) return null;
    throw refusal('the cluster is not replacing Sentinel', 'Stop the Sentinel of this host, and join without --from.');
  }
  const files = await planFurtherFiles(host, options, content);
  const { config } = files.file;
  const { address, httpPort } = config;
  const closed = await whileListening(listenerOf(config), [httpPort], () => inviter.closedPorts(address, [httpPort]));
  if (closed[0] === undefined) return files;
  throw new AppError(
    'E_UNREACHABLE',
    `the inviting host cannot reach ${joinAddress(address, httpPort)}: ${closed[0].reason}`,
    {
      hint: `Nothing was changed. Open the TCP port ${httpPort} between all hosts, and repeat the command.`,
    },
  );
}

function listenerOf(config: MonitorConfig): string {
  return boundAddress(config) ?? config.listen ?? '0.0.0.0';
}

/** Returns the hosts that have no monitor yet; null after a dry run. */
async function replaceSentinel(
  host: Host,
  progress: Progress,
  files: SentinelFiles,
  onConfirmed?: () => Promise<void>,
): Promise<readonly string[] | null> {
  const { file, differences } = files;
  const { config } = file;
  const from = takeoverSource(file.data) ?? '';
  const { conf } = await readDeployment(from);
  if (host.own === null) await requireFree(listenerOf(config), [config.httpPort]);
  const isReplaced = (await running([joinAddress(boundAddress(config) ?? '127.0.0.1', config.httpPort)])).length > 0;
  const address = { host: conf.bind.find((each) => !isWildcard(each)) ?? 'localhost', port: config.respPort };
  const stop = isReplaced ? null : await stopStep({ file: from, address, isService: isService(host.file) }, progress);
  const examine = () => Promise.all(config.groups.map((group) => examineAtRest(group, config, conf)));
  const examined = await examine();
  const preparations = await Promise.all(
    examined.flatMap(({ group, servers }) =>
      servers
        .filter(({ server }) => splitAddress(server).host === config.address)
        .map((server) => planLocalServer(group, server, host.directory)),
    ),
  );
  // The operator may have taken a while to confirm.
  const stopping: readonly Step[] = stop === null ? [] : [{ ...stop, apply: () => examine().then(() => stop.apply()) }];
  const plan = host.prepare([...preparations, { steps: stopping, later: [] }]);
  if (differences.length > 0)
    progress.say([`Differences from ${from}:`, ...differences.map((each) => `  ${printable(each)}`)].join('\n'));
  const groups = config.groups.map(({ name, servers }) => `${name} (${servers.join(', ')})`).join(' and ');
  const heading = `To replace the Sentinel at ${config.monitor}, with ${groups}, this will:`;
  if (!(await progress.apply(heading, plan, onConfirmed))) return null;
  await startMonitor(progress, file, stop === null ? [] : plan.steps);
  const hosts = config.peers.map((peer) => joinAddress(splitAddress(peer).host, config.httpPort));
  const moved = await running(hosts);
  const remaining = hosts.filter((each) => !moved.includes(each)).map((each) => splitAddress(each).host);
  for (const { group, servers } of remaining.length === 0 ? examined : []) {
    const { host: master } = splitAddress(servers[0]?.server ?? '');
    await progress.awaitServer(localMonitorOf(file), { group: group.name, address: master });
  }
  return remaining;
}

/** @throws AppError E_SETUP */
async function examineAtRest(group: GroupConfig, config: MonitorConfig, conf: Deployment['conf']) {
  const { user = null, password = conf.password } = conf.peerAuth;
  const logins = [
    { user, password },
    { user: null, password: null },
  ];
  const access = { logins, tls: conf.tls.port === 0 ? null : group.tls };
  const sentinels = await running([config.monitor, ...config.peers]);
  if ((await Promise.all(sentinels.map((each) => isFailingOver(each, group.name, access)))).includes(true))
    throw refusal(
      `Sentinel is replacing the master of ${group.name}`,
      'Repeat the command once it has a working master.',
    );
  const monitors = await running(config.peers.map((peer) => joinAddress(splitAddress(peer).host, config.httpPort)));
  return { group, servers: await examineGroup(group, await running(group.servers), monitors.length > 0) };
}

/** Undoes the steps if the monitor does not start, so that no server starts fenced under Sentinel. */
async function startMonitor(progress: Progress, file: HostFile, steps: readonly Step[]): Promise<void> {
  await progress.startMonitor(localMonitorOf(file), file.config.groups[0]?.name ?? '').catch(async (cause: unknown) => {
    if (steps.length > 0 && isService(file.path))
      await systemctl('disable', '--now', 'quorated').then(() => undoSteps(steps));
    throw cause;
  });
}

function outcomeText(io: Io, { config: { address, peers } }: HostFile, remaining: readonly string[]): string {
  if (remaining.length === 0)
    return `\nQuorate has taken over on all ${peers.length + 1} hosts. See: ${io.programName ?? 'ts'} status`;
  const mayFailOver = 2 * remaining.length > peers.length + 1;
  const risk = mayFailOver ? 'remains in charge' : 'can no longer fail over, and Quorate cannot yet';
  return `\nThe monitor of ${address} answers clients. Sentinel still runs on ${remaining.join(', ')}; it ${risk}.`;
}
