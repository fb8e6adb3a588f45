import type { GroupSnapshot } from '../../../../sentinel/index.js';
import { joinAddress } from '../../../platform/endpoint/host-port.js';
import {
  array,
  bulk,
  error,
  integer,
  NOT_AN_INTEGER,
  readInteger,
  status,
  type Reply,
} from '../../../net/resp-codec/reply.js';
import type { Subcommand } from '../context/container.js';
import type { Call, Context } from '../context/context.js';
import { NO_SUCH_MASTER } from '../views/group-lookup.js';

/** SENTINEL subcommands about what the monitors agree on. */
export const SENTINEL_QUORUM: readonly Subcommand[] = [
  {
    name: 'ckquorum',
    arity: 3,
    need: 'reading',
    help: ['<master-name>', 'Check whether the quorum and the majority for a failover can be reached.'],
    run: checkQuorum,
  },
  {
    name: 'is-master-down-by-addr',
    arity: 6,
    need: 'right',
    help: ['<ip> <port> <current-epoch> <runid>', 'Tell whether the master at ip:port is down for this monitor.'],
    run: isMasterDown,
  },
];

function checkQuorum({ args, context }: Call): Reply {
  const snapshot = context.supervisor.snapshot(args[2] ?? '');
  if (snapshot === undefined) return NO_SUCH_MASTER;
  const usable = snapshot.monitors.filter((monitor) => monitor.isLive && monitor.muted === null).length;
  const problems = quorumProblems(snapshot, usable);
  if (problems.length === 0) {
    return status(`OK ${usable} usable Sentinels. Quorum and failover authorization can be reached`);
  }
  return error(`NOQUORUM ${usable} usable Sentinels. ${problems.join('. ')}`);
}

function quorumProblems({ quorum, majority }: GroupSnapshot, usable: number): string[] {
  return [
    ...(usable < quorum ? ['Not enough available Sentinels to reach the specified quorum for this master'] : []),
    ...(usable < majority ? ['Not enough available Sentinels to reach the majority and authorize a failover'] : []),
  ];
}

/** A genuine Sentinel is told whether this monitor finds the master down, but never gets its vote. */
function isMasterDown({ args, context }: Call): Reply {
  const [, , host = '', portText = '', epochText = ''] = args;
  const port = readInteger(portText);
  if (port === null || readInteger(epochText) === null) return NOT_AN_INTEGER;
  const isDown = isSdownAt(context, joinAddress(host, port));
  return array([integer(isDown ? 1 : 0), bulk('*'), integer(0)]);
}

function isSdownAt({ supervisor, sentinelState }: Context, address: string): boolean {
  for (const group of supervisor.groupNames()) {
    const snapshot = supervisor.snapshot(group);
    if (snapshot?.master?.toLowerCase() !== address.toLowerCase()) continue;
    const master = snapshot.servers.find((server) => server.server === snapshot.master);
    return master?.isSdown === true && !sentinelState.tiltSinceMs.has(group);
  }
  return false;
}
