// The small general commands: PING, QUIT, ROLE, SHUTDOWN, and COMMAND, which some clients send when they connect.

import { array, bulk, bulks, error, OK, integer, map, NULL, status, type Reply } from '../../net/resp-codec/reply.js';
import { isSubscriber } from './clients.js';
import { container, type Call, type Command, type Result } from './command.js';

export const SERVER_COMMANDS: readonly Command[] = [
  { name: 'ping', arity: -1, access: 'public', isForSubscribers: true, run: ping },
  { name: 'quit', arity: -1, access: 'public', isForSubscribers: true, isHidden: true, run: quit },
  { name: 'role', arity: 1, access: 'public', run: role },
  { name: 'shutdown', arity: -1, access: 'public', run: shutdown },
  {
    ...container('command', [
      { name: 'count', arity: 2, access: 'public', help: ['', 'Return the number of commands.'], run: count },
      {
        name: 'docs',
        arity: -2,
        access: 'public',
        help: ['[<name> ...]', 'Return an empty reply: command documentation is not available.'],
        run: docs,
      },
      {
        name: 'info',
        arity: -2,
        access: 'public',
        help: ['[<name> ...]', 'Return details about commands.'],
        run: info,
      },
      { name: 'list', arity: 2, access: 'public', help: ['', 'Return the names of all commands.'], run: list },
    ]),
    arity: -1,
    run: describeAll,
  },
];

function ping({ client, args }: Call): Reply {
  if (args.length > 2) return error("ERR wrong number of arguments for 'ping' command");
  const [, text] = args;
  if (client.proto === 2 && isSubscriber(client)) return bulks(['pong', text ?? '']);
  return text === undefined ? { kind: 'status', text: 'PONG' } : bulk(text);
}

function quit({ client }: Call): Result {
  client.send(OK);
  client.end();
  return null;
}

function role({ context }: Call): Reply {
  return array([bulk('sentinel'), bulks(context.supervisor.groupNames())]);
}

/** Always rejected: a client that may look up the master must not be able to stop the monitor. */
function shutdown({ context }: Call): Reply {
  return error(
    `ERR SHUTDOWN is not accepted over the network. To stop the monitor ${context.supervisor.monitor}, send SIGTERM to process ${process.pid} on its host`,
  );
}

function listed({ context }: Call): readonly Command[] {
  return context.commands.all.filter((command) => command.isHidden !== true);
}

function count(call: Call): Reply {
  return integer(listed(call).length);
}

function docs(): Reply {
  return map([]);
}

function list(call: Call): Reply {
  const withSubcommands = listed(call).flatMap((command) => [command, ...(command.subcommands ?? [])]);
  return bulks(withSubcommands.map((command) => command.name));
}

function describeAll(call: Call): Reply {
  return array(listed(call).map(describe));
}

function info(call: Call): Reply {
  const names = call.args.slice(2);
  if (names.length === 0) return describeAll(call);
  return array(names.map((name) => describeByName(call, name)));
}

function describeByName({ context }: Call, name: string): Reply {
  const found = context.commands.find(name.split('|'));
  return found.kind === 'found' && found.command.isHidden !== true ? describe(found.command) : NULL;
}

/** Name, arity, flags, first key, last key, key step, ACL categories, tips, key specs, subcommands. */
function describe(command: Command): Reply {
  const none: Reply = { kind: 'set', items: [] };
  const flags: Reply = { kind: 'set', items: ['auth', 'hello'].includes(command.name) ? [status('no_auth')] : [] };
  const subcommands = array((command.subcommands ?? []).map(describe));
  const zero = integer(0);
  return array([
    bulk(command.name),
    integer(command.arity),
    flags,
    zero,
    zero,
    zero,
    none,
    none,
    array([]),
    subcommands,
  ]);
}
