// `ts check access`: probes an address as a client would, and each server directly for comparison.

import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { serverId, type ProbeResult, type ServerId } from '../../../../sentinel/index.js';
import type { GroupConfig } from '../../../config/config.js';
import {
  isLoopback,
  joinAddress,
  readAddress,
  splitAddress,
  splitGiven,
  type Address,
} from '../../../platform/endpoint/host-port.js';
import { isOwnAddress, ownInterfaces } from '../../../platform/endpoint/own-address.js';
import { portState } from '../../../engines/http/web-client.js';
import { engineOf } from '../../../engines/registry.js';
import { AppError } from '../../../platform/errors.js';
import { systemTimers } from '../../../platform/timers.js';
import { fetchGroups } from '../../client/requests.js';
import { withMonitor, type ShowOptions } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import { styleOf } from '../../terminal/style.js';
import { groupsNamed } from '../host/local-config.js';
import { readRunningConfig } from '../host/running-config.js';
import { exitCodeOf, renderResults } from './check-result.js';
import { evaluateAccess, evaluatePort, resultsFor } from './evaluate-access.js';
import { evaluateWebAccess } from './evaluate-web-access.js';
import { RESPONSE_TIMEOUT_MS, visit, type WebTarget } from './web-access.js';
import { withAddresses } from '../host/with-addresses.js';
import type { Caller } from '../../../engines/contract/engine-kind.js';

export async function checkAccess(io: Io, text: string, options: ShowOptions): Promise<number> {
  const config = await readRunningConfig(io, options);
  const group = onlyGroup(groupsNamed(config.groups, options.group));
  const kind = engineOf(group.engine);
  const isApplication = kind.elects === 'monitors' && !kind.hasData;
  const isWeb = isApplication || group.engine === 'http';
  if (group.isActiveActive === true && !isWeb) {
    const hint = 'Test the address with a client for that service.';
    throw new AppError('E_USAGE', `this check does not support the ${group.engine} engine`, { hint });
  }
  const url = isWeb ? readUrl(text) : null;
  const isService = group.engine === 'service';
  const isProtocolUnknown = group.engine === 'command' || (isService && url === null);
  const target = url ?? readGiven(text, group);
  const { host, port } = target;
  const address = serverId(joinAddress(host, port));
  const found = await lookup(host, { all: true }).catch(() => []);
  const resolved = found.map((each) => joinAddress(each.address, port));
  const results = await withAddresses(config, async (resolver) => {
    if (isProtocolUnknown) {
      const master = await workingLeader(io, options, group.name);
      const state = await portState({ host, port }, RESPONSE_TIMEOUT_MS, systemTimers);
      return resultsFor({ address, resolved }, group.servers, [evaluatePort(state, master)]);
    }
    if (isWeb) {
      // The standbys of a service respond exactly like its master.
      const leader = isApplication && !isService ? await workingLeader(io, options, group.name) : undefined;
      const verdicts = evaluateWebAccess({ ...(await visit(group, target, resolver)), leader, nowUnixMs: Date.now() });
      return resultsFor({ address, resolved }, group.servers, verdicts);
    }
    const localAddress = sourceFor(found[0]?.address ?? host, resolver.localAddress() ?? config.address);
    const [answers, direct] = await Promise.all([
      Promise.all(group.servers.map(() => probe(group, address, { resolver, localAddress }))),
      Promise.all(group.servers.map(async (server) => [server, await probe(group, server, { resolver })] as const)),
    ]);
    return evaluateAccess({ address, resolved, answers, servers: new Map(direct) });
  });
  io.stdout.write(options.json === true ? renderJson({ results }) : renderResults(results, styleOf(io, options)));
  return exitCodeOf(results);
}

function onlyGroup(groups: readonly GroupConfig[]): GroupConfig {
  const [group, ...others] = groups;
  if (group !== undefined && others.length === 0) return group;
  const names = groups.map(({ name }) => name).join(', ');
  throw new AppError('E_USAGE', 'there are several groups', { hint: `Select one with --group: ${names}.` });
}

function readUrl(text: string): WebTarget | null {
  if (!/^https?:\/\//.test(text) || !URL.canParse(text)) return null;
  const { protocol, hostname, port, pathname, search } = new URL(text);
  const isTls = protocol === 'https:';
  const address = readAddress(`${hostname}:${port || (isTls ? 443 : 80)}`);
  return address && { ...address, isTls, ...(text.split('/').length > 3 && { path: pathname + search }) };
}

/** The port defaults to that of the servers. */
function readGiven(text: string, { servers }: GroupConfig): Address {
  const { host, port } = splitGiven(text);
  const address = readAddress(joinAddress(host, port ?? splitAddress(servers[0] ?? '').port));
  if (address !== null) return address;
  throw new AppError('E_USAGE', `"${text}" is not an address`, {
    hint: 'Specify the host and port that your clients use, for example: ts check access 10.0.0.20:5000',
  });
}

async function workingLeader(io: Io, options: ShowOptions, name: string): Promise<string | null> {
  const [group] = await withMonitor(io, options, (client) => fetchGroups(client, name));
  const isWorking = group?.state === 'ok' || group?.state === 'degraded';
  const leader = isWorking ? group.servers.find(({ role }) => role === 'master') : undefined;
  return leader === undefined ? null : joinAddress(leader.host, leader.port);
}

/** A connection to a local virtual address would use it as the source, but servers admit only the monitor's address. */
function sourceFor(target: string, monitor: string): string | undefined {
  const interfaces = ownInterfaces();
  const isHere = !isLoopback(target) && [target, monitor].every((host) => isOwnAddress(host, interfaces));
  return isHere && isIP(target) === isIP(monitor) ? monitor : undefined;
}

/** Uses the group's password and certificates. */
async function probe(
  group: GroupConfig,
  address: ServerId,
  route: Pick<Caller, 'resolver' | 'localAddress'>,
): Promise<ProbeResult> {
  const engine = engineOf(group.engine).open(group, {
    clientName: 'quorate-check',
    timers: systemTimers,
    ...route,
  });
  const server = engine.attach(address);
  try {
    return await server.probe(RESPONSE_TIMEOUT_MS);
  } finally {
    await server.close();
  }
}
