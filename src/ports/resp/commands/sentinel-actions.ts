import type { CrashPoint } from '../../../api/supervisor.js';
import { bulks, error, integer, OK, type Reply } from '../../../net/resp-codec/reply.js';
import type { Subcommand } from '../context/container.js';
import type { Call } from '../context/context.js';
import { compileGlob } from '../context/glob.js';
import { NO_MASTER_YET, NO_SUCH_MASTER } from '../views/group-lookup.js';
import type { Answer } from '../../../texts/refusals.js';

/** SENTINEL subcommands that change something. */
export const SENTINEL_ACTIONS: readonly Subcommand[] = [
  {
    name: 'failover',
    arity: 3,
    need: 'right',
    instead: 'ts failover',
    help: ['<master-name>', 'Move the master to the best replica; answers when it is done.'],
    run: failover,
  },
  {
    name: 'reset',
    arity: 3,
    need: 'right',
    instead: 'ts remove host',
    help: ['<pattern>', 'Not supported: use ts remove host.'],
    run: reset,
  },
  {
    name: 'simulate-failure',
    arity: -3,
    need: 'right',
    help: ['[CRASH-AFTER-ELECTION] [CRASH-AFTER-PROMOTION] [HELP]', 'End the process at these points, for tests.'],
    run: simulateFailure,
  },
];

async function failover({ args, context }: Call): Promise<Reply> {
  const group = args[2] ?? '';
  if (context.supervisor.snapshot(group) === undefined) return NO_SUCH_MASTER;
  return failoverReply(await context.supervisor.request(group, { kind: 'failover', acceptLossBytes: 0 }));
}

function reset({ args, context: { supervisor } }: Call): Reply {
  return supervisor.groupNames().some(compileGlob(args[2] ?? '')) ? error(MEMBERS_ARE_VOTED) : integer(0);
}

const MEMBERS_ARE_VOTED =
  'ERR SENTINEL RESET is not supported by this monitor. Members are added and removed by a vote: ts remove host.';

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

/** Each call replaces the points of the call before. */
function simulateFailure({ args, context }: Call): Reply {
  if (!context.allowsSimulatedFailures) return error(NOT_ALLOWED);
  const words = args.slice(2).map((word) => word.toLowerCase());
  const points = CRASH_POINTS.filter((point) => words.includes(point));
  const isKnown = words.every((word) => word === 'help' || points.some((point) => point === word));
  const taken = isKnown && !words.includes('help') ? points : [];
  context.sentinelState.crashPoints = taken;
  context.supervisor.simulateFailure(taken);
  if (!isKnown) return error('ERR Unknown failure simulation specified');
  return words.includes('help') ? bulks(CRASH_POINTS) : OK;
}

const NOT_ALLOWED =
  'ERR SENTINEL SIMULATE-FAILURE ends the monitor, for tests: it is there only when quorated was started with --allow-simulated-failures';
const CRASH_POINTS: readonly CrashPoint[] = ['crash-after-election', 'crash-after-promotion'];
