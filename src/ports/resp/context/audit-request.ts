import { error } from '../../../net/resp-codec/reply.js';
import type { Call, Command, Result } from './context.js';

/** The most characters of the arguments that the log shows. */
const SHOWN_CHARACTERS = 512;

/** Logs a request that needs a right when it has ended, and returns its result. */
export function auditRequest(call: Call, command: Command, result: Result | Promise<Result>): Result | Promise<Result> {
  const { nowMs } = call.context;
  const beganAtMs = nowMs();
  const write = (outcome: Result): Result => {
    writeEntry(call, command, { outcome, durationMs: Math.round(nowMs() - beganAtMs) });
    return outcome;
  };
  if (!(result instanceof Promise)) return write(result);
  return result.then(write, (cause: unknown) => {
    write(error('ERR Internal error'));
    throw cause;
  });
}

/** Logs that a client tried a wrong password, but not which one. */
export function auditWrongPassword({ client, context }: Call): void {
  const from = client.address;
  const entry = { port: 'RESP', by: null, from, request: 'AUTH', group: null, given: '', durationMs: 0 } as const;
  context.audit.write({ ...entry, outcome: 'WRONGPASS' });
}

function writeEntry(
  { client, args, context }: Call,
  { name }: Command,
  { outcome, durationMs }: { outcome: Result; durationMs: number },
): void {
  const { audit, supervisor } = context;
  const words = args.slice(name.split('|').length);
  const isError = outcome?.kind === 'error';
  audit.write({
    port: 'RESP',
    by: client.isTrusted ? 'password' : null,
    from: client.address,
    request: name.replace('|', ' ').toUpperCase(),
    group: words.find((word) => supervisor.settings(word) !== undefined) ?? null,
    given: words.join(' ').slice(0, SHOWN_CHARACTERS),
    outcome: isError ? outcome.text.split(' ', 1).join('') : 'done',
    ...(isError ? { text: outcome.text } : {}),
    durationMs,
  });
}
