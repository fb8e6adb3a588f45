// `ts rolling`: the monitors drain the hosts in turn, and this process runs the operator's command for each, because only
// it has the operator's rights.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { operationDocumentSchema } from '../../../api/operation.js';
import { parseAddress } from '../../../platform/endpoint/host-port.js';
import { AppError } from '../../../platform/errors.js';
import { printable } from '../../../platform/values/printable.js';
import { retry } from '../../client/retry.js';
import { withMonitor } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';
import { readTimeoutMs } from '../../terminal/timeout.js';
import { follow, Output, runOperation, withFallback, type CommandRunner, type OperationOptions } from './follow.js';
import { fetchOperations } from './manage.js';

interface RollingOptions extends OperationOptions {
  readonly spread: boolean | undefined;
  readonly resume: boolean | undefined;
  readonly fullStop: string | undefined;
}

export async function rolling(io: Io, command: readonly string[], options: RollingOptions): Promise<number> {
  const { spread, resume, fullStop, dryRun } = options;
  const runCommand = commandRunner(io, command, options);
  const { operations = [] } = resume === true && dryRun !== true ? await fetchOperations(io, options) : {};
  const running = operations.find(({ kind, state }) => kind === 'rolling' && state === 'running');
  if (running !== undefined) return follow(new Output(io, options), running, runCommand);
  return runOperation(io, options, { kind: 'rolling', spread, resume, full_stop: fullStop !== undefined }, runCommand);
}

function commandRunner(io: Io, command: readonly string[], options: RollingOptions): CommandRunner {
  /** By step. A monitor that is behind may ask for a command again. */
  const problems = new Map<number, string | null>();
  return async (operation) => {
    const { id, step } = operation;
    const { host = '', phase = 'maintain' } = operation.command ?? {};
    if (phase !== 'maintain' && options.fullStop === undefined)
      throw new AppError('E_USAGE', `operation ${id} is a full stop`, { hint: 'Repeat the command with --full-stop.' });
    // The monitors supply this name, and the stop command passes it to a shell.
    parseAddress(host);
    const args = (phase === 'stop' ? ['sh', '-c', options.fullStop ?? ''] : command).map((arg) =>
      arg.replaceAll('{host}', host),
    );
    const advice = `To continue, repeat the command with --resume. To abort: ts operation cancel ${id}`;
    io.setInterruptMessage?.(
      `\nts: interrupted. A host may be drained, and its command may still be running. ${advice}\n`,
    );
    if (!problems.has(step)) {
      const verb = { maintain: 'Maintaining', stop: 'Stopping', start: 'Starting' }[phase];
      (options.json === true ? io.stderr : io.stdout).write(`${printable(`${verb} ${host}: ${args.join(' ')}`)}\n`);
      problems.set(step, await (io.runProgram?.(args) ?? runFor(io, options, host, args)));
    }
    const change = { body: { step, problem: problems.get(step) ?? undefined }, read: operationDocumentSchema };
    const policy = {
      codes: ['E_BUSY', 'E_NO_QUORUM', 'E_STARTING', 'E_TIMEOUT', 'E_UNREACHABLE'],
      timeoutMs: readTimeoutMs(options.timeout),
    } as const;
    const monitors = await withFallback(io, options, operation);
    await retry(io, policy, () =>
      withMonitor(io, monitors, (client) => client.change('POST', `/api/v1/operations/${id}/continue`, change)),
    );
  };
}

/** Returns why the command has failed; null if it has not. */
async function runFor(
  { env }: Io,
  { json }: RollingOptions,
  host: string,
  [program = '', ...args]: readonly string[],
): Promise<string | null> {
  // With --json, stdout is reserved for the result.
  const child = spawn(program, args, { stdio: [0, json === true ? 2 : 1, 2], env: { ...env, QUORATE_HOST: host } });
  const problem = await once(child, 'exit').then(
    () => (child.exitCode === 0 ? null : `it exited with ${child.exitCode ?? child.signalCode}`),
    String,
  );
  return problem && printable(`the command for ${host} failed: ${problem}`).slice(0, 1000);
}
