import { error, type Reply } from '../../net/resp-codec/reply.js';
import { auditRequest } from './context/audit-request.js';
import { isSubscriber, type Client } from './context/client.js';
import type { Call, Command, Context, Result } from './context/context.js';
import { missingRight } from './context/rights.js';

/**
 * Answers one request. It checks in the order of Redis: whether the command exists, its arity, the rights, the
 * subscriber mode.
 */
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
  const result = answer(command, call);
  return command.need === 'right' ? auditRequest(call, command, result) : result;
}

function hasArity({ arity }: Command, { length }: readonly string[]): boolean {
  return arity > 0 ? length === arity : length >= -arity;
}

function answer(command: Command, call: Call): Result | Promise<Result> {
  const { client, context } = call;
  const refusal = missingRight(command, client, context.password) ?? missingMode(command, client);
  if (refusal !== null) return counted(context, error(refusal));
  client.lastCommand = command.name;
  const result = command.run(call);
  if (result instanceof Promise) return result.then((reply) => counted(context, reply));
  return counted(context, result);
}

function missingMode({ name, isForSubscribers }: Command, client: Client): string | null {
  if (client.proto === 3 || !isSubscriber(client) || isForSubscribers === true) return null;
  return `ERR Can't execute '${name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context`;
}

function counted(context: Context, result: Result): Result {
  if (result?.kind === 'error') context.statistics.errors += 1;
  return result;
}

function unknownCommand(args: readonly string[]): Reply {
  let shown = '';
  for (const arg of args.slice(1)) {
    if (shown.length >= SHOWN_LENGTH) break;
    shown += `'${arg.slice(0, SHOWN_LENGTH - shown.length)}' `;
  }
  return error(`ERR unknown command '${shorten(args[0])}', with args beginning with: ${shown}`);
}

function unknownSubcommand(args: readonly string[], container: Command): Reply {
  return error(`ERR unknown subcommand '${shorten(args[1])}'. Try ${container.name.toUpperCase()} HELP.`);
}

const SHOWN_LENGTH = 128;

function shorten(text = ''): string {
  return text.slice(0, SHOWN_LENGTH);
}
