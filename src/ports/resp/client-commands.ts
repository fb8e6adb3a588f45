// The CLIENT command: what client libraries report about themselves when they connect, and listing and killing
// connections.

import { bulk, error, integer, NULL, OK, readInteger, SYNTAX_ERROR, type Reply } from '../../net/resp-codec/reply.js';
import { isClientName, INVALID_NAME, isSubscriber, type Client } from './clients.js';
import { container, type Call, type Command, type Result } from './command.js';

export const CLIENT_COMMANDS: readonly Command[] = [
  container('client', [
    {
      name: 'getname',
      arity: 2,
      access: 'public',
      help: ['', 'Return the name of the current connection.'],
      run: getName,
    },
    { name: 'id', arity: 2, access: 'public', help: ['', 'Return the ID of the current connection.'], run: id },
    {
      name: 'info',
      arity: 2,
      access: 'admin',
      help: ['', 'Return information about the current connection.'],
      run: info,
    },
    {
      name: 'kill',
      arity: -3,
      access: 'admin',
      help: ['<option> ...', 'Kill connections: ip:port, or ID, ADDR, LADDR, TYPE, USER, SKIPME with a value.'],
      run: kill,
    },
    {
      name: 'list',
      arity: -2,
      access: 'admin',
      help: ['[options ...]', 'Return information about connections: TYPE type, or ID id ...'],
      run: list,
    },
    {
      name: 'setinfo',
      arity: 4,
      access: 'public',
      help: ['<option> <value>', 'Set LIB-NAME or LIB-VER of the current connection.'],
      run: setInfo,
    },
    {
      name: 'setname',
      arity: 3,
      access: 'public',
      help: ['<name>', 'Assign the name to the current connection.'],
      run: setName,
    },
  ]),
];

function getName({ client }: Call): Reply {
  return client.name === '' ? NULL : bulk(client.name);
}

function id({ client }: Call): Reply {
  return integer(client.id);
}

function info({ client, context }: Call): Reply {
  return { kind: 'verbatim', format: 'txt', text: `${clientLine(client, context.nowMs())}\n` };
}

function setName({ client, args }: Call): Reply {
  const name = args[2] ?? '';
  if (!isClientName(name)) return INVALID_NAME;
  client.name = name;
  return OK;
}

function setInfo({ client, args }: Call): Reply {
  const [, , option = '', value = ''] = args;
  const kind = option.toLowerCase();
  if (kind !== 'lib-name' && kind !== 'lib-ver') return error(`ERR Unrecognized option '${option}'`);
  if (!isClientName(value)) return error(`ERR ${kind} cannot contain spaces, newlines or special characters.`);
  if (kind === 'lib-name') client.libraryName = value;
  else client.libraryVersion = value;
  return OK;
}

/** CLIENT LIST [TYPE type | ID id ...] */
function list({ args, context }: Call): Reply {
  const filter = parseListFilter(args.slice(2));
  if (typeof filter !== 'function') return filter;
  const nowMs = context.nowMs();
  const lines = context.clients
    .all()
    .filter(filter)
    .map((client) => `${clientLine(client, nowMs)}\n`);
  return { kind: 'verbatim', format: 'txt', text: lines.join('') };
}

function parseListFilter(words: readonly string[]): ClientFilter | Reply {
  const [option = '', ...values] = words;
  if (words.length === 0) return () => true;
  if (/^type$/i.test(option) && values.length === 1) return typeFilter(values[0] ?? '');
  if (!/^id$/i.test(option) || values.length === 0) return SYNTAX_ERROR;
  const ids = values.map(readInteger);
  return ids.includes(null) ? error('ERR Invalid client ID') : (client) => ids.includes(client.id);
}

/** Accepts the legacy form (`ip:port`) or filters. A caller that kills itself gets the reply first. */
function kill(call: Call): Result {
  const { client, args, context } = call;
  if (args.length === 3) return killByAddress(call, args[2] ?? '');
  const options = parseKillOptions(args.slice(2));
  if (!('filters' in options)) return options;
  const victims = context.clients
    .all()
    .filter((one) => options.filters.every((matches) => matches(one)) && !(options.skipsMe && one === client));
  return killAll(client, victims, integer(victims.length));
}

function killByAddress({ client, context }: Call, address: string): Result {
  const victims = context.clients.all().filter((one) => one.address === address);
  return victims.length === 0 ? error('ERR No such client') : killAll(client, victims, OK);
}

function killAll(caller: Client, victims: readonly Client[], reply: Reply): Result {
  for (const victim of victims) if (victim !== caller) victim.close();
  if (!victims.includes(caller)) return reply;
  caller.send(reply);
  caller.end();
  return null;
}

interface KillOptions {
  readonly filters: readonly ClientFilter[];
  readonly skipsMe: boolean;
}

function parseKillOptions(words: readonly string[]): KillOptions | Reply {
  if (words.length % 2 !== 0) return SYNTAX_ERROR;
  const filters: ClientFilter[] = [];
  let skipsMe = true;
  for (let at = 0; at < words.length; at += 2) {
    const [option = '', value = ''] = words.slice(at, at + 2);
    if (/^skipme$/i.test(option)) {
      if (!/^(yes|no)$/i.test(value)) return SYNTAX_ERROR;
      skipsMe = /^yes$/i.test(value);
      continue;
    }
    const filter = optionFilter(option, value);
    if (typeof filter !== 'function') return filter;
    filters.push(filter);
  }
  return { filters, skipsMe };
}

type ClientFilter = (client: Client) => boolean;

/** The TYPE filter of CLIENT LIST and CLIENT KILL. A monitor has no replication links, so those types match nothing. */
function typeFilter(type: string): ClientFilter | Reply {
  switch (type.toLowerCase()) {
    case 'normal':
      return (client) => !isSubscriber(client);
    case 'pubsub':
      return isSubscriber;
    case 'master':
    case 'replica':
    case 'slave':
      return () => false;
    default:
      return error(`ERR Unknown client type '${type}'`);
  }
}

/** One `option value` pair of CLIENT KILL. */
function optionFilter(option: string, value: string): ClientFilter | Reply {
  switch (option.toLowerCase()) {
    case 'id': {
      const id = readInteger(value);
      return id === null || id <= 0 ? error('ERR client-id should be greater than 0') : (client) => client.id === id;
    }
    case 'type':
      return typeFilter(value);
    case 'addr':
      return (client) => client.address === value;
    case 'laddr':
      return (client) => client.localAddress === value;
    case 'user':
      return value === 'default' ? () => true : error(`ERR No such user '${value}'`);
    default:
      return SYNTAX_ERROR;
  }
}

/** One line of CLIENT LIST, unterminated. Fields that only apply to a Redis server are 0. */
function clientLine(client: Client, nowMs: number): string {
  const seconds = (sinceMs: number): number => Math.max(0, Math.floor((nowMs - sinceMs) / 1000));
  const fields: readonly (readonly [string, string | number])[] = [
    ['id', client.id],
    ['addr', client.address],
    ['laddr', client.localAddress],
    ['fd', 0],
    ['name', client.name],
    ['age', seconds(client.connectedMs)],
    ['idle', seconds(client.activeMs)],
    ['flags', isSubscriber(client) ? 'P' : 'N'],
    ['db', 0],
    ['sub', client.channels.size],
    ['psub', client.patterns.size],
    ['ssub', 0],
    ['multi', -1],
    ...BUFFERS,
    ['events', 'r'],
    ['cmd', client.lastCommand],
    ['user', 'default'],
    ['redir', -1],
    ['resp', client.proto],
    ['lib-name', client.libraryName],
    ['lib-ver', client.libraryVersion],
  ];
  return fields.map(([name, value]) => `${name}=${value}`).join(' ');
}

const BUFFERS = ['qbuf', 'qbuf-free', 'argv-mem', 'multi-mem', 'rbs', 'rbp', 'obl', 'oll', 'omem', 'tot-mem'].map(
  (name) => [name, 0] as const,
);
