// Suggests the right command when the monitors reject a server order.

import { joinAddress, parseAddress } from '../../platform/endpoint/host-port.js';
import { AppError } from '../../platform/errors.js';
import type { GroupDocument } from '../../api/group.js';
import type { ServerDocument } from '../../api/server.js';

/**
 * Operators often try to add a server by listing it in the order. Returns null if the group document does not explain
 * the refusal.
 */
export function orderAdvice(group: GroupDocument, given: readonly string[], refusal: AppError): AppError | null {
  const unknown = given.filter((address) => group.servers.every((server) => !isAt(address, server)));
  const missing = group.servers.filter((server) => given.every((address) => !isAt(address, server)));
  if (unknown.length > 0) return unknownServers(group, unknown, missing);
  if (missing.length > 0) return incomplete(given, missing);
  return refusal.code === 'E_NOT_ELIGIBLE' ? stillSyncing(group, given, refusal) : null;
}

function unknownServers(
  { servers }: GroupDocument,
  unknown: readonly string[],
  missing: readonly ServerDocument[],
): AppError {
  const message = `${unknown.join(' and ')} ${unknown.length === 1 ? 'is not a server' : 'are not servers'} of this group`;
  const [next = ''] = unknown;
  const [former] = missing;
  const fail = (hint: string): AppError => new AppError('E_UNKNOWN_SERVER', message, { hint });
  // A host can run only one server per group, so adding this one is not an option.
  if (unknown.some((address) => servers.some(({ host }) => host === parseAddress(address).host))) {
    return fail(`The servers are ${servers.map(({ server }) => server).join(', ')}.`);
  }
  if (former !== undefined && missing.length === 1 && unknown.length === 1) {
    return fail(`To replace ${former.server} with it: ts replace host ${former.server} ${next}`);
  }
  return fail(unknown.map((address) => `To add ${address}: ts add host ${address}`).join('\n'));
}

function incomplete(given: readonly string[], missing: readonly ServerDocument[]): AppError {
  const names = missing.map(({ server }) => server);
  return new AppError(
    'E_MISSING_SERVER',
    `the order must name every server of the group; missing: ${names.join(', ')}`,
    {
      hint: [
        `To set the order: ts add server ${[...given, ...names].join(' ')}`,
        ...names.map((name) => `To remove ${name} from the group: ts remove host ${name}`),
      ].join('\n'),
    },
  );
}

function stillSyncing({ servers }: GroupDocument, [first = '']: readonly string[], refusal: AppError): AppError | null {
  const server = servers.find((each) => isAt(first, each));
  if (server?.evidence.some((each) => each.is_syncing) !== true) return null;
  return new AppError(refusal.code, refusal.message, {
    hint: `${server.server} is still syncing from the master: wait until \`ts show server\` reports it as ok, then repeat the command.`,
    cause: refusal,
  });
}

function isAt(address: string, { host, port }: ServerDocument): boolean {
  const given = parseAddress(address);
  return joinAddress(given.host, given.port ?? port) === joinAddress(host, port);
}
