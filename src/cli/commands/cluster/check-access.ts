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
import { engineOf } from '../../../engines/registry.js';
import { AppError } from '../../../platform/errors.js';
import { systemTimers } from '../../../platform/timers.js';
import type { ShowOptions } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import { styleOf } from '../../terminal/style.js';
import { groupsNamed } from '../host/local-config.js';
import { readRunningConfig } from '../host/running-config.js';
import { exitCodeOf, renderResults } from './check-result.js';
import { evaluateAccess } from './evaluate-access.js';
import { withAddresses } from '../host/with-addresses.js';
import type { Caller } from '../../../engines/contract/engine-kind.js';

const RESPONSE_TIMEOUT_MS = 3000;

export async function checkAccess(io: Io, text: string, options: ShowOptions): Promise<number> {
  const config = await readRunningConfig(io, options);
  const group = onlyGroup(groupsNamed(config.groups, options.group));
  const kind = engineOf(group.engine);
  if (group.isActiveActive === true || (kind.elects === 'monitors' && !kind.hasData)) {
    const hint = 'Test the address with a client for that service.';
    throw new AppError('E_USAGE', `this check does not support the ${group.engine} engine`, {
      hint,
    });
  }
  const { host, port } = readGiven(text, group);
  const address = serverId(joinAddress(host, port));
  const found = await lookup(host, { all: true }).catch(() => []);
  const [answers, direct] = await withAddresses(config, (resolver) => {
    const localAddress = sourceFor(found[0]?.address ?? host, resolver.localAddress() ?? config.address);
    return Promise.all([
      Promise.all(group.servers.map(() => probe(group, address, { resolver, localAddress }))),
      Promise.all(group.servers.map(async (server) => [server, await probe(group, server, { resolver })] as const)),
    ]);
  });
  const resolved = found.map((each) => joinAddress(each.address, port));
  const results = evaluateAccess({ address, resolved, answers, servers: new Map(direct) });
  io.stdout.write(options.json === true ? renderJson({ results }) : renderResults(results, styleOf(io, options)));
  return exitCodeOf(results);
}

function onlyGroup(groups: readonly GroupConfig[]): GroupConfig {
  const [group, ...others] = groups;
  if (group !== undefined && others.length === 0) return group;
  const names = groups.map(({ name }) => name).join(', ');
  throw new AppError('E_USAGE', 'there are several groups', { hint: `Select one with --group: ${names}.` });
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
