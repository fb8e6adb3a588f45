// `ts add server`: makes a list the servers of a group, with the first as master. A new order is one request, whereas
// other members need an operation.

import { isAt } from '../../api/find-server.js';
import { isWatched, type GroupDocument } from '../../api/group.js';
import type { ServerDocument } from '../../api/server.js';
import { joinAddress, parseAddress } from '../../platform/endpoint/host-port.js';
import { AppError, EXIT, toError } from '../../platform/errors.js';
import { fetchGroup, previewOrder, requestOrder, resolveGroup } from '../client/requests.js';
import { listMonitors, withMonitor } from '../client/session.js';
import { withConsent } from '../terminal/confirm.js';
import type { Io } from '../terminal/io.js';
import { renderDone } from '../terminal/json-output.js';
import { readTimeoutMs } from '../terminal/timeout.js';
import { runOperation, type OperationOptions } from './operations/follow.js';

export async function setServers(io: Io, options: OperationOptions, servers: readonly string[]): Promise<number> {
  for (const address of servers) parseAddress(address);
  readTimeoutMs(options.timeout);
  const unformed = new AppError('E_NOT_MEMBER', 'this monitor has no group state yet');
  const member = await withMonitor(io, options, async (client) => {
    const group = await fetchGroup(client, await resolveGroup(client, options.group));
    // A host that has yet to join knows only its own file, so the next monitor is asked.
    if (group.last_changed_at === null && !group.has_quorum) throw unformed;
    return { group, monitor: joinAddress(client.monitor.host, client.monitor.port) };
  }).catch((error: unknown) => (error === unformed ? null : Promise.reject(toError(error))));
  if (member === null) return setOrder(io, servers, options);
  const { group, monitor } = member;
  const asked = { ...options, monitor: [...new Set([monitor, ...(await listMonitors(io, options))])] };
  const isListed = (server: ServerDocument): boolean => servers.some((address) => isAt(address, server));
  const isSame = group.servers.length === servers.length && group.servers.every(isListed);
  if (isSame || isWatched(group)) return setOrder(io, servers, asked);
  return runOperation(io, asked, { kind: 'set-servers', servers });
}

/** Reorders the present servers. The first becomes master. */
export async function setOrder(io: Io, order: readonly string[], options: OperationOptions): Promise<number> {
  const text = await withMonitor(io, options, async (client) => {
    const name = await resolveGroup(client, options.group);
    const sending =
      options.dryRun === true
        ? previewOrder(client, name, order)
        : withConsent(io, options.yes, (yes) => requestOrder(client, name, { order, yes }));
    return sending.catch(async (refusal: unknown) => {
      if (!(refusal instanceof AppError) || refusal.code !== 'E_NOT_ELIGIBLE') throw refusal;
      throw withSyncAdvice(await fetchGroup(client, name), order, refusal);
    });
  });
  io.stdout.write(renderDone(text, options));
  return EXIT.ok;
}

function withSyncAdvice({ servers }: GroupDocument, [first = '']: readonly string[], refusal: AppError): AppError {
  const server = servers.find((each) => isAt(first, each));
  if (server?.evidence.some((each) => each.is_syncing) !== true) return refusal;
  return new AppError(refusal.code, refusal.message, {
    hint: `${server.server} is still syncing from the master: wait until \`ts show server\` reports it as ok, then repeat the command.`,
    cause: refusal,
  });
}
