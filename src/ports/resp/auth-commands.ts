// AUTH, HELLO and ACL. Only the user `default` can have a password, and with it more rights than any client.

import { createHash, timingSafeEqual } from 'node:crypto';
import { array, bulk, error, integer, map, OK, SYNTAX_ERROR, type Reply } from '../../net/resp-codec/reply.js';
import { INVALID_NAME, isClientName } from './clients.js';
import { container, type Call, type Command } from './command.js';
import { REDIS_VERSION } from './identity.js';

export const AUTH_COMMANDS: readonly Command[] = [
  { name: 'auth', arity: -2, access: 'public', run: auth },
  { name: 'hello', arity: -1, access: 'public', run: hello },
  container('acl', [
    {
      name: 'whoami',
      arity: 2,
      access: 'admin',
      help: ['', 'Return the current connection username.'],
      run: () => bulk('default'),
    },
  ]),
];

function auth(call: Call): Reply {
  const [, first = '', second] = call.args;
  if (call.args.length > 3) return SYNTAX_ERROR;
  if (second === undefined && call.context.password() === null && !isReadOnly(call, DEFAULT_USER))
    return error(NO_PASSWORD);
  return (second === undefined ? authenticate(call, DEFAULT_USER, first) : authenticate(call, first, second)) ?? OK;
}

/** Returns null on success. If no password is configured, any password is accepted but grants nothing. */
function authenticate(call: Call, user: string, given: string): Reply | null {
  const { client, context } = call;
  const password = context.password();
  if (isReadOnly(call, user)) return null;
  if (password === null) return user === DEFAULT_USER ? null : error(WRONG_PASSWORD);
  if (!context.authFailures.hasRoom(client.sender)) {
    context.limits.reach('passwords', client.address);
    return error(TOO_MANY_ATTEMPTS);
  }
  if (user === DEFAULT_USER && isEqual(given, password)) {
    client.isAuthenticated = true;
    return null;
  }
  context.authFailures.spend(client.sender, 1);
  auditWrongPassword(call);
  return error(WRONG_PASSWORD);
}

/** A wrong guess at the password must always be refused and counted. */
function isReadOnly({ context }: Call, user: string): boolean {
  return context.readOnlyUsers?.includes(user) === true && (user !== DEFAULT_USER || context.password() === null);
}

/** Never logs the password itself. */
function auditWrongPassword({ client, context }: Call): void {
  const from = client.address;
  const entry = { port: 'RESP', by: null, from, request: 'AUTH', group: null, args: '', durationMs: 0 } as const;
  context.audit.write({ ...entry, outcome: 'WRONGPASS' });
}

/** Compares digests, so that timing reveals neither the length nor the content. */
function isEqual(a: string, b: string): boolean {
  return timingSafeEqual(createHash('sha256').update(a).digest(), createHash('sha256').update(b).digest());
}

const DEFAULT_USER = 'default';
const NO_PASSWORD =
  'ERR AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?';
const WRONG_PASSWORD = 'WRONGPASS invalid username-password pair or user is disabled.';
const TOO_MANY_ATTEMPTS = 'ERR Too many failed authentication attempts from your address. Try again in a few seconds.';

function hello(call: Call): Reply {
  const { client, args } = call;
  const [, version] = args;
  if (version !== undefined && !/^-?[0-9]{1,18}$/.test(version)) {
    return error('ERR Protocol version is not an integer or out of range');
  }
  if (version !== undefined && version !== '2' && version !== '3') return error('NOPROTO unsupported protocol version');
  const failure = applyHelloOptions(call);
  if (failure !== null) return failure;
  if (version !== undefined) client.proto = version === '3' ? 3 : 2;
  return greeting(call);
}

function applyHelloOptions(call: Call): Reply | null {
  const { client, args } = call;
  let at = 2;
  while (at < args.length) {
    const option = args[at] ?? '';
    const [first, second] = args.slice(at + 1, at + 3);
    if (/^auth$/i.test(option) && first !== undefined && second !== undefined) {
      const failure = authenticate(call, first, second);
      if (failure !== null) return failure;
      at += 3;
    } else if (/^setname$/i.test(option) && first !== undefined) {
      if (!isClientName(first)) return INVALID_NAME;
      client.name = first;
      at += 2;
    } else {
      return error(`ERR Syntax error in HELLO option '${option}'`);
    }
  }
  return null;
}

function greeting({ client }: Call): Reply {
  return map([
    ['server', bulk('redis')],
    ['version', bulk(REDIS_VERSION)],
    ['proto', integer(client.proto)],
    ['id', integer(client.id)],
    ['mode', bulk('sentinel')],
    ['modules', array([])],
  ]);
}
