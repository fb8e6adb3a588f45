// Runs one request: looks up the command, authorizes it, and writes admin commands to the audit log. Any client may
// read; everything else requires authentication.

import { error, type Reply } from '../../net/resp-codec/reply.js';
import { groupToName, withGroup } from '../../texts/advice.js';
import { isSubscriber, type Client } from './clients.js';
import type { Call, Command, Context, Result } from './command.js';

/** Checks in the same order as Redis: existence, arity, authorization, subscriber mode. */
export function dispatch(call: Call): Result | Promise<Result> {
  const { client, args, context } = call;
  const nowMs = context.nowMs();
  client.activeMs = nowMs;
  context.statistics.countCommand(nowMs);
  const found = context.commands.find(args);
  if (found.kind === 'unknown') return counted(context, unknownCommand(args));
  if (found.kind === 'unknownSubcommand') return counted(context, unknownSubcommand(args, found.container));
  const { command } = found;
  if (!hasArity(command, args)) {
    return counted(context, error(`ERR wrong number of arguments for '${command.name}' command`));
  }
  const result = execute(command, call);
  return command.access === 'admin' ? auditRequest(call, command, result) : result;
}

function hasArity({ arity }: Command, { length }: readonly string[]): boolean {
  return arity > 0 ? length === arity : length >= -arity;
}

function execute(command: Command, call: Call): Result | Promise<Result> {
  const { client, context } = call;
  const denial = authorizationError(command, call) ?? subscriberModeError(command, client);
  if (denial !== null) return counted(context, error(denial));
  client.lastCommand = command.name;
  const result = command.run(call);
  if (result instanceof Promise) return result.then((reply) => counted(context, reply));
  return counted(context, result);
}

/** Null if the client may run the command. */
function authorizationError(command: Command, { client, args, context }: Call): string | null {
  if (client.isAuthenticated || command.access === 'public') return null;
  if (context.password() !== null) return 'NOAUTH Authentication required.';
  const name = command.name.replace('|', ' ').toUpperCase();
  const groups = context.supervisor.groupNames();
  const group = groupToName(groups.find((each) => each === args[2]) ?? 'NAME', groups);
  const instead = command.instead === undefined ? '' : `run ${withGroup(command.instead, group)}, or `;
  return `NOPERM ${name} requires authentication, but this monitor has no password: ${instead}set monitor.password_file`;
}

function subscriberModeError({ name, isForSubscribers }: Command, client: Client): string | null {
  if (client.proto === 3 || !isSubscriber(client) || isForSubscribers === true) return null;
  return `ERR Can't execute '${name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context`;
}

function counted(context: Context, result: Result): Result {
  if (result?.kind === 'error') context.statistics.errors += 1;
  return result;
}

function unknownCommand(args: readonly string[]): Reply {
  let echoed = '';
  for (const arg of args.slice(1)) {
    if (echoed.length >= MAX_ECHOED_LENGTH) break;
    echoed += `'${arg.slice(0, MAX_ECHOED_LENGTH - echoed.length)}' `;
  }
  return error(`ERR unknown command '${truncate(args[0])}', with args beginning with: ${echoed}`);
}

function unknownSubcommand(args: readonly string[], container: Command): Reply {
  return error(`ERR unknown subcommand '${truncate(args[1])}'. Try ${container.name.toUpperCase()} HELP.`);
}

const MAX_ECHOED_LENGTH = 128;

function truncate(text = ''): string {
  return text.slice(0, MAX_ECHOED_LENGTH);
}

/** Longer arguments are truncated in the audit log. */
const MAX_AUDITED_LENGTH = 512;

/** Logs the request once it has completed, and passes its result through. */
function auditRequest(call: Call, command: Command, result: Result | Promise<Result>): Result | Promise<Result> {
  const { nowMs } = call.context;
  const startedAtMs = nowMs();
  const write = (outcome: Result): Result => {
    writeEntry(call, command, { outcome, durationMs: Math.round(nowMs() - startedAtMs) });
    return outcome;
  };
  if (!(result instanceof Promise)) return write(result);
  return result.then(write, (cause: unknown) => {
    write(error('ERR Internal error'));
    throw cause;
  });
}

function writeEntry(
  { client, args, context }: Call,
  { name, redact = (given) => given }: Command,
  { outcome, durationMs }: { outcome: Result; durationMs: number },
): void {
  const { audit, supervisor } = context;
  const words = redact(args.slice(name.split('|').length));
  const isError = outcome?.kind === 'error';
  audit.write({
    port: 'RESP',
    by: client.isAuthenticated ? 'password' : null,
    from: client.address,
    request: name.replace('|', ' ').toUpperCase(),
    group: words.find((word) => supervisor.settings(word) !== undefined) ?? null,
    args: words.join(' ').slice(0, MAX_AUDITED_LENGTH),
    outcome: isError ? outcome.text.split(' ', 1).join('') : 'done',
    ...(isError ? { text: outcome.text } : {}),
    durationMs,
  });
}
