// The SENTINEL command: master discovery, quorum checks and manual failover. Subcommands that Quorate does not support
// reply with what to use instead.

import {
  array,
  bulk,
  bulks,
  encodeReply,
  map,
  error,
  integer,
  NOT_AN_INTEGER,
  readInteger,
  status,
  OK,
  type Proto,
  type Reply,
} from '../../net/resp-codec/reply.js';
import type { GroupSnapshot } from '../../../sentinel/index.js';
import { afterScan, createGroupScan } from '../../net/client-limits/group-scan.js';
import { errorMessage } from '../../platform/errors.js';
import type { Timers } from '../../platform/timers.js';
import { joinAddress } from '../../platform/endpoint/host-port.js';
import type { CrashPoint } from '../../api/supervisor.js';
import { groupToName, withGroup } from '../../texts/advice.js';
import type { Answer } from '../../texts/refusals.js';
import { container, type Command, type Subcommand, type Call, type Context } from './command.js';
import { CONFIG_SUBCOMMANDS, NO_SUCH_MASTER } from './config-commands.js';
import { wireAddress, runIdOf } from './identity.js';
import { masterFields, peerFields, replicaFields, type Field, type GroupView, type MasterView } from './instances.js';
import { compileGlob } from './glob.js';

const SETTINGS_HINT = 'Use ts config set.';

export const SENTINEL_COMMANDS: readonly Command[] = [
  container('sentinel', [
    {
      name: 'get-master-addr-by-name',
      arity: 3,
      access: 'public',
      help: ['<master-name>', 'Return the ip and port number of the master with that name.'],
      run: masterAddress,
    },
    {
      name: 'master',
      arity: 3,
      access: 'public',
      help: ['<master-name>', 'Show the state and info of the specified master.'],
      run: master,
    },
    {
      name: 'masters',
      arity: 2,
      access: 'public',
      help: ['', 'Show a list of monitored masters and their state.'],
      run: masters,
    },
    {
      name: 'get-primary-addr-by-name',
      arity: 3,
      access: 'public',
      help: ['<master-name>', 'An alias of GET-MASTER-ADDR-BY-NAME.'],
      run: masterAddress,
    },
    { name: 'primary', arity: 3, access: 'public', help: ['<master-name>', 'An alias of MASTER.'], run: master },
    { name: 'primaries', arity: 2, access: 'public', help: ['', 'An alias of MASTERS.'], run: masters },
    { name: 'myid', arity: 2, access: 'public', help: ['', 'Return the ID of this monitor.'], run: myId },
    {
      name: 'replicas',
      arity: 3,
      access: 'public',
      help: ['<master-name>', 'Show a list of replicas for this master and their state.'],
      run: replicas,
    },
    { name: 'slaves', arity: 3, access: 'public', help: ['<master-name>', 'An alias of REPLICAS.'], run: replicas },
    {
      name: 'sentinels',
      arity: 3,
      access: 'public',
      help: ['<master-name>', 'Show a list of the other monitors of this master and their state.'],
      run: sentinels,
    },
    {
      name: 'ckquorum',
      arity: 3,
      access: 'public',
      help: ['<master-name>', 'Check whether the quorum and the majority for a failover can be reached.'],
      run: checkQuorum,
    },
    {
      name: 'is-master-down-by-addr',
      arity: 6,
      access: 'admin',
      help: ['<ip> <port> <current-epoch> <runid>', 'Check whether this monitor considers the master at ip:port down.'],
      run: isMasterDown,
    },
    {
      name: 'failover',
      arity: 3,
      access: 'admin',
      instead: 'ts failover',
      help: ['<master-name>', 'Promote the best replica, and reply when the failover has completed.'],
      run: failover,
    },
    {
      name: 'reset',
      arity: 3,
      access: 'admin',
      instead: 'ts remove host',
      help: ['<pattern>', 'Not supported: use ts remove host.'],
      run: reset,
    },
    {
      name: 'simulate-failure',
      arity: -3,
      access: 'admin',
      help: [
        '[CRASH-AFTER-ELECTION] [CRASH-AFTER-PROMOTION] [HELP]',
        'Crash the process at these points, for testing.',
      ],
      run: simulateFailure,
    },
    ...CONFIG_SUBCOMMANDS,
    unsupported('config', -3, SETTINGS_HINT),
    unsupported('debug', -2, SETTINGS_HINT),
    unsupported('flushconfig', 2, 'State is always persisted, so there is nothing to flush.'),
    unsupported('info-cache', -3, 'Send INFO to the server instead.'),
    unsupported(
      'pending-scripts',
      2,
      'Quorate does not run Sentinel scripts; use a notification receiver of the type program.',
    ),
  ]),
];

function masterAddress({ args: [, , group = ''], context }: Call): Reply | Promise<Reply> {
  const answer = (): Reply => {
    const master = context.supervisor.clientMaster(group);
    if (master === null) return { kind: 'nullArray' };
    const { host, port } = wireAddress(master, context.supervisor.announce);
    return bulks([host, port]);
  };
  return context.failoverWait.of(group)?.then(answer) ?? answer();
}

function masters({ client, context }: Call): Reply | Promise<Reply> {
  return context.scans.masters[client.proto]();
}

export function createMastersScan(context: Viewed, timers: Timers, proto: Proto): () => Reply | Promise<Reply> {
  return createGroupScan({
    groupNames: () => context.supervisor.groupNames(),
    timers,
    each: (name) => {
      const group = groupView(context, name);
      const view = group === null ? null : withMaster(group);
      return view === null ? [] : [encodeReply(instance(masterFields(view)), proto)];
    },
    finish: (items): Reply => ({
      kind: 'encoded',
      bytes: Buffer.concat([Buffer.from(`*${items.length}\r\n`), ...items]),
    }),
  });
}

function master(call: Call): Reply {
  return inGroup(call, (group) => {
    const view = withMaster(group);
    return view === null ? NO_MASTER_YET : instance(masterFields(view));
  });
}

function replicas(call: Call): Reply {
  return inGroup(call, (group) => {
    const view = withMaster(group);
    if (view === null) return array([]);
    const others = view.snapshot.servers.filter((server) => server !== view.master && server.isUnannounced !== true);
    return array(others.map((server) => instance(replicaFields(view, server))));
  });
}

function sentinels(call: Call): Reply {
  const { supervisor } = call.context;
  const nameOf = runIdOf(supervisor);
  return inGroup(call, (group) => {
    const peers = group.snapshot.monitors.filter((monitor) => !monitor.isSelf);
    return array(peers.map((peer) => instance(peerFields(group, peer, nameOf))));
  });
}

function myId({ context }: Call): Reply {
  return bulk(context.supervisor.runId);
}

function inGroup({ args, context }: Call, show: (group: GroupView) => Reply): Reply {
  const group = groupView(context, args[2] ?? '');
  return group === null ? NO_SUCH_MASTER : show(group);
}

function instance(fields: readonly Field[]): Reply {
  return map(fields.map(([name, value]) => [name, bulk(value)]));
}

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

/** A real Redis Sentinel learns whether this monitor considers the master down, but never gets its vote. */
function isMasterDown({ args, context }: Call): Reply | Promise<Reply> {
  const [, , host = '', portText = '', epochText = ''] = args;
  const port = readInteger(portText);
  if (port === null || readInteger(epochText) === null) return NOT_AN_INTEGER;
  return afterScan(context.scans.downMasters(), (groups) => {
    const group = groups.get(joinAddress(host, port).toLowerCase());
    const isDown = group !== undefined && !context.sentinelState.tiltSinceMs.has(group);
    return array([integer(isDown ? 1 : 0), bulk('*'), integer(0)]);
  });
}

export function createDownMastersScan({ supervisor }: Viewed, timers: Timers): Context['scans']['downMasters'] {
  return createGroupScan({
    groupNames: () => supervisor.groupNames(),
    timers,
    each: (group) => {
      const { master, servers = [] } = supervisor.snapshot(group) ?? {};
      const down = servers.filter(({ server, isSdown }) => server === master && isSdown);
      return down.map(({ server }) => [server.toLowerCase(), group] as const);
    },
    finish: (entries) => new Map(entries),
  });
}

async function failover({ args, context }: Call): Promise<Reply> {
  const group = args[2] ?? '';
  if (context.supervisor.snapshot(group) === undefined) return NO_SUCH_MASTER;
  const change = { kind: 'failover', acceptLossBytes: 0 } as const;
  // The protocol has no way to confirm a loss.
  const refusal = await context.supervisor
    .judgeSwitchover(group, change, { isForced: false, confirmation: false, isDryRun: false })
    .then(() => null, errorMessage);
  if (refusal !== null)
    return error(`ERR ${refusal.replace(/\s+/g, ' ')} To confirm this, run: ts switchover --group ${group} --yes`);
  const answer = await context.supervisor.request(group, change);
  const text = withGroup(answer.text, groupToName(group, context.supervisor.groupNames()));
  return failoverReply({ ...answer, text });
}

function reset({ args, context: { supervisor } }: Call): Reply {
  return supervisor.groupNames().some(compileGlob(args[2] ?? '')) ? error(RESET_UNSUPPORTED) : integer(0);
}

const RESET_UNSUPPORTED =
  'ERR SENTINEL RESET is not supported by this monitor. Membership changes require a vote; use ts remove host.';

function failoverReply(answer: Answer): Reply {
  if (answer.isDone) return OK;
  switch (answer.code) {
    case 'E_BUSY':
      return error('INPROG Failover already in progress');
    case 'E_NO_REPLICA':
    case 'E_NOT_ELIGIBLE':
      return error(`NOGOODSLAVE No suitable replica to promote: ${answer.text}`);
    case 'E_NO_MASTER':
      return NO_MASTER_YET;
    default:
      return error(`ERR ${answer.text}`);
  }
}

/** Each call replaces the previous crash points. */
function simulateFailure({ args, context }: Call): Reply {
  if (!context.allowsSimulatedFailures) return error(SIMULATION_DISABLED);
  const words = args.slice(2).map((word) => word.toLowerCase());
  const points = CRASH_POINTS.filter((point) => words.includes(point));
  const isKnown = words.every((word) => word === 'help' || points.some((point) => point === word));
  const armed = isKnown && !words.includes('help') ? points : [];
  context.sentinelState.crashPoints = armed;
  context.supervisor.simulateFailure(armed);
  if (!isKnown) return error('ERR Unknown failure simulation specified');
  return words.includes('help') ? bulks(CRASH_POINTS) : OK;
}

const SIMULATION_DISABLED =
  'ERR SENTINEL SIMULATE-FAILURE crashes the monitor, and is available only if quorated was started with --allow-simulated-failures';
const CRASH_POINTS: readonly CrashPoint[] = ['crash-after-election', 'crash-after-promotion'];

function unsupported(name: string, arity: number, instead: string): Subcommand {
  const text = `ERR SENTINEL ${name.toUpperCase()} is not supported by this monitor. ${instead}`;
  return { name, arity, access: 'public', isHidden: true, help: ['', instead], run: () => error(text) };
}

/** For a group that has no group state yet. */
const NO_MASTER_YET: Reply = error(
  'ERR This group has no known master yet: a majority of the monitors must be running and able to reach a server that is a master',
);

type Viewed = Pick<Context, 'supervisor' | 'unixNowMs'>;

/** Null for an unknown group. */
function groupView({ supervisor, unixNowMs }: Viewed, group: string): GroupView | null {
  const snapshot = supervisor.snapshot(group);
  const settings = supervisor.settings(group);
  if (snapshot === undefined || settings === undefined) return null;
  const now = unixNowMs();
  return { snapshot, settings, unixNowMs: now, upMs: now - supervisor.startedUnixMs, announce: supervisor.announce };
}

/**
 * Null while the group has no master. Uses the master that clients are directed to, so a new one appears as soon as it
 * accepts writes: some libraries discover it through SENTINEL MASTERS.
 */
function withMaster(view: GroupView): MasterView | null {
  const { clientMaster, servers } = view.snapshot;
  const master = servers.find(({ server }) => server === clientMaster);
  return master === undefined ? null : { ...view, master };
}
