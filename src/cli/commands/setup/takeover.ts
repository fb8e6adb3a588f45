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
import type { Step } from '../../../platform/files/steps.js';
import { printable } from '../../../platform/values/printable.js';
import type { Io } from '../../terminal/io.js';
import { isService, newAuthority, type Host } from './host.js';
import { issue, localMonitorOf, readTerms, type InviteOptions } from './invite.js';
import type { Inviter } from './inviter.js';
import type { Run } from './member.js';
import { requireFree, whileListening } from './network.js';
import type { Progress } from './progress.js';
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

export async function takeOver({ io, host, progress }: Run, options: TakeoverOptions): Promise<number> {
  if ([options.group, options.engine, options.serverConfig, options.passwordFile].some((each) => each !== undefined)) {
    const hint = 'Omit --group, --engine, --server-config and --password-file.';
    throw new AppError('E_USAGE', '--from takes the groups, servers and passwords from its file', { hint });
  }
  if (options.virtualAddress !== undefined) {
    const hint = 'When all Sentinels have been replaced, run: ts add address ADDRESS';
    throw new AppError('E_USAGE', '--virtual-address cannot be used with --from', { hint });
  }
  const files = resumed(host) ?? (await planFirstFiles(host, options, await newAuthority(host)));
  const { file, differences } = files;
  const terms = readTerms(options, file.config.peers.length);
  const remaining = await replaceSentinel(host, progress, files);
  if (remaining === null) return progress.finishDryRun({ differences });
  if (remaining.length === 0) return progress.finish(outcomeText(io, file, remaining), { differences, remaining });
  const { text, ...issued } = await issue(io, file, terms);
  return progress.finish(`${outcomeText(io, file, remaining)}\n${text}`, { differences, remaining, ...issued });
}

/** The files of an earlier run; null unless that has begun a takeover which has not ended. */
export function resumed({ own }: Host): SentinelFiles | null {
  return own === null || takeoverSource(own.data) === null ? null : { file: own, differences: [] };
}

/** The address of the Sentinel that `--from` names; null if that is not known before the invitation is. */
export async function sentinelAddress({ from, address }: SentinelOptions): Promise<string | null> {
  if (from === undefined || address !== undefined) return null;
  return readDeployment(from).then(
    ({ self }) => splitAddress(self).host,
    () => null,
  );
}

/** Null, and nothing is changed, unless the cluster is replacing Sentinel. */
export async function joinTakeover(run: Run, options: SentinelOptions, inviter: Inviter): Promise<number | null> {
  const files = await invited(run.host, options, inviter);
  return files === null ? null : continueTakeover(run, files, inviter);
}

/** `inviter` is absent if an earlier run has written the files. Returns the exit code. */
export async function continueTakeover({ io, host, progress }: Run, files: SentinelFiles, inviter?: Inviter) {
  const { file, differences } = files;
  const remaining = await replaceSentinel(host, progress, files);
  if (remaining === null) return progress.finishDryRun({ differences });
  await inviter?.finish();
  const advice = remaining.length === 0 ? '' : '\nRun the same command on each of these hosts now.';
  return progress.finish(outcomeText(io, file, remaining) + advice, { differences, remaining });
}

async function invited(host: Host, options: SentinelOptions, inviter: Inviter): Promise<SentinelFiles | null> {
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
  if (!(await progress.apply(heading, plan, file))) return null;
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

function outcomeText(io: Io, { config: { address, peers } }: HostFile, remaining: readonly string[]): string {
  if (remaining.length === 0)
    return `Quorate has taken over on all ${peers.length + 1} hosts. See: ${io.programName ?? 'ts'} status`;
  const mayFailOver = 2 * remaining.length > peers.length + 1;
  const risk = mayFailOver ? 'remains in charge' : 'can no longer fail over, and Quorate cannot yet';
  return `The monitor of ${address} answers clients. Sentinel still runs on ${remaining.join(', ')}; it ${risk}.`;
}
